using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Cli.Tests.Listings;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.KeyHistory;

/// <summary><c>consul kv sync</c> while others write to its prefix, at format version 12 and below it.</summary>
public sealed class SimultaneousSyncTests(SecuredAgent older, SimultaneousSyncTests.RaisedAgent raised)
    : IClassFixture<SecuredAgent>, IClassFixture<SimultaneousSyncTests.RaisedAgent>, IDisposable
{
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("k8sconsul-sync-");
    private readonly string _prefix = $"{Guid.NewGuid():N}/";
    private SecuredAgent _agent = raised;

    public void Dispose() => _home.Delete(recursive: true);

    [Theory]
    [InlineData("kv put {0}password two")]
    [InlineData("kv put {0}host db3")]
    [InlineData("kv put {0}added 1")]
    [InlineData("kv delete {0}password")]
    public async Task A_transaction_is_not_applied_to_settings_that_have_changed(string other)
    {
        await SyncAsync(_agent.Address, "host=db1 password=one");
        await using InterruptingRelay relay = await RelayAsync(number => number == 1 ? ChangeAsync(other) : Task.CompletedTask);

        RunResult result = await SyncAsync(relay.Address, "host=db2 password=one");

        Assert.Contains("have changed meanwhile. This is the new difference:", result.Output, StringComparison.Ordinal);
        Assert.Equal((0, "host=db2 password=one"), (result.ExitCode, await SettingsAsync()));
        Assert.Equal([409, 200], relay.Statuses);
    }

    [Fact]
    public async Task Locks_do_not_hold_it_up_and_the_check_leaves_room_for_128_keys()
    {
        string session = await _agent.Http.GetStringAsync("/v1/session/list");
        string acquire = $"kv put -acquire -session={JsonNode.Parse(session)![0]!["ID"]} {{0}}leader me";
        await using InterruptingRelay relay = await RelayAsync(_ => ChangeAsync(acquire));

        Assert.Equal(0, (await SyncAsync(relay.Address, Many(128, "a"))).ExitCode);

        Assert.Equal([200], relay.Statuses);
    }

    [Fact]
    public async Task A_busy_key_that_it_excludes_does_not_stop_it()
    {
        await using InterruptingRelay relay = await RelayAsync(number => ChangeAsync($"kv put {{0}}status {number}"));

        Assert.Equal(0, (await SyncAsync(relay.Address, "host=db1", "-exclude=status")).ExitCode);

        Assert.Equal([409, 409, 409, 409, 200], relay.Statuses);
    }

    [Fact]
    public async Task A_token_that_cannot_read_all_keys_may_sync_but_not_check_the_prefix()
    {
        string token = Guid.NewGuid().ToString();
        string rules = $$"""key_prefix "{{_prefix}}" { policy = "write" } key "{{_prefix}}hidden" { policy = "deny" }""";
        await PutAsync("acl/policy", new JsonObject { ["Name"] = token, ["Rules"] = rules }.ToJsonString());
        await PutAsync("acl/token", $$"""{"SecretID": "{{token}}", "Policies": [{"Name": "{{token}}"}]}""");
        await using InterruptingRelay relay = await RelayAsync(static _ => Task.CompletedTask);

        Assert.Equal(0, (await SyncAsync(relay.Address, "host=db1", "-token=" + token)).ExitCode);

        Assert.Equal([409, 200], relay.Statuses);
    }

    [Fact]
    public async Task Below_the_format_version_it_repairs_a_mixture_and_raises_nothing()
    {
        _agent = older;
        await SyncAsync(_agent.Address, "host=db1 password=one");
        await using InterruptingRelay relay = await RelayAsync(
            number => number == 2 ? ChangeAsync("kv put {0}password two") : Task.CompletedTask);

        RunResult result = await SyncAsync(relay.Address, "host=db2 password=one");

        Assert.EndsWith($"Success! Synced 2 keys in {_prefix}.\n", result.Output, StringComparison.Ordinal);
        Assert.Equal("host=db2 password=one", await SettingsAsync());
        Assert.Equal([409, 200, 200], relay.Statuses);
    }

    [Theory]
    [InlineData("000")]
    [InlineData("199")]
    public async Task A_split_sync_repairs_a_key_that_changes_between_its_transactions(string key)
    {
        await using InterruptingRelay relay = await RelayAsync(
            number => number == 2 ? ChangeAsync($"kv put {{0}}{key} other") : Task.CompletedTask);

        RunResult result = await SyncAsync(relay.Address, Many(200, "a"), "-split");

        Assert.Equal((0, string.Empty, Many(200, "a")), (result.ExitCode, result.Error, await SettingsAsync()));
    }

    [Theory]
    [InlineData(true, "Nothing was written")]
    [CiTierData(false, "The prefix may have a mixture")]
    public async Task It_fails_if_the_settings_never_stop_changing(bool isRaised, string reason)
    {
        _agent = isRaised ? raised : older;
        await SyncAsync(_agent.Address, "host=db1");
        await using InterruptingRelay relay = await RelayAsync(
            number => !isRaised && number == 1 ? Task.CompletedTask : ChangeAsync($"kv put {{0}}{number} 1"));

        RunResult result = await SyncAsync(relay.Address, "host=db2");

        Assert.Contains("have changed during each of 10 attempts", result.Error, StringComparison.Ordinal);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Success", result.Output, StringComparison.Ordinal);
        Assert.Equal(1, result.ExitCode);
    }

    [Theory]
    [InlineData(true)]
    [CiTierData(false)]
    public async Task Of_100_pairs_of_syncs_none_leaves_a_mixture(bool isRaised)
    {
        _agent = isRaised ? raised : older;
        string[] commits = ["added=1 host=db2 password=one user=app", "host=db1 password=two"];
        for (int pair = 0; pair < 100; pair++)
        {
            await SyncAsync(_agent.Address, "host=db1 password=one user=app");

            RunResult[] results = await Task.WhenAll(commits.Select(commit => SyncAsync(_agent.Address, commit)));

            Assert.All(results, static result => Assert.Equal((0, string.Empty), (result.ExitCode, result.Error)));
            Assert.Contains(await SettingsAsync(), commits);
        }
    }

    private static string Many(int count, string value) => string.Join(' ', Enumerable.Range(0, count).Select(i => $"{i:000}={value}"));

    /// <param name="commit">Files, as <c>NAME=TEXT</c> with spaces between them.</param>
    private Task<RunResult> SyncAsync(string address, string commit, string flags = "")
    {
        string folder = _home.CreateSubdirectory($"{Guid.NewGuid():N}").FullName;
        foreach (string[] file in commit.Split(' ').Select(static file => file.Split('=')))
        {
            File.WriteAllText(Path.Combine(folder, file[0]), file[1]);
        }

        return RunAsync(address, $"kv sync -prune -brief {flags} {folder} {_prefix}");
    }

    private Task<InterruptingRelay> RelayAsync(Func<int, Task> beforeTransaction) =>
        InterruptingRelay.StartAsync(_agent.Address, beforeTransaction);

    /// <param name="line">A command, in which <c>{0}</c> stands for the prefix.</param>
    private async Task ChangeAsync(string line) =>
        Assert.Equal(0, (await RunAsync(_agent.Address, line.Replace("{0}", _prefix, StringComparison.Ordinal))).ExitCode);

    private async Task PutAsync(string path, string body)
    {
        using var content = new StringContent(body);
        using HttpResponseMessage response = await _agent.Http.PutAsync("/v1/" + path, content);
        response.EnsureSuccessStatusCode();
    }

    private async Task<string> SettingsAsync()
    {
        JsonArray entries = JsonNode.Parse(await _agent.Http.GetStringAsync($"/v1/kv/{_prefix}?recurse"))!.AsArray();
        return string.Join(' ', entries.Select(entry =>
            $"{((string)entry!["Key"]!)[_prefix.Length..]}={Encoding.UTF8.GetString(Convert.FromBase64String((string)entry["Value"]!))}"));
    }

    private static Task<RunResult> RunAsync(string address, string line) =>
        RawRun.WithPausesAsync(address, line, ("CONSUL_HTTP_TOKEN", SecuredAgent.Management));

    public sealed class RaisedAgent : SecuredAgent
    {
        public override async ValueTask InitializeAsync()
        {
            await base.InitializeAsync();
            await PutAsync("operator/raft/raise-format", string.Empty);
        }
    }
}
