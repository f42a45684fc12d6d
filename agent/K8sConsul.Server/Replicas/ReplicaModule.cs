using K8sConsul.Api;
using K8sConsul.Loops;
using K8sConsul.Raft;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Rpc;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Replicas;

/// <summary>
/// The comparison of the servers' states, and the quarantine of a server that differs. Its results are part of the overview, so it has no
/// routes.
/// </summary>
internal sealed class ReplicaModule : IServerModule<ReplicaModule>
{
    private readonly QuarantineHandOver _handOver;

    public ReplicaModule(ServerContext server, ClusterParts cluster)
    {
        ServerId self = server.Options.Raft.Self;
        ILoggerFactory loggers = server.Loggers;
        var addresses = new PeerAddresses(cluster.Directory, cluster.Gossip);
        Hasher = new ReplicaHasher(cluster.Raft, self, server.Options.Memory.Data, server.Time, server.Metrics.Registry);
        Keeper = new QuarantineKeeper(cluster.Raft, cluster.Storage, Hasher, loggers.CreateLogger<QuarantineKeeper>());
        var calls = new QuarantineCalls(cluster.Raft, self, Keeper, cluster.Pool, AddressOf, loggers.CreateLogger<QuarantineCalls>());
        _handOver = new QuarantineHandOver(cluster.Raft, calls, server.Time, loggers.CreateLogger<QuarantineHandOver>());
        Monitor = new ReplicaMonitor(
            cluster.Raft,
            new HashCollector(cluster.Raft, self, Hasher, cluster.Pool, AddressOf, server.Time, loggers.CreateLogger<HashCollector>()),
            calls,
            id => cluster.Directory.FindById(id.Value!)?.Name ?? id.ToString(),
            server.Time,
            loggers.CreateLogger<ReplicaMonitor>(),
            server.Metrics.Registry);

        string? AddressOf(ServerId id) => addresses.Of(id, cluster.Raft.View.Configuration);
    }

    public ReplicaHasher Hasher { get; }

    public QuarantineKeeper Keeper { get; }

    public ReplicaMonitor Monitor { get; }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<ReplicaModule> bind) => [];

    public IEnumerable<Loop> ServerLoops() => [new("quarantine keeper", Keeper.RunAsync)];

    /// <summary>A comparison can end the quarantine of a leader that has no successor. A restore does not postpone the next one.</summary>
    public IEnumerable<LeaderDuty> LeaderDuties() =>
    [
        new("replica comparison", Monitor.RunAsync) { RunsInQuarantine = true, OutlivesRestore = true, RunsWhileRelaying = true },
        new("quarantine handover", _handOver.RunAsync) { RunsInQuarantine = true, RunsWhileRelaying = true },
    ];
}
