using System.Text.Json.Nodes;
using static K8sConsul.EndToEnd.Tests.Migration.MigrationSite;

namespace K8sConsul.EndToEnd.Tests.Migration;

/// <summary>Locks and their delays in a switch from Consul 1.8.7, and on the way back.</summary>
[FullTier(Part.Integrations)]
public sealed class SwitchLockTests : IAsyncDisposable
{
    private readonly MigrationSite _site = new();

    [Fact]
    public async Task A_switch_needs_the_renewal_of_each_lock_holder_and_keeps_lock_delays_in_both_directions()
    {
        AgentProcess old = _site.Start(HashiCorp, "old", "-server", "-bootstrap");
        await old.WaitUntilRegisteredAsync();
        string source = $$"""-hcl=migration { source = ["http://{{HttpOf(old)}}"] }""";
        AgentProcess ours =
            _site.Start(AgentProcess.Program, "new", "-server", "-bootstrap-expect=1", "-retry-join=" + old.LanAddress, source);
        await WaitForLeaderAsync(ours);
        await PutAsync(old, "catalog/register", """{"Node":"external","Address":"10.0.0.1"}""");
        string holder = await LockAsync(old, "held", "release");

        Assert.Contains($"Blocker: session {holder}", await SwitchAsync(old, ours, exitCode: 2, "-renewal-wait=0s"));

        await PutAsync(ours, "session/renew/" + holder);
        await PutAsync(ours, "session/destroy/" + await LockAsync(ours, "released", "release"));
        await PutAsync(ours, "session/destroy/" + await LockAsync(ours, "deleted", "delete"));
        string writer = await LockAsync(ours, "written", "release");
        await PutAsync(ours, "kv/written", "a plain write resets the lock index");
        await PutAsync(ours, "session/destroy/" + writer);
        await PutAsync(ours, "kv/free?release=" + await LockAsync(ours, "free", "release"));
        await SwitchAsync(old, ours, exitCode: 0, string.Empty);
        await CheckLocksAsync();

        await SwitchAsync(ours, old, exitCode: 0, "-overwrite");
        await CheckLocksAsync();

        async Task CheckLocksAsync()
        {
            Assert.Equal(holder, (string?)(await GetAsync(ours, "kv/held"))[0]!["Session"]);
            Assert.Equal(
                ["free", "held", "released", "written"], (await GetAsync(ours, "kv/?keys")).AsArray().Select(key => (string?)key));
            Assert.DoesNotContain("_migration", (await GetAsync(ours, "session/list")).ToJsonString());
            string contender = await LockAsync(ours, "free", "release");
            await PutAsync(ours, "kv/free?release=" + contender);
            Assert.Equal("false", await PutAsync(ours, "kv/released?acquire=" + contender));
            Assert.Equal("false", await PutAsync(ours, "kv/written?acquire=" + contender));
            Assert.Equal("false", await PutAsync(ours, "kv/deleted?acquire=" + contender));
        }
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    private static string HttpOf(AgentProcess agent) => agent.Http.BaseAddress!.Authority;

    /// <returns>The new session that holds the key.</returns>
    private static async Task<string> LockAsync(AgentProcess agent, string key, string behavior)
    {
        string body = $$"""{"Node":"external","NodeChecks":[],"TTL":"1h","LockDelay":"60s","Behavior":"{{behavior}}"}""";
        string session = (string)JsonNode.Parse(await PutAsync(agent, "session/create", body))!["ID"]!;
        Assert.Equal("true", await PutAsync(agent, $"kv/{key}?acquire={session}"));
        return session;
    }

    private async Task<string> SwitchAsync(AgentProcess from, AgentProcess to, int exitCode, string flag)
    {
        ShellResult result =
            await _site.Shell.RunAsync($"consul migrate switch -http-addr={HttpOf(from)} -target-http-addr={HttpOf(to)} {flag}");
        Assert.True(result.ExitCode == exitCode, result.Output + result.Error);
        return result.Output;
    }
}
