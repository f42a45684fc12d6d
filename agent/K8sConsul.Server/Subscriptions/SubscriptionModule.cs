using K8sConsul.Api;
using K8sConsul.Server.Modules;

namespace K8sConsul.Server.Subscriptions;

/// <summary>The subscriptions that feed the views of client agents. They use a gRPC service of their own, and no routes.</summary>
internal sealed class SubscriptionModule : IServerModule<SubscriptionModule>
{
    /// <param name="topics">The topics of other features, which are published beside those of the catalog.</param>
    public SubscriptionModule(ServerContext server, ClusterParts cluster, params Topic[] topics)
    {
        Topic[] all = [.. Topics.All, new DnsReserveTopic(), .. topics];
        var hub = new SubscriptionHub(server.Store, all, cluster.Authorizers, () => cluster.Raft.Freshness, server.Time)
        {
            Memory = server.Options.Memory.Subscriptions,
        };
        Service = server.Options.EnableStreaming
            ? new SubscriptionService(hub, cluster.Gate.TryBecomeFreshAsync, server.Time) { Location = cluster.Location }
            : null;
    }

    /// <summary>Null where <c>rpc.enable_streaming</c> is off.</summary>
    public SubscriptionService? Service { get; }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<SubscriptionModule> bind) => [];
}
