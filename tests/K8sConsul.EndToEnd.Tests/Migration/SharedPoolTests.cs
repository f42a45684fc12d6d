using System.Text.Json.Nodes;
using static K8sConsul.EndToEnd.Tests.Migration.MigrationSite;

namespace K8sConsul.EndToEnd.Tests.Migration;

/// <summary>Relaying servers share the pool of a datacenter of Consul 1.8.7, which is federated with another.</summary>
[FullTier(Part.Integrations)]
public sealed class SharedPoolTests : IAsyncDisposable
{
    private const int Alive = 1;
    private const int Left = 3;
    private const int Failed = 4;

    private static readonly TimeSpan _gossipTimeout = TimeSpan.FromMinutes(3);

    private readonly MigrationSite _site = new();
    private readonly List<AgentProcess> _old = [];
    private readonly List<AgentProcess> _ours = [];
    private readonly List<AgentProcess> _clients = [];
    private AgentProcess _far = null!;

    private string Common => _site.PathOf("common.hcl");

    [Fact]
    public async Task Their_Raft_WAN_pool_and_other_datacenter_are_unharmed_when_servers_of_either_side_restart_or_fail()
    {
        await StartAsync();
        await CheckAsync("joined");
        await Eventually.TrueAsync(
            "the wrong source is reported",
            async () => (await GetAsync(_ours[0], "operator/migration")).ToJsonString().Contains("belongs to another cluster"));
        foreach (List<AgentProcess> side in (List<AgentProcess>[])[_old, _ours])
        {
            string? address = (string?)await GetAsync(side[0], "status/leader");
            AgentProcess leader = side.Single(server => server.RpcAddress == address);
            await leader.KillAsync();
            await leader.StartWithLeaderAsync();
            await CheckAsync("restarted-" + leader.Name);
        }

        // Our autopilot replaces its own failed server, which shows that it has had the time to remove theirs.
        await _old[2].KillAsync();
        await WaitForStatusAsync(_ours[0], _old[2], Failed);
        await _ours[2].KillAsync();
        _ours[2] = StartOurServer("new3");
        await CheckAsync("failed");
        await WaitForStatusAsync(_old[0], _old[2], Failed);
        await _old[2].StartWithLeaderAsync();
        await CheckAsync("returned");

        // Their autopilot takes our failed server for one of its own, and forces it to leave.
        await PutAsync(_old[0], "operator/autopilot/configuration", """{"CleanupDeadServers":true,"LastContactThreshold":"1s"}""");
        await _ours[1].KillAsync();
        await WaitForStatusAsync(_ours[0], _ours[1], Left);
        await CheckAsync("forced-to-leave");
        await _ours[1].StartWithLeaderAsync();
        await WaitForStatusAsync(_old[0], _ours[1], Alive);
        await CheckAsync("rejoined");
    }

    [Fact]
    public async Task An_agent_with_a_restart_grace_does_not_return_to_their_catalog_after_its_leave()
    {
        AgentProcess old = _site.Start(HashiCorp, "old", "-server", "-bootstrap");
        string source = $"-hcl=migration {{ source = [\"http://127.0.0.1:{old.HttpPort}\"] }}";
        AgentProcess relay = _site.Start(AgentProcess.Program, "new", "-server", "-bootstrap", source, "-retry-join=" + old.LanAddress);
        await WaitForLeaderAsync(relay);
        await using var client = new AgentProcess("moved", _site.Shell.Directory, "-retry-join=" + relay.LanAddress)
        {
            Launcher = ["env", "K8SCONSUL_RESTART_GRACE=1m", "K8SCONSUL_SHUTDOWN_DELAY=10s"],
        };
        client.Start();
        await WaitForLeaderAsync(client);
        async Task<bool> IsListedAsync(string service) => (await GetAsync(old, "catalog/service/" + service)).AsArray().Count > 0;
        await PutAsync(client, "agent/service/register", """{"Name":"early"}""");
        await Eventually.TrueAsync("the agent syncs", () => IsListedAsync("early"), () => client.Log);

        await client.SendSignalAsync("TERM");
        await Eventually.TrueAsync("their leader removes the node", async () => !await IsListedAsync("early"), () => old.Log);

        // The response waits for the sync, if there is one.
        await PutAsync(client, "agent/service/register", """{"Name":"late"}""");
        Assert.False(await IsListedAsync("late"));
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    private static Task WaitForStatusAsync(AgentProcess observer, AgentProcess member, int status) => Eventually.TrueAsync(
        $"{observer.Name} sees {member.Name} with the status {status}",
        async () => (await GetAsync(observer, "agent/members")).AsArray()
            .Any(one => (string?)one!["Name"] == member.Name && (int?)one["Status"] == status),
        () => observer.Log,
        _gossipTimeout);

    private static Task WaitForOwnVotersAsync(List<AgentProcess> side) => Eventually.TrueAsync(
        $"the peers of {side[0].Name} are the servers of its side",
        async () =>
        {
            JsonArray peers = (await GetAsync(side[0], "operator/raft/configuration"))["Servers"]!.AsArray();
            return peers.All(peer => (bool)peer!["Voter"]!)
                && peers.Select(peer => (string)peer!["Address"]!).ToHashSet().SetEquals(side.Select(server => server.RpcAddress));
        },
        () => side[0].Log,
        _gossipTimeout);

    /// <summary>Requests may fail until a side has elected its leader.</summary>
    private static Task WriteAsync(AgentProcess agent, string path) =>
        Eventually.TrueAsync($"{agent.Name} writes {path}", async () => await PutAsync(agent, path) == "true", () => agent.Log);

    private async Task StartAsync()
    {
        await File.WriteAllTextAsync(Common, _site.CreateCertificates() + "\nencrypt = \"AQEBAQEBAQEBAQEBAQEBAQ==\"");
        for (int i = 0; i < 3; i++)
        {
            // Without their own clean-up, only our servers could remove a failed server.
            _old.Add(Start(HashiCorp, $"old{i}", "-server", "-bootstrap-expect=3", "-hcl=autopilot { cleanup_dead_servers = false }"));
        }

        string join = $"-retry-join-wan=127.0.0.1:{_old[0].WanPort}";
        _far = _site.Start(HashiCorp, "far", "-config-file=" + Common, "-server", "-bootstrap", "-datacenter=dc2", join);
        _clients.Add(Start(HashiCorp, "unmoved"));
        await WaitForOwnVotersAsync(_old);
        for (int i = 0; i < 3; i++)
        {
            _ours.Add(StartOurServer($"new{i}"));
        }

        _clients.Add(Start(AgentProcess.Program, "moved"));
    }

    private AgentProcess StartOurServer(string name)
    {
        // The address of the other datacenter is a mistake, which must get no request.
        string source = string.Join(", ", _old.Append(_far).Select(server => $"\"http://127.0.0.1:{server.HttpPort}\""));
        return Start(AgentProcess.Program, name, "-server", "-bootstrap-expect=3", $"-hcl=migration {{ source = [{source}] }}");
    }

    private AgentProcess Start(string program, string name, params string[] arguments) => _site.Start(
        program, name, ["-config-file=" + Common, .. arguments, .. _old.Concat(_ours).Select(one => "-retry-join=" + one.LanAddress)]);

    private async Task CheckAsync(string step)
    {
        await WaitForOwnVotersAsync(_old);
        await WaitForOwnVotersAsync(_ours);
        await WriteAsync(_far, $"kv/{step}/far?dc=dc1");
        foreach (AgentProcess client in _clients)
        {
            await WriteAsync(client, $"kv/{step}/{client.Name}");
            await WriteAsync(client, $"kv/{step}/{client.Name}?dc=dc2");
        }

        Assert.Equal(3, (await GetAsync(_old[0], $"kv/{step}/?keys")).AsArray().Count);
        Assert.Equal(2, (await GetAsync(_far, $"kv/{step}/?keys")).AsArray().Count);

        // The logs also show what was undone between two steps.
        Assert.Contains("EventMemberJoin: old0.dc1", _far.Log);
        Assert.DoesNotMatch(@"new\d", _far.Log);
        string logs = string.Concat(_old.Select(server => server.Log));
        Assert.DoesNotMatch(@"new\d\.dc1|command=RemoveServer", logs);
        Assert.All(_ours, server => Assert.DoesNotMatch($@"updating configuration.*{server.RpcAddress}\b", logs));
    }
}
