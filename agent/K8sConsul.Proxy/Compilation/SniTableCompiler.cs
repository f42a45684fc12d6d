using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Gateways.Mesh;
using K8sConsul.Proxy.Identity;

namespace K8sConsul.Proxy.Compilation;

/// <summary>Lists every name that a mesh gateway routes. Callers have applied routers, splitters, redirects and failover.</summary>
internal sealed class SniTableCompiler(ProxyFeed feed, GatewaySettings settings, ICollection<string> warnings)
{
    /// <summary>Well below the 5 s of a caller, so that the gateway can try another instance while the caller still waits.</summary>
    private static readonly TimeSpan _defaultConnectTimeout = TimeSpan.FromSeconds(2);

    private readonly SniTable _table = new();

    public SniTable Compile()
    {
        FeedMeshGateway gateway = feed.MeshGateway ?? new();

        // Only other datacenters use the internal names. A peer could guess them, and find the services that are not exported.
        IReadOnlyList<FeedGatewayService> offered = gateway.Datacenters.Count == 0 && feed.Peers.Count > 0 ? [] : gateway.Services;

        // The subset "v1" of "web" and the service "v1.web" have the same name. Services come first, so that no resolver can hide one.
        foreach (FeedGatewayService service in offered)
        {
            AddService(service, subsetName: string.Empty, new ResolverSubset());
        }

        foreach (FeedGatewayService service in offered)
        {
            foreach ((string name, ResolverSubset subset) in service.Subsets)
            {
                AddService(service, name, subset);
            }
        }

        foreach (string datacenter in gateway.Datacenters)
        {
            ClusterConfig cluster = ClusterOf(InstanceQuery.MeshGateways(datacenter, wan: true), $"{datacenter}.dc");
            _table.AddDomain(SniNames.Datacenter(datacenter, feed.TrustDomain), new SniTarget(cluster) { IsRemote = true });
        }

        AddPeers(gateway);
        return _table;
    }

    /// <summary>Inbound, the services that are exported to each peer. Outbound, the peer's gateways, for the mode <c>local</c>.</summary>
    private void AddPeers(FeedMeshGateway gateway)
    {
        var services = gateway.Services.ToDictionary(static service => service.Name, StringComparer.Ordinal);
        foreach (FeedPeer peer in feed.Peers)
        {
            foreach (string name in peer.Exports)
            {
                // A service whose last instance is leaving the catalog keeps its name here, so that its open connections may finish.
                FeedGatewayService service = services.GetValueOrDefault(name) ?? new() { Name = name };
                SniTarget target = TargetOf(service, subsetName: string.Empty, new ResolverSubset()) with { IsRevocable = true };
                if (!_table.TryAdd(SniNames.Peered(name, peer.Name, feed.TrustDomain), target))
                {
                    warnings.Add($"{name} is not served to the peer {peer.Name}: another exported service differs from it only in case");
                }
            }
        }

        foreach (TrustedPeer peer in PeerSet.Of(feed).All)
        {
            InstanceQuery gateways = InstanceQuery.MeshGateways(datacenter: string.Empty, wan: true) with { Peer = peer.Name };
            ClusterConfig cluster = ClusterOf(gateways, $"{peer.Name}.peer");
            _table.AddDomain(peer.SniDomain, new SniTarget(cluster) { IsRemote = true, IsRevocable = true, Peer = peer });
        }
    }

    private void AddService(FeedGatewayService service, string subsetName, ResolverSubset subset)
    {
        string name = SniNames.Service(service.Name, subsetName, feed.Datacenter, feed.TrustDomain);
        if (!_table.TryAdd(name, TargetOf(service, subsetName, subset)))
        {
            warnings.Add($"the subset {subsetName} of {service.Name} is not served: another target has the name {name}");
        }
    }

    /// <summary>A hash policy needs the request, or the caller's address, and the gateway knows neither.</summary>
    private SniTarget TargetOf(FeedGatewayService service, string subsetName, ResolverSubset subset)
    {
        var query = new InstanceQuery(service.Name, feed.Datacenter, subset.Filter);
        ClusterConfig cluster = ClusterOf(query, subsetName.Length == 0 ? service.Name : $"{subsetName}.{service.Name}");
        return new SniTarget(cluster with { Subset = subsetName, OnlyPassing = subset.OnlyPassing })
        {
            LoadBalancer = service.LoadBalancer is { IsHashBased: false } balancing ? balancing : null,
        };
    }

    /// <summary>The caller's own TLS passes through, so the gateway adds none.</summary>
    private ClusterConfig ClusterOf(InstanceQuery query, string label) =>
        new(query, Protocol.Tcp, Sni: string.Empty, ConfigValues.Timeout(settings.ConnectTimeout) ?? _defaultConnectTimeout)
        {
            Outside = OutsideTransport.PlainText,
            Label = label,
        };
}
