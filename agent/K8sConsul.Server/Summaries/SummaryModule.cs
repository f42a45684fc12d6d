using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Loops;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Timelines;

namespace K8sConsul.Server.Summaries;

/// <summary>The summaries of services, nodes and mesh topology that the web UI shows.</summary>
internal sealed class SummaryModule(ServerContext server, FailureTimes failures, StartingServices starting, HealthTimeline timeline)
    : IServerModule<SummaryModule>
{
    private readonly FailureTimes _failures = failures;
    private readonly StartingServices _starting = starting;
    private readonly FailingChecksEndpoint _failing = new(server.Reader, failures);
    private readonly ServiceSearchEndpoint _search = new(server.Reader);
    private readonly SummaryEndpoints _summaries = new(server.Reader, starting.Read, timeline.Flapping);
    private readonly ServiceFeedEndpoint _feed = new(server.Reader);
    private readonly NodeDumpEndpoints _nodes = new(server.Reader);
    private readonly TopologyEndpoints _topology = new(server.Reader, server.Options.Datacenter, server.Options.Mesh);

    public static IEnumerable<ApiRoute> Routes(RouteBinder<SummaryModule> bind)
    {
        Permission see = Permission.Filtered(AclResource.Node, AclResource.Service);
        Permission readOperator = Permission.To(AclAccess.Read, AclResource.Operator);
        Permission read = Permission.To(AclAccess.Read, AclResource.Service, static request => request.Argument);
        return
        [
            new("/v1/internal/ui/services", bind.Get(ApiScope.Read, see, static m => m.ServicesAsync)),
            new("/v1/internal/ui/service-search", bind.Get(ApiScope.Read, see, static m => m._search.ReadAsync)),
            new("/v1/internal/ui/failing-checks", bind.Get(ApiScope.Read, see, static m => m._failing.ReadAsync)),
            new("/v1/internal/ui/catalog-overview", bind.Get(ApiScope.Read, readOperator, static m => m._summaries.OverviewAsync)),
            new("/v1/internal/ui/nodes", bind.Get(ApiScope.Read, see, static m => m._nodes.ListAsync)),
            new("/v1/internal/ui/node/", bind.Get(ApiScope.Read, see, static m => m._nodes.ReadAsync)),
            new("/v1/internal/ui/service-topology/", bind.Get(ApiScope.Read, read, static m => m._topology.TopologyAsync)),
            new("/v1/internal/ui/gateway-services-nodes/", bind.Get(ApiScope.Read, read, static m => m._topology.GatewayServicesAsync)),
            new("/v1/internal/ui/gateway-intentions/", bind.Get(ApiScope.Read, read, static m => m._topology.GatewayIntentionsAsync)),
        ];
    }

    /// <summary>They note the times that the state lacks.</summary>
    public IEnumerable<Loop> ServerLoops() => [new("failure times", _failures.RunAsync), new("starting services", _starting.RunAsync)];

    private ValueTask<ApiResponse> ServicesAsync(ApiRequest request, CancellationToken cancellationToken) =>
        request.Query.Has(ServiceFeedEndpoint.Since)
            ? _feed.ReadAsync(request, cancellationToken)
            : _summaries.ServicesAsync(request, cancellationToken);
}
