using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Security;

namespace K8sConsul.Proxy.Compilation;

/// <summary>Compiles the targets of a discovery chain that are services of peers. Calls to them always go through mesh gateways.</summary>
internal sealed class PeerTargets(ProxyFeed feed, ICollection<string> warnings)
{
    private PeerSet Peers => field ??= PeerSet.Of(feed);

    /// <returns>Null if the target can be called.</returns>
    public NoInstanceReason? FindObstacle(ChainTarget target)
    {
        if (Peers.Named(target.Peer) is not { } peer)
        {
            return NoInstanceReason.OfUntrustedPeer(target.Peer);
        }

        return Uri.CheckHostName(peer.SniOf(target.Service)) == UriHostNameType.Dns
            ? null
            : NoInstanceReason.UnsupportedTarget with { Text = "mesh gateways route only names that are valid in DNS" };
    }

    /// <summary>The peer lists its gateways as the instances, so the mode <c>remote</c> needs no other list.</summary>
    /// <param name="cluster">With the settings of the upstream and the resolver.</param>
    public ClusterConfig Compile(ClusterConfig cluster, ChainTarget target)
    {
        TrustedPeer peer = Peers.Named(target.Peer) ?? throw new ArgumentException("The peer is unknown.", nameof(target));
        if (target.MeshGateway.Mode == MeshGatewayModes.None)
        {
            warnings.Add($"target {target.Id} uses the mesh gateway mode remote: a peer cannot be called with the mode none");
        }

        return cluster with
        {
            Query = new InstanceQuery(target.Service, Datacenter: string.Empty) { Peer = peer.Name },
            Peer = peer,
            Sni = peer.SniOf(target.Service),
            Label = Caller.NameOf(target.Service, peer.Name),
            Gateways = target.MeshGateway.Mode == MeshGatewayModes.Local ? InstanceQuery.MeshGateways(feed.Datacenter, wan: false) : null,
            DialedDirectly = false,
        };
    }
}
