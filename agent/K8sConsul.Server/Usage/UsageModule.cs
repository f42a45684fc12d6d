using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Modules;

namespace K8sConsul.Server.Usage;

/// <summary>The counts of nodes and service instances.</summary>
/// <param name="remote">Sends requests to other datacenters.</param>
internal sealed class UsageModule(ServerContext server, ClusterParts cluster, IClusterApi remote) : IServerModule<UsageModule>
{
    private readonly UsageEndpoints _usage = new(server.Reader, remote, cluster.WideArea, server.Options.Datacenter);

    public static IEnumerable<ApiRoute> Routes(RouteBinder<UsageModule> bind)
    {
        Permission read = Permission.To(AclAccess.Read, AclResource.Operator);
        return [new("/v1/operator/usage", bind.Get(ApiScope.Read, read, static m => m._usage.ReadAsync))];
    }
}
