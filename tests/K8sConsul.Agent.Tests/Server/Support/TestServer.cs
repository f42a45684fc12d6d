using System.Collections.Concurrent;
using System.Net;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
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
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Support;

/// <summary>A server's Raft, API and RPC port over real loopback connections, without gossip.</summary>
internal sealed class TestServer : IClusterApi, IAsyncDisposable
{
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
        Forwarder = new ApiForwarder(Pool, Memory, TimeProvider.System);
        _transport = new RaftTransport(Id, Pool, (peer, _) => addresses.GetValueOrDefault(peer.Value!), TimeProvider.System, NullLogger<RaftTransport>.Instance);
        var options = new RaftHostOptions
        {
            Self = Id,
            Tick = TimeSpan.FromMilliseconds(20),
            Raft = new RaftOptions
            {
                HeartbeatTimeoutTicks = 40,
                ElectionTimeoutTicks = 40,
                LeaderLeaseTicks = 40,
                HeartbeatIntervalTicks = 3,
                ReadMode = ReadMode.Lease,
                Seed = (ulong)Random.Shared.NextInt64() | 1,
            },
        };
        Raft = new RaftHost(options, storage, Store, _transport, TimeProvider.System, NullLogger<RaftHost>.Instance, TestMetrics.New());
        Roles = new RoleHistory(static server => server.ToString(), options.Tick, TimeProvider.System);
        Raft.OnStateChange = Roles.Add;
        _datacenters = new DatacenterCalls(
            name => OtherDatacenters.GetValueOrDefault(name), tls: null, seed: 1, Memory, TimeProvider.System, TestMetrics.New().Rpc, NullLogger<DatacenterCalls>.Instance);
        var authorizers = new TokenAuthorizers(acl, Store, datacenter, TimeProvider.System);
        var apiOptions = new ServerApiOptions(datacenter, hold, (peer, _) => AddressOf(peer)) { Time = TimeProvider.System };
        Watched = new WatchedForwarder(Forwarder, new ApiSource(id, datacenter, string.Empty));
        Gate = new ConsistencyGate(Raft, authorizers, apiOptions, TimeProvider.System, static () => 0.5, TestMetrics.New().Rpc);
        Runner = new OperationRunner(Raft, Gate, Watched, authorizers, apiOptions, TestMetrics.New().Rpc);
        _dispatcher = new RouteDispatcher(Raft, Runner, _datacenters, authorizers, apiOptions, TestMetrics.New().Rpc);
        var reader = new StateReader(
            Store, new ReadLimits(TimeSpan.FromSeconds(300), TimeSpan.FromSeconds(600)), TimeProvider.System, static longest => longest, () => Raft.Freshness, TestMetrics.New().Rpc);
        var stamps = new KvStamps(Store, TimeProvider.System);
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
            new ApiRoute("/v1/echo", new ApiOperation("PUT", ApiScope.Leader, Permission.Open, (request, _) => Echo(request))) { StreamsBody = true },
        ]));
    }

    public ServerId Id { get; }

    public StateStore Store { get; } = new();

    public RaftHost Raft { get; }

    public RoleHistory Roles { get; }

    public ServerApi Api { get; private set; }

    public ConsistencyGate Gate { get; }

    public OperationRunner Runner { get; }

    public RpcPool Pool { get; } = new(TimeProvider.System);

    /// <summary>The budget of a server with a heap of 192 MiB and no data.</summary>
    public MemoryBudget Memory { get; } = new(new FakeHeap(192 * 1024 * 1024), TimeProvider.System);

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
        string id, ConcurrentDictionary<string, string>? addresses = null, TimeSpan? hold = null, string datacenter = "dc1", AclOptions? acl = null,
        TestDisks? disks = null, Func<TestServer, ReplicaHasher?>? hasherOf = null)
    {
        RaftStorage storage = disks is null ? RaftStorage.InMemory() : await disks.OpenAsync(id);
        var server = new TestServer(id, addresses ?? new(), hold ?? TimeSpan.FromSeconds(30), datacenter, acl ?? new AclOptions(), storage);
        server._host = await RpcHost.StartAsync(
            new RpcHostOptions { EndPoint = new IPEndPoint(IPAddress.Loopback, 0), Time = TimeProvider.System, Memory = server.Memory },
            new RpcEndpoints(
                server.Raft, server.Admission(), new ServerReporter(server.Raft, server.Roles, static () => null), server,
                server.Memory, NullLogger<RpcEndpoints>.Instance, TestMetrics.New().Rpc)
            {
                Time = TimeProvider.System,
                Hasher = hasherOf?.Invoke(server),
                AddFoundingReport = reply => server.AddFoundingReport?.Invoke(reply),
            },
            NullLoggerFactory.Instance,
            TestContext.Current.CancellationToken);
        server._addresses[id] = server.Address;
        server.Raft.Start();
        return server;
    }

    /// <summary>A datacenter of one server.</summary>
    public static async Task<TestServer> AloneAsync(string datacenter, AclOptions? acl = null)
    {
        TestServer server = await StartAsync("s-" + datacenter, datacenter: datacenter, acl: acl);
        Assert.True(await server.Raft.BootstrapAsync(new RaftConfiguration([new RaftServer(server.Id, server.Address)])));
        await LeaderAsync([server]);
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

        await LeaderAsync(cluster);
        return cluster;
    }

    public static async Task<TestServer> LeaderAsync(List<TestServer> cluster)
    {
        TestServer? leader = null;
        await Eventually.TrueAsync(
            () => (leader = cluster.Find(s => s.Raft.HoldsLease(out _) && cluster.TrueForAll(t => t.Raft.View.Leader == s.Id))) is not null, "all follow one leader");
        return leader!;
    }

    /// <summary>Replaces all routes, also at the RPC port.</summary>
    public void Serve(ApiRouter router) => Api = new ServerApi(_dispatcher, router);

    ValueTask<ApiResponse> IClusterApi.InvokeAsync(ApiRequest request, CancellationToken cancellationToken) =>
        Api.InvokeAsync(request, cancellationToken);

    public async Task<(int Status, string Text)> CallAsync(string method, string path, string query = "", string body = "")
    {
        using ApiResponse answer = await Api.InvokeAsync(Request(method, path, query, body), TestContext.Current.CancellationToken).InTimeAsync();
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

    private RaftAdmission Admission() => new(
        Raft,
        new GossipServerDirectory(static () => MemberList.Empty, "dc1"),
        new PeerQueries(Pool).AskAsync,
        TimeProvider.System,
        NullLogger<RaftAdmission>.Instance);

    private string? AddressOf(ServerId peer) => Believes is { } believes ? believes(peer) : _addresses.GetValueOrDefault(peer.Value!);

    private ValueTask<ApiResponse> Echo(ApiRequest request) => new(OnEcho(request));
}
