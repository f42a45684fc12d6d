using K8sConsul.Server.Api;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>The routes that the service mesh adds to the catalog.</summary>
internal sealed class MeshCatalogModule(ServerContext server)
{
    public ServerContext Server => server;

    public static IEnumerable<ApiRoute> Routes(RouteBinder<MeshCatalogModule> bind) => [];
}
