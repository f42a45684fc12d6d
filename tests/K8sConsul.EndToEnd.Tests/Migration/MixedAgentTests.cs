using System.Net;
using K8sConsul.Server.Rpc;
using static K8sConsul.EndToEnd.Tests.Migration.MigrationSite;

namespace K8sConsul.EndToEnd.Tests.Migration;

/// <summary>Agents of the two products meet.</summary>
[FullTier(Part.Integrations)]
public sealed class MixedAgentTests : IAsyncDisposable
{
    private const string Theirs = "runs HashiCorp's Consul";
    private const string Ours = "runs K8sConsul";

    private readonly MigrationSite _site = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_direction_fails_with_the_reason_and_no_Raft_changes(bool usesTls)
    {
        string[] tls = usesTls ? ["-hcl=" + _site.CreateCertificates()] : [];
        AgentProcess theirs = _site.Start(HashiCorp, "theirs", ["-server", "-bootstrap", .. tls]);
        AgentProcess remote = _site.Start(HashiCorp, "remote", ["-server", "-bootstrap", "-datacenter=dc2", .. tls]);
        AgentProcess theirJoiner = _site.Start(HashiCorp, "their-joiner", ["-server", .. tls]);
        AgentProcess ours = _site.Start(AgentProcess.Program, "ours", ["-server", "-bootstrap", .. tls]);
        AgentProcess ourJoiner = _site.Start(AgentProcess.Program, "our-joiner", ["-server", .. tls]);
        AgentProcess ourClient = _site.Start(AgentProcess.Program, "our-client", ["-retry-join=" + theirs.LanAddress, .. tls]);
        AgentProcess theirClient = _site.Start(HashiCorp, "their-client", ["-retry-join=" + ours.LanAddress, .. tls]);
        await Task.WhenAll(WaitForLeaderAsync(theirs), WaitForLeaderAsync(ours));

        await FailsAsync(ourClient, "kv/a", "No known Consul servers: server 'theirs' " + Theirs);
        await Eventually.TrueAsync("their client has joined", async () => (await Cluster.MembersAsync(theirClient)).Count == 2);
        await FailsAsync(theirClient, "kv/a", "No known Consul servers");
        await FailsAsync(theirs, "agent/join/" + ourJoiner.LanAddress, Ours);
        await FailsAsync(ourJoiner, "agent/join/" + theirs.LanAddress, Theirs);
        await FailsAsync(theirJoiner, "agent/join/" + ours.LanAddress, Ours);
        Assert.Single(await Cluster.MembersAsync(theirs));

        await PutAsync(ours, $"agent/join/127.0.0.1:{remote.WanPort}?wan=1");
        await FailsAsync(ours, "kv/a?dc=dc2", "datacenter 'dc2' " + Theirs);
        await FailsAsync(remote, "kv/a?dc=dc1", Ours);
        await LogsAsync(ours, "rejected RPC from an agent that " + Theirs);

        // Their client lets their server into our pool. The leader reconciles members in order, so it has seen it when ours is in.
        await PutAsync(theirJoiner, "agent/join/" + theirClient.LanAddress);
        await Eventually.TrueAsync(
            "their server is a member", async () => (await Cluster.MembersAsync(ours)).Exists(member => member.Name == theirJoiner.Name));
        await PutAsync(ourJoiner, "agent/join/" + ours.LanAddress);
        await Eventually.TrueAsync("our server is a peer", async () => (await PeersAsync(ours)).Contains(ourJoiner.RpcAddress));
        Assert.DoesNotContain(theirJoiner.RpcAddress, await PeersAsync(ours));
        Assert.Equal([theirs.RpcAddress], await PeersAsync(theirs));
    }

    [Fact]
    public async Task A_server_that_replaces_one_of_theirs_refuses_its_data_and_stays_out_of_their_Raft()
    {
        // The leader keeps probing a suspect. The new server refutes the suspicion, and so becomes known before it tries to join.
        const string Patient = "-hcl=autopilot { server_stabilization_time = \"1h\" } gossip_lan { suspicion_mult = 600 }";
        AgentProcess leader = _site.Start(HashiCorp, "leader", "-server", "-bootstrap", Patient);
        await WaitForLeaderAsync(leader);
        AgentProcess replaced = _site.Start(HashiCorp, "replaced", "-server");
        await Eventually.TrueAsync("their server runs", async () => (await Cluster.MembersAsync(replaced)).Count > 0, () => replaced.Log);
        await PutAsync(replaced, "agent/join/" + leader.LanAddress);
        await WaitForLeaderAsync(replaced);

        await replaced.KillAsync();
        await LogsAsync(leader, "Suspect replaced has failed");
        List<(string, DateTime)> Files() => [.. Directory.GetFileSystemEntries(replaced.DataDirectory, "*", SearchOption.AllDirectories)
            .Select(path => (path, File.GetLastWriteTimeUtc(path)))];
        List<(string, DateTime)> before = Files();
        replaced.Executable = AgentProcess.Program;
        replaced.Start();
        Assert.Equal(1, await replaced.EndAsync());
        Assert.Contains("consul migrate run", replaced.Log, StringComparison.Ordinal);
        Assert.Equal(before, Files());

        Directory.Delete(replaced.DataDirectory, recursive: true);
        replaced.Start();
        await LogsAsync(leader, "skipping reconcile of node");
        await FailsAsync(replaced, "agent/join/" + leader.LanAddress, Theirs);
        Assert.Equal("k8sconsul", (string?)(await GetAsync(replaced, "agent/self"))["Member"]!["Tags"]!["ft_product"]);
        string id = await File.ReadAllTextAsync(Path.Combine(replaced.DataDirectory, "node-id"));
        Assert.DoesNotContain("server-id=" + id, leader.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_joins_both_sides_changes_neither_Raft_nor_WAN_pool()
    {
        AgentProcess theirs = _site.Start(HashiCorp, "theirs", "-server", "-bootstrap");
        AgentProcess ours = _site.Start(AgentProcess.Program, "ours", "-server", "-bootstrap");
        await Task.WhenAll(WaitForLeaderAsync(theirs), WaitForLeaderAsync(ours));
        AgentProcess client = _site.Start(HashiCorp, "client", "-join=" + ours.LanAddress, "-join=" + theirs.LanAddress);
        await LogsAsync(theirs, "skipping reconcile of node");
        await LogsAsync(ours, "server " + Theirs);

        // Servers join the WAN pool in the order of their names, so both of ours have passed theirs when they know each other there.
        AgentProcess second = _site.Start(AgentProcess.Program, "vice", "-server", "-retry-join=" + ours.LanAddress);
        await Eventually.TrueAsync("our servers meet", async () => (await GetAsync(ours, "agent/members?wan=1")).AsArray().Count > 1);
        await Eventually.TrueAsync("our server is a peer", async () => (await PeersAsync(ours)).Contains(second.RpcAddress));

        Assert.Single((await GetAsync(theirs, "agent/members?wan=1")).AsArray());
        Assert.Equal([theirs.RpcAddress], await PeersAsync(theirs));
        Assert.Equal(2, (await PeersAsync(ours)).Count);
        Assert.Equal("true", await PutAsync(client, "kv/a"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Our_earlier_release_is_recognised_as_ours(bool usesTls)
    {
        string[] tls = usesTls ? ["-hcl=" + _site.CreateCertificates()] : [];
        AgentProcess earlier = _site.Start(Release.BeforeMesh.Program, "earlier", ["-server", "-bootstrap", .. tls]);
        AgentProcess current = _site.Start(AgentProcess.Program, "current", ["-server", "-retry-join=" + earlier.LanAddress, .. tls]);
        await WaitForLeaderAsync(current);

        using var timeout = new CancellationTokenSource(Eventually.Timeout);
        Assert.Equal(RpcProtocol.Other, await HashiCorpRpc.ProbeAsync(IPEndPoint.Parse(earlier.RpcAddress), usesTls: false, timeout.Token));
        Assert.DoesNotContain("HashiCorp", current.Log, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    private static async Task<List<string>> PeersAsync(AgentProcess server) =>
        [.. (await GetAsync(server, "operator/raft/configuration"))["Servers"]!.AsArray().Select(peer => (string)peer!["Address"]!)];

    private static Task LogsAsync(AgentProcess agent, string text) =>
        Eventually.TrueAsync(text, () => Task.FromResult(agent.Log.Contains(text, StringComparison.Ordinal)), () => agent.Log);

    /// <summary>While agents start, the request fails for other reasons. It must never succeed.</summary>
    private static Task FailsAsync(AgentProcess agent, string path, string reason) => Eventually.TrueAsync(
        $"{path} fails with \"{reason}\"",
        async () => (await Assert.ThrowsAsync<HttpRequestException>(() => PutAsync(agent, path))).Message
            .Contains(reason, StringComparison.Ordinal),
        () => agent.Log);
}
