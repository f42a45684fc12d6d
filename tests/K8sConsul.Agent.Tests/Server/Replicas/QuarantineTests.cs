using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Text;
using Grpc.Core;
using K8sConsul.Agent.Tests.Dns;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Clustering.Replicas;
using K8sConsul.Dns;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Replicas;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Storage;

namespace K8sConsul.Server.Tests.Replicas;

/// <summary>What callers see of a server whose data differs. The servers are whole agents.</summary>
[Collection(nameof(IdleClock))]
public sealed class QuarantineTests(IdleClock clock) : IAsyncDisposable
{
    private const string Good = "good value";
    private const string Wrong = "gold value";
    private const string ShortHold = """performance { rpc_hold_timeout = "1s" }""";

    private static readonly (int, string) _noLeader = (500, "No cluster leader");

    private readonly ServerAgents _servers = new(clock);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _servers.DisposeAsync();

    [Fact]
    public async Task A_follower_that_differs_answers_only_a_stale_snapshot_from_its_own_state()
    {
        ServerAgent leader = await FormAsync(3);
        ServerAgent odd = FollowerOf(leader);
        await leader.CallAsync("PUT", "/v1/catalog/register", """{"Node":"far","Address":"10.9.8.7"}""");
        await CorruptAsync(odd);
        MemoryMarshal.AsMemory(odd.Server.Store.Current.Node("far")!.Address.AsMemory()).Span[^1] = '1';
        Assert.Contains("10.9.8.1", await ResolveAsync(odd, "far.node.consul"), StringComparison.Ordinal);

        ulong index = odd.Server.Store.Current.KvGet("key").Index;
        Task<(int, string)> blocking = odd.CallAsync("GET", $"/v1/kv/key?raw&stale&index={index}&wait=10m");
        await clock.UntilAsync("the query blocks", async () => await GaugeAsync(odd, "rpc.queries_blocking") > 0);
        using var pool = new RpcPool(clock.Time);
        using AsyncDuplexStreamingCall<SubscribeRequest, SubscribeResponse> stream =
            new Subscriber.SubscriberClient(pool.Channel($"127.0.0.1:{odd.RpcPort}")).Subscribe(cancellationToken: Token);
        await stream.RequestStream.WriteAsync(new SubscribeRequest(), Token);
        Assert.True(await stream.ResponseStream.MoveNext(Token).InTimeAsync());

        await CompareAsync();

        foreach (string mode in (string[])["", "&stale", "&consistent"])
        {
            Assert.Equal((200, Good), await odd.CallAsync("GET", "/v1/kv/key?raw" + mode));
        }

        (_, string txn) = await odd.CallAsync("PUT", "/v1/txn?stale", """[{"KV":{"Verb":"get","Key":"key"}}]""");
        Assert.Contains(Convert.ToBase64String(Encoding.UTF8.GetBytes(Good)), txn, StringComparison.Ordinal);
        Assert.Contains("10.9.8.7", await ResolveAsync(odd, "far.node.consul"), StringComparison.Ordinal);
        Assert.Equal((200, Good), await blocking);
        RpcException ended = await Assert.ThrowsAsync<RpcException>(
            () => stream.ResponseStream.ReadAllAsync(Token).CountAsync(Token).InTimeAsync());
        Assert.Equal("the server is quarantined", ended.Status.Detail);
        Assert.Contains(Good, await SnapshotTextAsync(odd, string.Empty), StringComparison.Ordinal);
        Assert.Contains(Wrong, await SnapshotTextAsync(odd, "?stale"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leader_that_differs_hands_over_each_time_and_still_votes()
    {
        ServerAgent odd = await FormAsync(3);
        await CorruptAsync(odd);

        await CompareAsync();

        Assert.Equal((200, Good), await odd.CallAsync("GET", "/v1/kv/key?raw&consistent"));
        ServerAgent successor = await _servers.LeaderAsync(except: odd);
        await AwaitFindingAsync(successor, odd);

        // Only the odd server has this write, so it is the only one that the remaining two can elect.
        ServerAgent third = _servers.All.Single(server => server != odd && server != successor);
        await third.StopAsync();
        Assert.Equal((200, "true"), await successor.CallAsync("PUT", "/v1/kv/later", "v"));
        await successor.StopAsync();
        await _servers.RestartAsync(third);

        Assert.Same(third, await _servers.LeaderAsync(except: odd));
        Assert.Equal((200, "v"), await third.CallAsync("GET", "/v1/kv/later?raw"));
        Assert.Equal((200, Good), await odd.CallAsync("GET", "/v1/kv/key?raw&stale"));
        await AwaitFindingAsync(third, odd);
    }

    [Fact]
    public async Task A_restart_keeps_the_quarantine_and_a_comparison_ends_it_once_the_data_is_equal()
    {
        ServerAgent odd = FollowerOf(await FormAsync(3));
        await CorruptAsync(odd);
        await CompareAsync();
        await odd.Server.Raft.TakeSnapshotAsync(Token);

        ServerAgent leader = await _servers.RestartAsync(odd);

        Assert.Contains(Wrong, await SnapshotTextAsync(odd, "?stale"), StringComparison.Ordinal);
        Assert.Equal((200, Good), await odd.CallAsync("GET", "/v1/kv/key?raw&stale"));

        await leader.CallAsync("PUT", "/v1/kv/key", "new value");
        await CompareAsync();

        Assert.False(odd.Server.Raft.Quarantine.IsActive);
        Assert.False(File.Exists(odd.RaftFile("quarantine")));
        Assert.Empty(leader.Server.Replicas.Monitor.Report().Findings);
    }

    [Fact]
    public async Task A_result_for_another_server_or_another_comparison_is_refused()
    {
        ServerAgent leader = await FormAsync(2);
        await CompareAsync();
        ReplicaModule replicas = leader.Server.Replicas;
        ReplicaHash hash = replicas.Hasher.Latest!;

        Assert.Throws<RpcException>(() => replicas.Keeper.Receive(new ReplicaJudgement(new ServerId("other"), hash.Barrier, "kvs")));
        Assert.Throws<RpcException>(() => replicas.Keeper.Receive(new ReplicaJudgement(hash.Server, Barrier: default, "kvs")));
        Assert.Equal((200, Good), await leader.CallAsync("GET", "/v1/kv/key?raw"));
    }

    [Fact]
    public async Task A_leader_without_a_successor_serves_only_what_repairs_it_until_a_restore()
    {
        const string Acl = """acl { enabled = true default_policy = "deny" tokens { initial_management = "root" } }""";
        ServerAgent only = await FormAsync(1, $"{ShortHold}\n{Acl}", token: "root");
        (_, byte[] archive) = await only.SendAsync("GET", "/v1/snapshot");
        string formerAddress = only.Server.Raft.Configuration.Servers[0].Address;

        // The leader's duties would give the server its new address.
        only.RpcPort = Ports.Take(1)[0];
        await RestartInQuarantineAsync(only);

        Assert.Equal(_noLeader, await only.CallAsync("GET", "/v1/kv/key?raw"));
        Assert.Equal(_noLeader, await only.CallAsync("GET", "/v1/kv/key?raw&stale"));
        Assert.Equal(_noLeader, await only.CallAsync("PUT", "/v1/kv/key", "new value"));
        Assert.Equal(500, (await only.CallAsync("GET", "/v1/agent/self")).Status);
        Assert.Equal(200, (await only.CallAsync("GET", "/v1/operator/raft/configuration?stale")).Status);
        Assert.Contains(Good, await SnapshotTextAsync(only, "?stale"), StringComparison.Ordinal);
        await AwaitFindingAsync(only, only);
        Assert.Equal(formerAddress, only.Server.Raft.Configuration.Servers[0].Address);
        only.Token = "unknown";
        Assert.Equal(403, (await only.CallAsync("GET", "/v1/snapshot?stale")).Status);
        only.Token = "root";

        Assert.Equal(200, (await only.SendAsync("PUT", "/v1/snapshot", archive)).Status);

        await clock.UntilAsync(() => only.Server.Raft.Configuration.Servers[0].Address != formerAddress, "the duties have begun");
        Assert.Equal((200, Good), await only.CallAsync("GET", "/v1/kv/key?raw"));
        Assert.Empty(only.Server.Replicas.Monitor.Report().Findings);
        await only.StopAsync();
        Assert.False(File.Exists(only.RaftFile("quarantine")));
    }

    [Fact]
    public async Task A_recovery_ends_the_quarantine()
    {
        ServerAgent only = await FormAsync(1, ShortHold);
        RaftServer self = only.Server.Raft.Configuration.Servers[0];
        await RestartInQuarantineAsync(only);
        Assert.Equal(_noLeader, await only.CallAsync("GET", "/v1/kv/key?raw&stale"));
        await only.StopAsync();

        ClusterRecovery.WritePeers(only.RaftFile(string.Empty), $$"""[{"id":"{{self.Id}}","address":"{{self.Address}}"}]""");
        await _servers.RestartAsync(only);

        Assert.Equal((200, Good), await only.CallAsync("GET", "/v1/kv/key?raw"));
    }

    /// <summary>Release 2.2 does not know the file, so its recovery leaves it as it was.</summary>
    [Fact]
    public async Task A_recovery_during_a_rollback_ends_the_quarantine_too()
    {
        ServerAgent only = await FormAsync(1, ShortHold);
        RaftServer self = only.Server.Raft.Configuration.Servers[0];
        var mark = new QuarantineMark(only.Server.Raft.AppliedIndex, "kvs");
        await only.StopAsync();
        ClusterRecovery.WritePeers(only.RaftFile(string.Empty), $$"""[{"id":"{{self.Id}}","address":"{{self.Address}}"}]""");
        await _servers.RestartAsync(only);
        await only.StopAsync();

        new LineFile(PhysicalFileSystem.Instance, only.RaftFile(string.Empty), "quarantine", "a mark").Write(mark.ToString());
        await _servers.RestartAsync(only);

        Assert.Equal((200, Good), await only.CallAsync("GET", "/v1/kv/key?raw"));
        Assert.False(File.Exists(only.RaftFile("quarantine")));
    }

    /// <summary>Changes one value in the state, as damaged memory would.</summary>
    private static async Task CorruptAsync(ServerAgent server)
    {
        Assert.Equal((200, Good), await server.CallAsync("GET", "/v1/kv/key?raw&consistent"));
        Encoding.UTF8.GetBytes(Wrong).CopyTo(server.Server.Store.Current.KvGet("key").Entry!.Value, 0);
    }

    private static async Task<string> ResolveAsync(ServerAgent server, string name) =>
        DnsText.Full(await DnsClient.AskUdpAsync(server.DnsEndPoint, DnsClient.Query(name, RRType.A), timeoutMs: 60_000));

    private static async Task<double> GaugeAsync(ServerAgent server, string name)
    {
        using var metrics = System.Text.Json.JsonDocument.Parse((await server.CallAsync("GET", "/v1/agent/metrics")).Text);
        return metrics.RootElement.GetProperty("Gauges").EnumerateArray()
            .Where(gauge => gauge.GetProperty("Name").GetString()!.EndsWith(name, StringComparison.Ordinal))
            .Sum(static gauge => gauge.GetProperty("Value").GetDouble());
    }

    private static async Task<string> SnapshotTextAsync(ServerAgent server, string query)
    {
        (int status, byte[] archive) = await server.SendAsync("GET", "/v1/snapshot" + query);
        Assert.Equal(200, status);
        using var reader = new StreamReader(new GZipStream(new MemoryStream(archive), CompressionMode.Decompress), Encoding.Latin1);
        return await reader.ReadToEndAsync(Token);
    }

    private Task AwaitFindingAsync(ServerAgent asked, ServerAgent odd) => clock.UntilAsync(
        $"the overview reports {odd.Name}",
        async () => (await asked.CallAsync("GET", "/v1/operator/cluster")).Text
            .Contains($"\"Kind\":\"replica-differs\",\"Subject\":\"{odd.Name}\"", StringComparison.Ordinal));

    private async Task<ServerAgent> FormAsync(int servers, string settings = "", string token = "")
    {
        ServerAgent leader = await _servers.FormAsync(servers, settings);
        leader.Token = token;
        Assert.Equal((200, "true"), await leader.CallAsync("PUT", "/v1/kv/key", Good));
        await clock.UntilAsync(
            () => _servers.All.All(static server => server.Server.Raft.History.Id is not null), "the first barriers have passed");
        return leader;
    }

    private ServerAgent FollowerOf(ServerAgent leader) => _servers.All.First(server => server != leader);

    /// <summary>Another duty of the leader may append a barrier, which leaves servers out of a comparison.</summary>
    private async Task CompareAsync()
    {
        ReplicaMonitor monitor = (await _servers.LeaderAsync()).Server.Replicas.Monitor;
        await clock.UntilAsync(
            "all servers took part in a comparison",
            async () => await monitor.CompareAsync(Token)
                && _servers.All.Select(static server => server.Server.Replicas.Hasher.Latest?.Barrier).Distinct().ToArray() is [not null]);
    }

    /// <summary>No comparison can quarantine a sole server. A damaged file counts as any other does.</summary>
    private async Task RestartInQuarantineAsync(ServerAgent server)
    {
        await server.StopAsync();
        await File.WriteAllTextAsync(server.RaftFile("quarantine"), "damaged", Token);
        await _servers.RestartAsync(server);
    }
}
