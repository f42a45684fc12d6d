using K8sConsul.Acl;
using K8sConsul.Clustering.Members;
using K8sConsul.Mesh;
using K8sConsul.State;
using K8sConsul.State.Watching;
using K8sConsul.Timing;

namespace K8sConsul.Server.Peering;

/// <summary>What other clusters may see here: the services that are exported to them, with their nodes.</summary>
internal sealed class PeerGrants(TimeProvider time)
{
    /// <summary>By peering.</summary>
    private readonly RecentMap<string, Grant> _known = new(PeerLinks.IdleTime, time, StringComparer.OrdinalIgnoreCase);

    /// <returns>The index of the list of exports, and what it grants.</returns>
    public (ulong Index, Authorizer Authorizer) Of(string peer, StateSnapshot state, WatchSet? watches)
    {
        (ulong index, ExportedServicesEntry? exports) = state.ExportedServices(watches);
        if (!_known.TryGetValue(peer, out Grant? grant) || !ReferenceEquals(grant.Exports, exports))
        {
            grant = new Grant(exports, Authorizer.Compile(RulesFor(peer, exports), allowsByDefault: false, "peer " + peer));
            _known.Set(peer, grant);
        }

        return (index, grant.Authorizer);
    }

    /// <summary>The registered services that a peer may see, in order.</summary>
    public IReadOnlyList<string> ServicesFor(string peer, StateSnapshot state)
    {
        Authorizer authorizer = Of(peer, state, watches: null).Authorizer;
        return
        [
            .. state.ServiceNames
                .Select(static service => service.Value)
                .Where(name => authorizer.May(AclAccess.Read, AclResource.Service, name))
                .Order(StringComparer.Ordinal),
        ];
    }

    private static IEnumerable<AclRule> RulesFor(string peer, ExportedServicesEntry? exports)
    {
        yield return AclRule.All(AclResource.Node, AclAccess.Read);
        List<string> names =
        [
            .. from service in exports?.Services ?? []
               where service.Consumers.Any(consumer => string.Equals(consumer.Peer, peer, StringComparison.OrdinalIgnoreCase))
               select service.Name,
        ];
        foreach (string name in names)
        {
            yield return name == "*"
                ? AclRule.All(AclResource.Service, AclAccess.Read)
                : AclRule.One(AclResource.Service, name, AclAccess.Read);
        }

        // Whoever exports all services does not mean the servers themselves.
        if (!names.Contains(MemberRecords.ConsulServiceId, StringComparer.Ordinal))
        {
            yield return AclRule.One(AclResource.Service, MemberRecords.ConsulServiceId, AclAccess.Deny);
        }
    }

    private sealed record Grant(ExportedServicesEntry? Exports, Authorizer Authorizer);
}
