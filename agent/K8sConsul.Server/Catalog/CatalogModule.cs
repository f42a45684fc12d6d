using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.ExternalChecks;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Modules;

namespace K8sConsul.Server.Catalog;

/// <summary>The catalog of nodes, services and checks, and the health queries on it.</summary>
internal sealed class CatalogModule : IServerModule<CatalogModule>
{
    private readonly CatalogEndpoints _catalog;
    private readonly HealthEndpoints _health;

    public CatalogModule(ServerContext server, IDatacenters datacenters, ServerGossip gossip, ExternalCheckModule externalChecks)
    {
        var responses = new ResponseCache(server.Reader, server.Options.Memory, server.Time);
        server.Options.Memory.Pressure.AddCache(() => responses.Bytes, responses.Clear);
        Writer = new CatalogWriter(server.Store, server.Log, new NodeIdGuard(server.Store, gossip, server.Time));
        _catalog = new CatalogEndpoints(server.Reader, responses, Writer, datacenters, server.Options.Datacenter, server.Metrics)
        {
            KeepResults = externalChecks.KeepResults,
        };
        _health = new HealthEndpoints(server.Reader, responses, server.Metrics);
    }

    public CatalogWriter Writer { get; }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<CatalogModule> bind)
    {
        Permission write = Permission.CheckedByHandler(AclAccess.Write, AclResource.Node, AclResource.Service);
        Permission see = Permission.Filtered(AclResource.Node, AclResource.Service);
        return
        [
            // The first two name the datacenter in their body, and the third is about all datacenters.
            new(
                "/v1/catalog/register",
                bind.Put(ApiScope.Leader, write, static m => m._catalog.RegisterAsync).WithExamples(CatalogExamples.Register))
            {
                IgnoresDatacenter = true,
                MayWaitForGossip = true,
            },
            new(
                "/v1/catalog/deregister",
                bind.Put(ApiScope.Leader, write, static m => m._catalog.DeregisterAsync).WithExamples(CatalogExamples.Deregister))
            {
                IgnoresDatacenter = true,
            },
            new("/v1/catalog/datacenters", bind.Get(ApiScope.Server, Permission.Open, static m => m._catalog.DatacentersAsync))
            {
                IgnoresDatacenter = true,
            },

            new("/v1/catalog/nodes", bind.Get(ApiScope.Read, Permission.Filtered(AclResource.Node), static m => m._catalog.NodesAsync)),
            new(
                "/v1/catalog/services",
                bind.Get(ApiScope.Read, Permission.Filtered(AclResource.Service), static m => m._catalog.ServicesAsync)),
            new("/v1/catalog/service/", bind.Get(ApiScope.Read, see, static m => m._catalog.ServiceAsync)),
            new("/v1/catalog/connect/", bind.Get(ApiScope.Read, see, static m => m._catalog.ConnectAsync)),
            new("/v1/catalog/node/", bind.Get(ApiScope.Read, see, static m => m._catalog.NodeAsync)),
            new("/v1/catalog/node-services/", bind.Get(ApiScope.Read, see, static m => m._catalog.NodeServicesAsync)),
            new(CatalogEndpoints.AddressOwnerPath, bind.Get(ApiScope.Read, see, static m => m._catalog.AddressOwnerAsync))
            {
                IsInternal = true,
            },

            new("/v1/health/node/", bind.Get(ApiScope.Read, see, static m => m._health.NodeAsync)),
            new("/v1/health/checks/", bind.Get(ApiScope.Read, see, static m => m._health.ChecksAsync)),
            new("/v1/health/state/", bind.Get(ApiScope.Read, see, static m => m._health.StateAsync)),
            new("/v1/health/service/", bind.Get(ApiScope.Read, see, static m => m._health.ServiceAsync)),
            new("/v1/health/connect/", bind.Get(ApiScope.Read, see, static m => m._health.ConnectAsync)),
            new("/v1/health/ingress/", bind.Get(ApiScope.Read, see, static m => m._health.IngressAsync)),
            new(MeshCatalogPaths.MeshGateways, bind.Get(ApiScope.Read, see, static m => m._health.MeshGatewaysAsync)) { IsInternal = true },
        ];
    }
}
