using K8sConsul.Entities.Injection;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Expresses namespaces as names of services, because a gateway does not know the rules of <see cref="MeshIdentities"/>.</summary>
internal static class ChainReach
{
    /// <summary>Permits all services of the namespaces, and the other services. Sorting keeps the model stable.</summary>
    public static GatewayReach Of(HashSet<string> namespaces, IEnumerable<ReachableService> others, MeshIdentities identities)
    {
        SortedSet<string> suffixes = new(namespaces.Select(name => MeshIdentities.Separator + name), StringComparer.Ordinal);
        ILookup<bool, string> reserved = identities.Grants.Select(grant => grant.Service)
            .Distinct(StringComparer.Ordinal)
            .ToLookup(service => namespaces.Contains(identities.NamespaceOf(service)));
        GatewayReach reach = namespaces.Contains(identities.DefaultNamespace)
            ? new GatewayReach { Suffixes = ["", .. suffixes], Excluded = [MeshIdentities.ServersService, .. reserved[false]] }
            : new GatewayReach { Suffixes = [.. suffixes] };
        IEnumerable<ReachableService> listed = reserved[true].Select(service => new ReachableService { Name = service })
            .Concat(others)
            .Where(service => !reach.Permits(service.Name, service.Peer))
            .DistinctBy(service => (service.Name, service.Peer))
            .OrderBy(service => service.Name, StringComparer.Ordinal)
            .ThenBy(service => service.Peer, StringComparer.Ordinal);
        return reach with { Services = [.. listed] };
    }
}
