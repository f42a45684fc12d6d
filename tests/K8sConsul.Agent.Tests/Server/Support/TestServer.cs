using System.Collections.Concurrent;
using System.Net;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Clustering.Serving;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Identity;
using K8sConsul.Server.Kv;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Replicas;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.State;
using K8sConsul.Storage;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Support;

/// <summary>A server's Raft, API and RPC port over real loopback connections, without gossip.</summary>
/// <remarks>
/// Its time passes only in <see cref="TickAsync"/> and <see cref="ElapseAsync"/>, so a pause of the process ends no lease and no request.
/// Each server has its own clocks, and Raft's is separate. A test can therefore choose who campaigns, and can let a request wait for
/// seconds without an election. Connections have no timeouts.
/// </remarks>
internal sealed class TestServer : IClusterApi, IAsyncDisposable
{
    public const int LeaseTicks = 40;

    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);

    private readonly ManualTime _raftTime = new();
    private readonly RaftTransport _transport;
    private readonly DatacenterCalls _datacenters;
    private readonly RouteDispatcher _dispatcher;
    private readonly ConcurrentDictionary<string, string> _addresses;
    private RpcHost? _host;

    private TestServer(
        string id, ConcurrentDictionary<string, string> addresses, TimeSpan hold, string datacenter, AclOptions acl, RaftStorage storage)
    {
        Id = new ServerId(id);
        _addresses = addresses;
        Memory = new MemoryBudget(new FakeHeap(192 * 1024 * 1024), Time);
        Forwarder = new ApiForwarder(Pool, Memory, Time);
        _transport = new RaftTransport(
            Id, Pool, (peer, _) => addresses.GetValueOrDefault(peer.Value!), _raftTime, NullLogger<RaftTransport>.Instance);
        var options = new RaftHostOptions
        {
            Self = Id,
            Tick = Tick,
            Raft = new RaftOptions
            {
                HeartbeatTimeoutTicks = LeaseTicks,
                ElectionTimeoutTicks = LeaseTicks,
                LeaderLeaseTicks = LeaseTicks,
                HeartbeatIntervalTicks = 3,
                ReadMode = ReadMode.Lease,
                Seed = 1,
            },
        };
        Raft = new RaftHost(
            options, storage, Store, new OrderedCommits(_transport), _raftTime, NullLogger<RaftHost>.Instance, TestMetrics.New());
        Roles = new RoleHistory(static server => server.ToString(), options.Tick, _raftTime);
        Raft.OnStateChange = Roles.Add;
        _datacenters = new DatacenterCalls(
            name => OtherDatacenters.GetValueOrDefault(name), tls: null, seed: 1, Memory, Time, TestMetrics.New().Rpc,
            NullLogger<DatacenterCalls>.Instance);
        var authorizers = new TokenAuthorizers(acl, Store, datacenter, Time);
        var apiOptions = new ServerApiOptions(datacenter, hold, (peer, _) => AddressOf(peer)) { Time = Time };
        Watched = new WatchedForwarder(Forwarder, new ApiSource(id, datacenter, string.Empty));
        Gate = new ConsistencyGate(Raft, authorizers, apiOptions, Time, static () => 0.5, TestMetrics.New().Rpc);
        Runner = new OperationRunner(Raft, Gate, Watched, authorizers, apiOptions, TestMetrics.New().Rpc);
        _dispatcher = new RouteDispatcher(Raft, Runner, _datacenters, authorizers, apiOptions, TestMetrics.New().Rpc);
        var reader = new StateReader(
            Store, new ReadLimits(TimeSpan.FromSeconds(300), TimeSpan.FromSeconds(600)), Time, static longest => longest,
            () => Raft.Freshness, TestMetrics.New().Rpc);
        var stamps = new KvStamps(Store, Time);
        var firstUse = new KvFirstUse(Store, Raft, static _ => ValueTask.FromResult(true), NullLogger<KvFirstUse>.Instance);
        var kv = new KvEndpoints(reader, Raft, stamps, firstUse, requiresListPermission: false);
        Api = new ServerApi(_dispatcher, new ApiRouter(
        [
            new ApiRoute(
                "/v1/kv/",
                new ApiOperation("GET", ApiScope.Read, Permission.Open, kv.GetAsync),
                new ApiOperation("PUT", ApiScope.Leader, Permission.Open, kv.PutAsync),
                new ApiOperation("DELETE", ApiScope.Leader, Permission.Open, kv.DeleteAsync))
            {
                HasMetaOnFailure = false,
            },
            new ApiRoute("/v1/leader", new ApiOperation("GET", ApiScope.Leader, Permission.Open, (request, _) => Echo(request))),
            new ApiRoute("/v1/echo", new ApiOperation("PUT", ApiScope.Leader, Permission.Open, (request, _) => Echo(request)))
            {
                StreamsBody = true,
            },
        ]));
    }

    public ServerId Id { get; }

    /// <summary>The clock of everything but Raft.</summary>
    public ManualTime Time { get; } = new();

    public StateStore Store { get; } = new();

    public RaftHost Raft { get; }

    public RoleHistory Roles { get; }

    public ServerApi Api { get; private set; }

    public ConsistencyGate Gate { get; }

    public OperationRunner Runner { get; }

    public RpcPool Pool { get; } = new(StoppedClock.Instance);

    /// <summary>The budget of a server with a heap of 192 MiB and no data.</summary>
    public MemoryBudget Memory { get; }

    public ApiForwarder Forwarder { get; }

    public WatchedForwarder Watched { get; }

    public string Address => _host!.EndPoint.ToString();

    /// <summary>Where this server believes another to be; the truth by default.</summary>
    public Func<ServerId, string?>? Believes { get; set; }

    /// <summary>The servers of the other datacenters that this server knows.</summary>
    public Dictionary<string, IReadOnlyList<string>> OtherDatacenters { get; } = new(StringComparer.Ordinal);

    /// <summary>Without one, the server responds as those of releases before 2.3 do.</summary>
    public Action<PeersReply>? AddFoundingReport { get; set; }

    /// <summary>What the streamed route does.</summary>
    public Func<ApiRequest, ApiResponse> OnEcho { get; set; } = static _ => ApiResponse.Text(500, "not set");

    public static async Task<TestServer> StartAsync(
        string id, ConcurrentDictionary<string, string>? addresses = null, TimeSpan? hold = null, string datacenter = "dc1",
        AclOptions? acl = null, TestDisks? disks = null, Func<TestServer, ReplicaHasher?>? hasherOf = null)
    {
        RaftStorage storage = disks is null ? RaftStorage.InMemory() : await disks.OpenAsync(id);
        var server = new TestServer(id, addresses ?? new(), hold ?? TimeSpan.FromSeconds(30), datacenter, acl ?? new AclOptions(), storage);
        server._host = await RpcHost.StartAsync(
            new RpcHostOptions { EndPoint = new IPEndPoint(IPAddress.Loopback, 0), Time = StoppedClock.Instance, Memory = server.Memory },
            new RpcEndpoints(
                server.Raft, server.Admission(), new ServerReporter(server.Raft, server.Roles, static () => null), server,
                server.Memory, NullLogger<RpcEndpoints>.Instance, TestMetrics.New().Rpc)
            {
                Time = server.Time,
                Hasher = hasherOf?.Invoke(server),
                AddFoundingReport = reply => server.AddFoundingReport?.Invoke(reply),
            },
            NullLoggerFactory.Instance,
            TestContext.Current.CancellationToken);
        server._addresses[id] = server.Address;
        server.Raft.Start();
        await server.Raft.FinishRoundAsync().InTimeAsync();
        return server;
    }

    /// <summary>A datacenter of one server.</summary>
    public static async Task<TestServer> AloneAsync(string datacenter, AclOptions? acl = null)
    {
        TestServer server = await StartAsync("s-" + datacenter, datacenter: datacenter, acl: acl);
        Assert.True(await server.Raft.BootstrapAsync(new RaftConfiguration([new RaftServer(server.Id, server.Address)])));
        await ElectAsync([server]);
        return server;
    }

    public static async Task<List<TestServer>> ClusterAsync(
        int servers = 3, TestDisks? disks = null, AclOptions? acl = null, Func<TestServer, ReplicaHasher?>? hasherOf = null)
    {
        var addresses = new ConcurrentDictionary<string, string>();
        var cluster = new List<TestServer>();
        for (int i = 1; i <= servers; i++)
        {
            cluster.Add(await StartAsync($"s{i}", addresses, acl: acl, disks: disks, hasherOf: hasherOf));
        }

        var configuration = new RaftConfiguration(cluster.Select(s => new RaftServer(s.Id, s.Address)));
        foreach (TestServer server in cluster)
        {
            Assert.True(await server.Raft.BootstrapAsync(configuration));
        }

        await ElectAsync(cluster);
        return cluster;
    }

    /// <summary>Makes the first server the first leader, once all have a configuration. Afterwards no view changes by itself.</summary>
    public static async Task ElectAsync(List<TestServer> cluster)
    {
        await Eventually.TrueAsync(() => cluster.TrueForAll(static s => !s.Raft.Configuration.IsEmpty), "all have a configuration");
        TestServer leader = cluster[0];
        foreach (TestServer voter in cluster.Skip(1))
        {
            // A server that starts with a term gives no vote while an earlier lease may last.
            Assert.True(await voter.TicksUntilDueAsync() > LeaseTicks + 1, "the seed must give a longer election timeout");
            await voter.TickAsync(LeaseTicks + 1);
        }

        // The only voter is elected without a timeout.
        if (cluster.Count > 1)
        {
            await leader.TickAsync(await leader.TicksUntilDueAsync());
        }

        await Eventually.TrueAsync(() => leader.Raft.View.IsLeader, "the candidate has won");

        // The heartbeats of this read give the leader its lease.
        await leader.Raft.ReadBarrierAsync(ReadMode.Quorum, TestContext.Current.CancellationToken).InTimeAsync();
        foreach (TestServer server in cluster)
        {
            await Eventually.TrueAsync(
                () => server.Raft.AppliedIndex == leader.Raft.AppliedIndex && server.Raft.Freshness.Origin == StateOrigin.Log,
                $"{server.Id} has applied the log");
            await server.Raft.FinishRoundAsync().InTimeAsync();
        }

        await LeaderAsync(cluster);
    }

    /// <summary>Finds the leader. No time passes.</summary>
    public static async Task<TestServer> LeaderAsync(List<TestServer> cluster)
    {
        TestServer? leader = null;
        await Eventually.TrueAsync(
            () => (leader = cluster.Find(s => s.Raft.HoldsLease(out _) && cluster.TrueForAll(t => t.Raft.View.Leader == s.Id))) is not null,
            "all follow one leader");
        return leader!;
    }

    /// <summary>Advances this server's Raft clock tick by tick, and waits until Raft has handled each.</summary>
    public async Task TickAsync(long ticks = 1)
    {
        for (long i = 0; i < ticks; i++)
        {
            _raftTime.Advance(Tick);
            await Raft.FinishRoundAsync().InTimeAsync();
        }
    }

    /// <summary>Advances the Raft clock beyond the lease in one step, as a frozen process sees it.</summary>
    public void ExpireLease() => _raftTime.Advance(Tick * (LeaseTicks + 1));

    /// <summary>Waits until a timer of <see cref="Time"/> is armed for at most <paramref name="longest"/>, and advances to it.</summary>
    /// <returns>The time that has passed.</returns>
    public async Task<TimeSpan> ElapseAsync(TimeSpan longest)
    {
        TimeSpan? due = null;
        await Eventually.TrueAsync(() => (due = Time.NextDue) <= longest, $"a timer is armed for at most {longest}");
        Time.Advance(due!.Value);
        return due.Value;
    }

    /// <summary>Waits until a write has failed for lack of space. Raft looks for that in each round, so this causes rounds.</summary>
    public Task FallBehindAsync() => Eventually.TrueAsync("the follower is behind", async () =>
    {
        await Raft.FinishRoundAsync();
        return Raft.Fault == StateFault.Behind;
    });

    /// <summary>Replaces all routes, also at the RPC port.</summary>
    public void Serve(ApiRouter router) => Api = new ServerApi(_dispatcher, router);

    ValueTask<ApiResponse> IClusterApi.InvokeAsync(ApiRequest request, CancellationToken cancellationToken) =>
        Api.InvokeAsync(request, cancellationToken);

    public async Task<(int Status, string Text)> CallAsync(string method, string path, string query = "", string body = "")
    {
        using ApiResponse answer = await Api.InvokeAsync(Request(method, path, query, body), TestContext.Current.CancellationToken)
            .InTimeAsync();
        return (answer.Status, System.Text.Encoding.UTF8.GetString(answer.Body.Span));
    }

    public static ApiRequest Request(string method, string path, string query = "", string body = "", Stream? stream = null) => new()
    {
        Method = method,
        Path = path,
        Query = ApiQuery.Parse(query)!,
        Body = System.Text.Encoding.UTF8.GetBytes(body),
        BodyStream = stream,
        Source = new ApiSource("client", "dc1", "127.0.0.1"),
    };

    public async ValueTask DisposeAsync()
    {
        await Raft.DisposeAsync();
        await _host!.DisposeAsync();
        await _transport.DisposeAsync();
        Pool.Dispose();
        _datacenters.Dispose();
    }

    private Task<long> TicksUntilDueAsync() => Raft.CallAsync(static node => node.TicksUntilDue).InTimeAsync();

    private RaftAdmission Admission() => new(
        Raft,
        new GossipServerDirectory(static () => MemberList.Empty, "dc1"),
        new PeerQueries(Pool).AskAsync,
        Time,
        NullLogger<RaftAdmission>.Instance);

    private string? AddressOf(ServerId peer) => Believes is { } believes ? believes(peer) : _addresses.GetValueOrDefault(peer.Value!);

    private ValueTask<ApiResponse> Echo(ApiRequest request) => new(OnEcho(request));

    /// <summary>
    /// A commit notice can overtake its entries, which have another stream. The follower then ignores it and waits for a heartbeat, which
    /// does not come while the clock stands still. So an empty append takes its place, because that travels behind the entries.
    /// </summary>
    private sealed class OrderedCommits(IRaftTransport transport) : IRaftTransport
    {
        public void Configure(RaftConfiguration configuration) => transport.Configure(configuration);

        public void Send(IReadOnlyList<RaftMessage> messages) => transport.Send([.. messages.Select(Ordered)]);

        private static RaftMessage Ordered(RaftMessage message) => message is CommitNotice notice
            ? new AppendEntries(notice.From, notice.To, notice.Term, notice.Commit, notice.Commit.Index, Array.Empty<RaftEntry>())
            : message;
    }
}
