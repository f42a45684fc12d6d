using K8sConsul.Acl;
using K8sConsul.Server.Api;
using K8sConsul.Server.Peering;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>The routes and leader duties of config entries.</summary>
internal sealed class ConfigEntryModule(ServerContext server, PeerGrants grants)
{
    private readonly ExportEndpoints _exports = new(server.Reader, server.Log, grants, server.Options.Datacenter);

    public IEnumerable<Func<CancellationToken, Task>> LeaderDuties() => server.Options.Exports is { } exports
        ? [new ExportsReconciler(exports, server.Store, server.Log, server.Time, server.Loggers.CreateLogger<ExportsReconciler>()).RunAsync]
        : [];

    public static IEnumerable<ApiRoute> Routes(RouteBinder<ConfigEntryModule> bind)
    {
        Permission read = Permission.To(AclAccess.Read, AclResource.Mesh);
        Permission write = Permission.To(AclAccess.Write, AclResource.Mesh);
        return
        [
            new("/v1/config", bind.Put(ApiScope.Leader, write, static m => m._exports.WriteAsync))
            {
                BodyBytesMax = ExportEndpoints.BytesMax,
            },
            new(
                "/v1/config/",
                bind.Get(ApiScope.Read, read, static m => m._exports.ReadAsync),
                bind.Delete(ApiScope.Leader, write, static m => m._exports.DeleteAsync)),
            new("/v1/exported-services", bind.Get(ApiScope.Read, read, static m => m._exports.ResolveAsync)),
            new(
                "/v1/internal/ui/exported-services",
                bind.Get(ApiScope.Read, Permission.ToSee(AclResource.Service), static m => m._exports.ForPeerAsync))
            {
                NeedsPeering = true,
            },
        ];
    }
}
