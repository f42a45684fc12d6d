using K8sConsul.Api;
using K8sConsul.Raft;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Rpc;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Replicas;

/// <summary>The comparison of the servers' states. Its results are part of the overview, so it has no routes.</summary>
internal sealed class ReplicaModule : IServerModule<ReplicaModule>
{
    public ReplicaModule(ServerContext server, ClusterParts cluster)
    {
        ServerId self = server.Options.Raft.Self;
        var addresses = new PeerAddresses(cluster.Directory, cluster.Gossip);
        Hasher = new ReplicaHasher(cluster.Raft, self, server.Options.Memory.Data, server.Time, server.Metrics.Registry);
        var collector = new HashCollector(
            cluster.Raft,
            self,
            Hasher,
            cluster.Pool,
            id => addresses.Of(id, cluster.Raft.View.Configuration),
            server.Time,
            server.Loggers.CreateLogger<HashCollector>());
        Monitor = new ReplicaMonitor(
            cluster.Raft,
            collector,
            id => cluster.Directory.FindById(id.Value!)?.Name ?? id.ToString(),
            server.Time,
            server.Loggers.CreateLogger<ReplicaMonitor>(),
            server.Metrics.Registry);
    }

    public ReplicaHasher Hasher { get; }

    public ReplicaMonitor Monitor { get; }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<ReplicaModule> bind) => [];

    public IEnumerable<Func<CancellationToken, Task>> LeaderDuties() => [Monitor.RunAsync];
}
