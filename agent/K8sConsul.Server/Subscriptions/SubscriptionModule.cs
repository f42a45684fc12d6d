using K8sConsul.Api;
using K8sConsul.Server.Modules;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Subscriptions;

/// <summary>The subscriptions that feed the views of client agents. They use a gRPC service of their own, and no routes.</summary>
internal sealed class SubscriptionModule : IServerModule<SubscriptionModule>
{
    public SubscriptionModule(ServerContext server, ClusterParts cluster)
    {
        var hub = new SubscriptionHub(server.Store, cluster.Authorizers, () => cluster.Raft.Freshness, server.Time)
        {
            Mesh = server.Options.Mesh,
            Logger = server.Loggers.CreateLogger<SubscriptionHub>(),
        };
        Service = server.Options.EnableStreaming ? new SubscriptionService(hub, cluster.Api.TryBecomeFreshAsync, server.Time) : null;
    }

    /// <summary>Null where <c>rpc.enable_streaming</c> is off.</summary>
    public SubscriptionService? Service { get; }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<SubscriptionModule> bind) => [];
}
