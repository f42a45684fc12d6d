using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Raft;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Clocks;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Identity;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Telemetry;
using K8sConsul.Server.Writes;
using K8sConsul.State;
using K8sConsul.Storage;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Modules;

/// <summary>
/// The parts of a server that involve other servers: Raft, gossip, RPC connections and the dispatcher. A module that needs none of them
/// takes only a <see cref="ServerContext"/>, and can be tested without a network.
/// </summary>
internal sealed class ClusterParts : IAsyncDisposable
{
    private readonly RaftTransport _transport;
    private readonly DatacenterCalls _datacenters;

    /// <param name="creator">The format version of the release that created the storage.</param>
    public ClusterParts(
        ConsulServerOptions options,
        RaftStorage storage,
        FormatVersion creator,
        ServerGossip gossip,
        TimeProvider time,
        ILoggerFactory loggers,
        ServerMetrics metrics)
    {
        // Request threads share this generator, so it must be the thread-safe one.
        Random random = Random.Shared;
        var store = new StateStore();
        Location = new DataLocation(store, hasSource: options.Migration is not null);
        AllServers = new GossipServerDirectory(gossip.Lan, options.Datacenter);

        // From here on, the servers of other clusters are not in the pool, so nothing adds, promotes, calls or removes them.
        Strangers = new Strangers(gossip.Lan, () => Raft!.History.Id, options.Datacenter) { Wan = gossip.Wan };
        gossip = gossip with { Lan = Strangers.MembersWithout };
        Gossip = gossip;
        Directory = new GossipServerDirectory(gossip.Lan, options.Datacenter);
        WideArea = new WideArea(gossip.Wan, options.NodeName, options.Datacenter) { OwnCluster = () => Raft!.History.Id };
        options.Jobs.Probe(JobKinds.DatacenterDown, WideArea.FindFailedDatacenters);
        if (options.Acl.HasPrimaryElsewhere)
        {
            options.Jobs.Probe(JobKinds.UnknownPrimary, () => WideArea.FindUnknownPrimary(options.Acl.PrimaryDatacenter));
        }

        Pool = new RpcPool(time, options.RpcTls, options.Datacenter);
        Authorizers = new TokenAuthorizers(options.Acl, store, options.Datacenter, time) { Location = Location };

        var addresses = new PeerAddresses(Directory, gossip);
        _transport = new RaftTransport(options.Raft.Self, Pool, addresses.Of, time, loggers.CreateLogger<RaftTransport>())
        {
            History = () => Raft!.History.Describe(),
        };
        RaftHostOptions raftOptions = options.Raft with { RoomForEntries = options.Memory.Data.RoomForEntry };
        Raft = new RaftHost(raftOptions, storage, store, _transport, time, loggers.CreateLogger<RaftHost>(), metrics)
        {
            Saves = options.Jobs.Job(JobKinds.RaftLog),
            Memory = options.Memory,
        };

        Storage = storage;
        Formats = new KnownFormats(Raft, storage, creator, loggers.CreateLogger<KnownFormats>());
        FormatExchange = new FormatExchange(Raft, Formats, AllServers, gossip, new StatsQueries(Pool), time);

        _datacenters = new DatacenterCalls(
            WideArea.ServersOf,
            options.RpcTls,
            (ulong)random.NextInt64(),
            options.Memory,
            time,
            metrics.Rpc,
            loggers.CreateLogger<DatacenterCalls>())
        {
            Jobs = options.Jobs,
        };
        var source = new ApiSource(options.NodeName, options.Datacenter, string.Empty);
        DatacenterWatch = new DatacenterWatch(
            WideArea,
            gossip,
            (server, cancellationToken) => _datacenters.HasLeaderAsync(server, source, cancellationToken),
            time,
            loggers.CreateLogger<DatacenterWatch>());
        var forwarder = new WatchedForwarder(new ApiForwarder(Pool, options.Memory, time), source);
        FormerLeaders = new FormerLeaderWatch(Raft, forwarder, RpcAddressOf, loggers.CreateLogger<FormerLeaderWatch>());
        var apiOptions = new ServerApiOptions(options.Datacenter, options.RpcHoldTimeout, RpcAddressOf)
        {
            HasPeering = options.HasPeering,
            Throttle = options.Throttle,
            Time = time,
        };
        Gate = new ConsistencyGate(Raft, Authorizers, apiOptions, time, random.NextDouble, metrics.Rpc)
        {
            Reads = options.Jobs.Job(JobKinds.Read),
        };
        Runner = new OperationRunner(Raft, Gate, forwarder, Authorizers, apiOptions, metrics.Rpc) { Location = Location };
        Dispatcher = new RouteDispatcher(Raft, Runner, _datacenters, Authorizers, apiOptions, metrics.Rpc)
        {
            Commits = options.Jobs.Job(JobKinds.Commit),
        };

        options.Memory.Data.ReservedBytes = () => store.Current.ReservedBytes;
        options.Memory.Data.BytesAtOtherServers =
            () => RegistrationReserve.BytesOf(Directory.Servers, Raft.View.Configuration, options.Raft.Self);
        Locks = new LockGate(store, Gate.BecomeFreshAsync, time);
        Raft.OnLockDelay = Locks.AddDelay;
        var clocks = new ClockFetcher(Raft, options.Raft.Self, Pool, RpcAddressOf);
        var readers = new EntryReaders(Raft, options.Raft.Self, Pool, RpcAddressOf)
        {
            Known = Formats,
            VersionMax = options.FormatVersionMax,
        };
        var formats = new FormatGate(store, readers.FindObstacleAsync);
        var rehearsals = new RehearsalGate(store, options.Memory.Data, FindRelease23, BarrierAsync, time);
        var writes = new WritePath(formats, Locks, rehearsals, new GrowthGate(store, options.Memory.Data), Raft.ApplyAsync);
        Context = new ServerContext(
            options,
            store,
            new StateReader(store, options.ReadLimits, time, longest => longest * random.NextDouble(), () => Raft.Freshness, metrics.Rpc),
            writes.LogFor(WriteOrigin.Request),
            writes.LogFor(WriteOrigin.Leader),
            formats,
            (request, cancellationToken) => _datacenters.AskAsync(options.Acl.PrimaryDatacenter, request, cancellationToken),
            time,
            new ClockGuard(clocks.FetchAsync, time, loggers.CreateLogger<ClockGuard>()),
            loggers,
            metrics);

        string? RpcAddressOf(ServerId id, ConsensusView view) => addresses.Of(id, view.Configuration);
    }

    /// <summary>The state and the log, backed by these parts.</summary>
    public ServerContext Context { get; }

    /// <summary>Modules propose their commands through the logs of <see cref="Context"/>, which lead to the <see cref="WritePath"/>.</summary>
    public RaftHost Raft { get; }

    /// <summary>For the files beside the log. The log and the snapshots belong to <see cref="Raft"/>.</summary>
    public RaftStorage Storage { get; }

    public DataLocation Location { get; }

    public KnownFormats Formats { get; }

    public FormatExchange FormatExchange { get; }

    public ConsistencyGate Gate { get; }

    public OperationRunner Runner { get; }

    public LockGate Locks { get; }

    public FormerLeaderWatch FormerLeaders { get; }

    public RouteDispatcher Dispatcher { get; }

    public TokenAuthorizers Authorizers { get; }

    public ServerGossip Gossip { get; }

    public GossipServerDirectory Directory { get; }

    /// <summary>Unlike <see cref="Directory"/>, with the servers of other clusters.</summary>
    public GossipServerDirectory AllServers { get; }

    public Strangers Strangers { get; }

    public WideArea WideArea { get; }

    public DatacenterWatch DatacenterWatch { get; }

    /// <summary>Connections to the servers of this datacenter.</summary>
    public RpcPool Pool { get; }

    /// <inheritdoc cref="ServerReleases.FindRelease23"/>
    public string? FindRelease23() => ServerReleases.FindRelease23(Raft.View.Configuration, Raft.History.Self, Directory.Members);

    /// <summary>Whether the version can be used now, and no present or former server has run a release that lacks it.</summary>
    public async ValueTask<bool> HasOnlyRunAsync(FormatVersion version, CancellationToken cancellationToken)
    {
        // Asking the servers also adds their ledgers to this one.
        return !Formats.Ledger.HasOlderThan(version)
            && await Context.Formats.AllServersReadAsync(version, cancellationToken).ConfigureAwait(false)
            && !Formats.Ledger.HasOlderThan(version);
    }

    private async ValueTask<ulong> BarrierAsync()
    {
        await Raft.BarrierAsync().ConfigureAwait(false);
        return Raft.AppliedIndex;
    }

    /// <summary>Closes the connections. <see cref="Raft"/> must have been stopped before.</summary>
    public async ValueTask DisposeAsync()
    {
        await _transport.DisposeAsync().ConfigureAwait(false);
        Pool.Dispose();
        _datacenters.Dispose();
    }
}
