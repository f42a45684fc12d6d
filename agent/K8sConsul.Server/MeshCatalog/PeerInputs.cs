using K8sConsul.Acl;
using K8sConsul.Mesh;
using K8sConsul.Server.Peering;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>Finds the peers that may call a proxy or that it calls. A proxy gets the roots of no others.</summary>
internal sealed class PeerInputs(TimeProvider time)
{
    private readonly PeerGrants _grants = new(time);

    /// <param name="upstreams">The proxy's <see cref="ProxyInput.Upstream"/> inputs, whose resolvers may name peers.</param>
    /// <param name="links">Its <see cref="ProxyInput.Link"/> inputs, whose services may be exported.</param>
    /// <returns>The inputs in the order of their keys. There are none for an agent or a proxy before 2.1.</returns>
    public (ulong Index, IReadOnlyList<ProxyInput> Inputs) Of(
        ProxyQuery query, IEnumerable<ProxyInput> upstreams, IEnumerable<ProxyInput> links, StateSnapshot state, WatchSet? watches)
    {
        if (query.Format < FormatVersion.Release21)
        {
            return (0, []);
        }

        (ulong index, IEnumerable<PeeringRecord> all) = state.Peerings(watches);
        PeeringRecord[] trusted = [.. all.Where(static peering => peering.PeerTrustDomain.Length > 0)];
        if (trusted.Length == 0)
        {
            return (index, []);
        }

        ProxyInput[] exports =
        [
            .. ServedBy(query, links, state)
                .Select(service => ExportOf(service, trusted, state))
                .Where(static export => export.Peers.Count > 0)
                .OrderBy(static export => export.Key, StringComparer.Ordinal),
        ];
        var named = new HashSet<string>(
            [.. exports.SelectMany(static export => export.Peers, static (_, peer) => peer.Name), .. query.Peers, .. TargetsOf(upstreams)],
            StringComparer.OrdinalIgnoreCase);
        bool forwardsToAll = query.Kind == ServiceKinds.MeshGateway;
        var trust = new ProxyInput(ProxyInput.PeerTrust, query.Service, [])
        {
            Peers = [.. trusted.Where(peering => forwardsToAll || named.Contains(peering.Name)).Select(TrustOf)],
        };
        return (Math.Max(index, state.ExportedServices(watches).Index), [.. exports, trust]);
    }

    /// <summary>The services that peers can call through the proxy. The proxy's other inputs watch what this reads.</summary>
    private static IEnumerable<string> ServedBy(ProxyQuery query, IEnumerable<ProxyInput> links, StateSnapshot state) => query.Kind switch
    {
        ServiceKinds.IngressGateway or ServiceKinds.ApiGateway => [],
        ServiceKinds.MeshGateway => state.MeshServices().Union(NamedExports(state), StringComparer.Ordinal),
        ServiceKinds.TerminatingGateway => links.Select(static link => link.Service),
        _ => [query.Service],
    };

    private static IEnumerable<string> NamedExports(StateSnapshot state) =>
        (state.ExportedServices().Exports?.Services ?? [])
            .Select(static export => export.Name)
            .Where(static name => name != MeshNames.Wildcard);

    private static IEnumerable<string> TargetsOf(IEnumerable<ProxyInput> upstreams) =>
        upstreams.SelectMany(static upstream => upstream.Entries.OfType<ServiceResolverEntry>()).SelectMany(UpstreamInputs.PeersOf);

    private static FeedPeer TrustOf(PeeringRecord peering) => new()
    {
        Name = peering.Name,
        TrustDomain = peering.PeerTrustDomain,
        Roots = peering.PeerRoots,
        NameAtPeer = peering.NameAtPeer,
    };

    /// <summary>A setting that the proxy cannot enforce denies all callers by a local wildcard, which may not reach peers.</summary>
    private ProxyInput ExportOf(string service, PeeringRecord[] trusted, StateSnapshot state) => new(ProxyInput.PeerExport, service, [])
    {
        Peers = state.DeniesAllCallers(service) ? [] :
        [
            .. from peering in trusted
               where peering.MayCallServices
               where _grants.Of(peering.Name, state, watches: null).Authorizer.May(AclAccess.Read, AclResource.Service, service)
               select new FeedPeer { Name = peering.Name },
        ],
    };
}
