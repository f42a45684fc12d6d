using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using K8sConsul.SnapshotStores;

namespace K8sConsul.Cli.Tests.Snapshots;

/// <summary>The backups of real servers, which save every ten seconds.</summary>
[FullTier(Part.Faults)]
public sealed class ScheduledBackupTests : IDisposable
{
    private const int Keys = 100_000;
    private const int KeysPerTransaction = 50;

    private static readonly TimeSpan _patience = 3 * Eventually.Timeout;

    private readonly string _site = Directory.CreateTempSubdirectory("backups-").FullName;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Folder => Path.Combine(_site, "backups");

    [Fact]
    public async Task A_backup_of_100000_keys_fails_no_request()
    {
        await using Cluster cluster = await Cluster.StartAsync(servers: 3, clients: 0, Setting(string.Empty));
        await FillAsync(await cluster.LeaderAsync(), Keys);

        // The second backup of each server begins after the load does.
        int[] before = [.. cluster.Servers.Select(SavedCount)];
        Task saved = Eventually.TrueAsync(
            "each server has saved twice",
            () => Task.FromResult(cluster.Servers.Zip(before).All(static server => SavedCount(server.First) >= server.Second + 2)),
            () => cluster.Servers[0].Log,
            _patience);
        List<TimeSpan>[] loads = await Task.WhenAll(cluster.Servers.Select(server => LoadAsync(server, saved)));
        await saved;

        TimeSpan[] times = [.. loads.SelectMany(static load => load).Order()];
        await Task.WhenAll(cluster.Servers.Select(static server => server.KillAsync()));
        long bytes = Verified(Folder).Max(static file => file.SizeBytes);
        Assert.InRange(bytes, Keys * 100, long.MaxValue);
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{times.Length} writes and reads beside backups of {bytes} bytes: median {times[times.Length / 2].TotalMilliseconds:0} ms, "
            + $"99th percentile {times[times.Length * 99 / 100].TotalMilliseconds:0} ms, longest {times[^1].TotalMilliseconds:0} ms");
    }

    /// <summary>strace sends SIGKILL at the beginning of a chosen system call, so no kill can miss its step.</summary>
    [Fact]
    public async Task A_kill_at_each_step_of_a_backup_loses_no_good_one()
    {
        const int Killed = 128 + 9;
        string strace = Testbed.Program("strace");
        await using var server = new AgentProcess("s1", _site, "-server", "-bootstrap", Setting("keep = 1 keep_daily = 0"));
        await server.StartWithLeaderAsync();
        await FillAsync(server, Keys / 20);
        int earlier = SavedCount(server);
        await Eventually.TrueAsync(() => SavedCount(server) >= earlier + 2, "a backup has all keys");
        await server.KillAsync();
        string name = Path.GetFileName(Verified(Folder)[0].File);
        string staged = Path.Combine(Folder, $".{name[..name.LastIndexOf('-')]}.part");

        foreach (string step in new[] { "pwrite64:when=3", "fsync", "/^rename", "/^unlink" })
        {
            List<VerifiedSnapshot> good = Verified(Folder);
            bool prunes = step == "/^unlink";
            IEnumerable<string> files = prunes ? good.Select(static file => file.File) : [staged];
            server.Launcher =
            [
                strace, "--daemonize", "--follow-forks", "--output=/dev/null", $"--trace={step.Split(':')[0]}",
                $"--inject={step}:signal=KILL", .. files.Select(static file => $"--trace-path={file}"),
            ];
            server.Start();

            Assert.Equal(Killed, await server.EndAsync());
            List<VerifiedSnapshot> left = Verified(Folder);
            Assert.Superset(good.ToHashSet(), left.ToHashSet());
            Assert.Equal((good.Count + (prunes ? 1 : 0), !prunes), (left.Count, File.Exists(staged)));
        }

        string[] old = Directory.GetFiles(Folder);
        server.Launcher = [];
        server.Start();
        await Eventually.TrueAsync(() => !Array.Exists(old, File.Exists), "a new backup replaces the old ones");
        await server.KillAsync();
        Assert.InRange(Verified(Folder).Min(static file => file.SizeBytes), Keys / 20 * 100, long.MaxValue);
    }

    [Fact]
    public async Task The_status_explains_a_copy_that_hangs_and_a_full_disk()
    {
        if (!Environment.IsPrivilegedProcess)
        {
            Testbed.Absent("mounting a file system needs root");
        }

        // The small file system exists only in the server's mount namespace, and ends with it.
        Directory.CreateDirectory(Folder);
        string hanging = Setting("""copy_command = ["sh", "-c", "sleep 30", "{file}"] copy_timeout = "10s" """);
        await using var server = new AgentProcess("s1", _site, "-server", "-bootstrap", hanging)
        {
            Launcher = ["unshare", "--mount", "sh", "-c", """mount -t tmpfs -o size=20m none "$0" && exec "$@" """, Folder],
        };
        await server.StartWithLeaderAsync();
        await UntilProblemAsync(server, "backup-copy-overdue", "sh: did not finish within 10s");

        using var shell = new Shell(AgentProcess.Program);
        string mounted = string.Create(CultureInfo.InvariantCulture, $"/proc/{server.ProcessId}/root{Folder}");
        await shell.RunAsync($"head -c 20M /dev/zero >{mounted}/filler");
        await UntilProblemAsync(server, "backup-overdue", "is too full");
        Assert.NotEmpty(Verified(mounted));

        int before = SavedCount(server);
        File.Delete(mounted + "/filler");
        await Eventually.TrueAsync(() => SavedCount(server) > before, "backups resume");
        await server.SignalAsync("TERM");
    }

    public void Dispose() => Directory.Delete(_site, recursive: true);

    private static int SavedCount(AgentProcess server) => server.Log.AsSpan().Count("saved a backup");

    private static List<VerifiedSnapshot> Verified(string folder) => [.. Directory.GetFiles(folder, "*.snap").Select(static path =>
    {
        using FileStream file = File.OpenRead(path);
        return SnapshotFiles.Verify(file, path);
    })];

    private static Task UntilProblemAsync(AgentProcess server, string kind, string cause) => Eventually.TrueAsync(
        $"the diagnosis has {kind}: {cause}",
        async () => JsonNode.Parse(await server.Http.GetStringAsync("/v1/agent/diagnosis", Stop))!["Problems"]!.AsArray()
            .Any(problem => (string?)problem!["Kind"] == kind && ((string)problem["Cause"]!).Contains(cause, StringComparison.Ordinal)),
        () => server.Log,
        _patience);

    private static string RandomValue() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(100));

    private static Task FillAsync(AgentProcess server, int keys) => Parallel.ForAsync(
        0, keys / KeysPerTransaction, new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = Stop }, async (batch, _) =>
        {
            IEnumerable<string> writes = Enumerable.Range(batch * KeysPerTransaction, KeysPerTransaction).Select(static key =>
                $$"""{"KV":{"Verb":"set","Key":"data/{{key}}","Value":"{{RandomValue()}}"} }""");
            await server.PutAsync("txn", $"[{string.Join(',', writes)}]");
        });

    /// <summary>Writes a key and reads it back, until the task ends. A request that fails throws.</summary>
    /// <returns>The time of each pair.</returns>
    private static async Task<List<TimeSpan>> LoadAsync(AgentProcess server, Task end)
    {
        List<TimeSpan> times = [];
        do
        {
            long started = Stopwatch.GetTimestamp();
            string value = times.Count.ToString(CultureInfo.InvariantCulture);
            await server.PutKeyAsync(server.Name, value);
            Assert.Equal(value, await server.Http.GetStringAsync($"/v1/kv/{server.Name}?raw&consistent", Stop));
            times.Add(Stopwatch.GetElapsedTime(started));
        }
        while (!end.IsCompleted);
        return times;
    }

    private string Setting(string more) => $$"""-hcl=backup { path = "{{Folder}}" interval = "10s" {{more}} }""";
}
