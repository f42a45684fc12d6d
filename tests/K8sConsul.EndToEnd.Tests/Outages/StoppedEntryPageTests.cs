using System.Net;
using K8sConsul.Raft;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.Storage;

namespace K8sConsul.EndToEnd.Tests.Outages;

/// <summary>
/// Goal: docs/operate/stopped-entry.md brings back a cluster that stops at an entry, with every other write. Method: plant an entry that
/// cannot be decoded in the logs of two of three stopped servers, and run the page's commands.
/// </summary>
public sealed class StoppedEntryPageTests : IAsyncDisposable
{
    private const string Page = "stopped-entry.md";
    private const string Replace = "consul operator raft replace-entry -config-dir=/etc/k8s-consul -index=4711 -term=30 -yes";

    private static readonly EntryId _planted = new(new Term(30), new LogIndex(4711));

    private readonly OutageSite _site = new();

    [Fact]
    [FullTier(Part.Faults)]
    public async Task Three_servers_return_with_the_writes_before_and_after_the_entry()
    {
        AgentProcess[] servers = [_site.Start("server-1", 3), _site.Start("server-2", 3), _site.Start("server-3", 3)];
        AgentProcess[] stopping = servers[..2];
        AgentProcess behind = servers[2];
        await _site.UntilAsync(servers[0], "consul status", exitCode: null, "quorum ok … 3 of 3 voters up, tolerates 1 failure");
        await servers[0].PutKeyAsync("before", "kept");
        await Task.WhenAll(servers.Select(static server => server.KillAsync()));
        await PlantAsync(servers, stopping);

        string journal = Path.Combine(_site.Home, "journal");
        _site.Paths["journalctl -u k8s-consul"] = "cat " + journal;
        _site.Paths["runuser -u k8s-consul -- "] = string.Empty;
        _site.StandIns["systemctl stop k8s-consul"] = static () => Task.CompletedTask;
        foreach (AgentProcess server in stopping)
        {
            server.Start();
            Assert.NotEqual(0, await server.EndAsync());
            await File.WriteAllTextAsync(journal, server.Log, TestContext.Current.CancellationToken);
            await _site.RunCommandsAsync(server, Page, "Find the entry");
        }

        behind.Start();
        await _site.UntilAsync(behind, "consul info", exitCode: 0, "…applied_index = …");
        ShellResult refused = await _site.RunAsync(stopping[0], Replace);
        Assert.Contains($"The server at {behind.RpcAddress} is running.", refused.Error, StringComparison.Ordinal);
        await behind.SignalAsync("TERM");

        foreach (AgentProcess server in stopping)
        {
            await _site.RunCommandsAsync(server, Page, "Look at the entry");
            await _site.RunCommandsAsync(server, Page, "Replace the entry");
        }

        Assert.Equal(2, (await _site.RunAsync(behind, Replace)).ExitCode);

        // The previous release must read a rewritten log.
        stopping[1].Executable = Release.Previous.Program;
        _site.StandIns["systemctl start k8s-consul"] = () => Task.WhenAll(servers.Select(static server => server.StartWithLeaderAsync()));
        await _site.RunCommandsAsync(servers[0], Page, "Start the servers");
        foreach (AgentProcess server in servers)
        {
            await _site.UntilAsync(server, "consul kv get -stale -recurse", exitCode: 0, "after:kept\nbefore:kept\ntest:ok");
            using HttpResponseMessage lost = await server.Http.GetAsync("/v1/kv/app/config?stale", TestContext.Current.CancellationToken);
            Assert.Equal(HttpStatusCode.NotFound, lost.StatusCode);
        }
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    /// <summary>
    /// Writes what a leader of the page's term would have committed: the newest log of all servers, empty entries up to the page's index,
    /// the faulty entry, and one more write.
    /// </summary>
    private static async Task PlantAsync(AgentProcess[] servers, AgentProcess[] targets)
    {
        List<RaftEntry> log = [];
        foreach (AgentProcess server in servers)
        {
            await using RaftStorage storage = await OpenAsync(server);
            if (log.Count == 0 || storage.Log.Last.IsAtLeastAsUpToDateAs(log[^1].Id))
            {
                log.Clear();
                storage.Log.Read(new LogIndex(1), storage.Log.Last.Index, long.MaxValue, log);
            }
        }

        while (log[^1].Index.Next < _planted.Index)
        {
            Append([]);
        }

        Append([.. Put("app/config"), 0]);
        Append(Put("after"));
        foreach (AgentProcess server in targets)
        {
            await using RaftStorage storage = await OpenAsync(server);
            RaftEntry[] entries = [.. log.Where(entry => entry.Index > storage.Log.HardState.Commit)];
            await storage.Log.AppendAsync(new LogWrite(Reset: null, new HardState(_planted.Term, ServerId.None, log[^1].Index), entries));
        }

        void Append(byte[] data) => log.Add(new RaftEntry(_planted.Term, log[^1].Index.Next, EntryType.Command, data));
    }

    private static Task<RaftStorage> OpenAsync(AgentProcess server) =>
        RaftStorage.OpenFilesAsync(Path.Combine(server.DataDirectory, "raft"));

    private static byte[] Put(string key) => new KvCommand(KvVerb.Set, new KvRecord { Key = key, Value = "kept"u8.ToArray() }).Encode();
}
