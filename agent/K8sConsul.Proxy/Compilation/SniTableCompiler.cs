using System.Collections.Immutable;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Gateways.Mesh;
using K8sConsul.Proxy.Identity;

namespace K8sConsul.Proxy.Compilation;

/// <summary>Lists every name that a mesh gateway routes. Callers have applied routers, splitters, redirects and failover.</summary>
/// <remarks>It remembers the last feed, and compiles only the services that differ from it. For one caller at a time.</remarks>
internal sealed class SniTableCompiler
{
    /// <summary>Well below the 5 s of a caller, so that the gateway can try another instance while the caller still waits.</summary>
    private static readonly TimeSpan _defaultConnectTimeout = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, FeedGatewayService> _listed = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (RouteGroup Group, Claim[] Claims)> _compiled = new(StringComparer.Ordinal);

    /// <summary>By server name, in the order of their precedence.</summary>
    private readonly Dictionary<string, Claim[]> _claims = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The server names with several claims.</summary>
    private readonly SortedSet<string> _contested = new(StringComparer.OrdinalIgnoreCase);
    private ImmutableDictionary<string, SniTarget> _names = ImmutableDictionary.Create<string, SniTarget>(StringComparer.OrdinalIgnoreCase);
    private IReadOnlyList<FeedGatewayService> _services = [];

    /// <summary>By peer.</summary>
    private Dictionary<string, HashSet<string>> _exports = new(StringComparer.Ordinal);
    private Common _common = new(string.Empty, string.Empty, TimeSpan.Zero, OffersInternalNames: false);
    private CompiledGroup? _remote;

    public RouteIndex Groups { get; private set; } = RouteIndex.Empty;

    public SniTable Compile(ProxyFeed feed, GatewaySettings settings, ICollection<string> warnings)
    {
        FeedMeshGateway gateway = feed.MeshGateway ?? new();
        HashSet<string> changed = [.. UpdateServices(gateway.Services), .. UpdateExports(feed.Peers)];

        // Only other datacenters use the internal names. A peer could guess them, and find the services that are not exported.
        var common = new Common(
            feed.Datacenter,
            feed.TrustDomain,
            ConfigValues.Timeout(settings.ConnectTimeout) ?? _defaultConnectTimeout,
            OffersInternalNames: gateway.Datacenters.Count > 0 || feed.Peers.Count == 0);
        if (common != _common)
        {
            _common = common;
            changed.UnionWith(_listed.Keys.Concat(_compiled.Keys));
        }

        List<RouteGroup> oldGroups = _remote is null ? [] : [_remote];
        List<RouteGroup> newGroups = [];
        foreach (string service in changed)
        {
            Replace(service, oldGroups, newGroups);
        }

        // A peer's gateways are watched from the start, because its servers may be away at the first call.
        (string Suffix, SniTarget Target)[] domains = [.. DomainsOf(feed, gateway)];
        ClusterConfig[] remote = [.. domains.Select(static domain => domain.Target.Cluster)];
        _remote = new CompiledGroup(remote, remote.Select(static it => it.Query).Where(static it => it.Peer.Length > 0), warnings: []);
        Groups = Groups.With(oldGroups, [.. newGroups, _remote]);
        foreach (Claim loser in _contested.SelectMany(name => _claims[name].Skip(1)))
        {
            warnings.Add(loser.Peer.Length > 0
                ? $"{loser.Service} is not served to the peer {loser.Peer}: another exported service differs from it only in case"
                : $"the subset {loser.Subset} of {loser.Service} is not served: another target has the name {loser.ServerName}");
        }

        return new SniTable(_names, domains);
    }

    /// <returns>The names of the services that have changed.</returns>
    private IEnumerable<string> UpdateServices(IReadOnlyList<FeedGatewayService> services)
    {
        (FeedGatewayService[] removed, FeedGatewayService[] added) = ListChanges.Between(_services, services);
        _services = services;
        foreach (FeedGatewayService service in removed)
        {
            _listed.Remove(service.Name);
        }

        foreach (FeedGatewayService service in added)
        {
            _listed[service.Name] = service;
        }

        return removed.Concat(added).Select(static service => service.Name);
    }

    /// <returns>The names of the services that a peer has gained or lost.</returns>
    private string[] UpdateExports(IReadOnlyList<FeedPeer> peers)
    {
        Dictionary<string, HashSet<string>> old = _exports;
        _exports = new Dictionary<string, HashSet<string>>(StringComparer.Ordinal);
        foreach (FeedPeer peer in peers)
        {
            _exports[peer.Name] = peer.Exports.ToHashSet(StringComparer.Ordinal);
        }

        return [.. OnlyIn(old, _exports), .. OnlyIn(_exports, old)];

        static IEnumerable<string> OnlyIn(Dictionary<string, HashSet<string>> one, Dictionary<string, HashSet<string>> other) =>
            one.SelectMany(peer => peer.Value.Where(service => other.GetValueOrDefault(peer.Key)?.Contains(service) != true));
    }

    private void Replace(string service, List<RouteGroup> oldGroups, List<RouteGroup> newGroups)
    {
        Claim[] claims = [.. ClaimsOf(service)];
        if (_compiled.Remove(service, out (RouteGroup Group, Claim[] Claims) old))
        {
            oldGroups.Add(old.Group);
            foreach (Claim claim in old.Claims)
            {
                SetClaims(claim.ServerName, Array.FindAll(_claims[claim.ServerName], other => !ReferenceEquals(other, claim)));
            }
        }

        if (claims.Length == 0)
        {
            return;
        }

        var group = new CompiledGroup([.. claims.Select(static claim => claim.Target.Cluster).Distinct()], needed: [], warnings: []);
        newGroups.Add(group);
        _compiled.Add(service, (group, claims));
        foreach (Claim claim in claims)
        {
            // The subset "v1" of "web" and the service "v1.web" have the same name. Services come first, so that no resolver can hide one.
            Claim[] all = [.. _claims.GetValueOrDefault(claim.ServerName) ?? [], claim];
            SetClaims(
                claim.ServerName,
                [.. all.OrderBy(static it => it.Subset.Length > 0).ThenBy(static it => it.Service, StringComparer.Ordinal)]);
        }
    }

    private void SetClaims(string serverName, Claim[] claims)
    {
        _contested.Remove(serverName);
        if (claims.Length == 0)
        {
            _claims.Remove(serverName);
            _names = _names.Remove(serverName);
            return;
        }

        _claims[serverName] = claims;
        _names = _names.SetItem(serverName, claims[0].Target);
        if (claims.Length > 1)
        {
            _contested.Add(serverName);
        }
    }

    private IEnumerable<Claim> ClaimsOf(string name)
    {
        FeedGatewayService? listed = _listed.GetValueOrDefault(name);
        if (listed is not null && _common.OffersInternalNames)
        {
            yield return InternalClaim(listed, subsetName: string.Empty, new ResolverSubset());
            foreach ((string subsetName, ResolverSubset subset) in listed.Subsets)
            {
                yield return InternalClaim(listed, subsetName, subset);
            }
        }

        foreach (string peer in _exports.Where(exports => exports.Value.Contains(name)).Select(static exports => exports.Key))
        {
            // A service whose last instance is leaving the catalog keeps its name here, so that its open connections may finish.
            SniTarget target = TargetOf(listed ?? new() { Name = name }, subsetName: string.Empty, new ResolverSubset());
            yield return new Claim(SniNames.Peered(name, peer, _common.TrustDomain), target with { IsRevocable = true }, name, Peer: peer);
        }
    }

    private Claim InternalClaim(FeedGatewayService service, string subsetName, ResolverSubset subset) => new(
        SniNames.Service(service.Name, subsetName, _common.Datacenter, _common.TrustDomain),
        TargetOf(service, subsetName, subset),
        service.Name,
        subsetName);

    /// <summary>The gateways of other datacenters, and those of peers for the mode <c>local</c>.</summary>
    private IEnumerable<(string Suffix, SniTarget Target)> DomainsOf(ProxyFeed feed, FeedMeshGateway gateway)
    {
        foreach (string datacenter in gateway.Datacenters)
        {
            ClusterConfig cluster = ClusterOf(InstanceQuery.MeshGateways(datacenter, wan: true), $"{datacenter}.dc");
            yield return ("." + SniNames.Datacenter(datacenter, feed.TrustDomain), new SniTarget(cluster) { IsRemote = true });
        }

        foreach (TrustedPeer peer in PeerSet.Of(feed).All)
        {
            InstanceQuery gateways = InstanceQuery.MeshGateways(datacenter: string.Empty, wan: true) with { Peer = peer.Name };
            ClusterConfig cluster = ClusterOf(gateways, $"{peer.Name}.peer");
            yield return ("." + peer.SniDomain, new SniTarget(cluster) { IsRemote = true, IsRevocable = true, Peer = peer });
        }
    }

    /// <summary>A hash policy needs the request, or the caller's address, and the gateway knows neither.</summary>
    private SniTarget TargetOf(FeedGatewayService service, string subsetName, ResolverSubset subset)
    {
        var query = new InstanceQuery(service.Name, _common.Datacenter, subset.Filter);
        ClusterConfig cluster = ClusterOf(query, subsetName.Length == 0 ? service.Name : $"{subsetName}.{service.Name}");
        return new SniTarget(cluster with { Subset = subsetName, OnlyPassing = subset.OnlyPassing })
        {
            LoadBalancer = service.LoadBalancer is { IsHashBased: false } balancing ? balancing : null,
        };
    }

    /// <summary>The caller's own TLS passes through, so the gateway adds none.</summary>
    private ClusterConfig ClusterOf(InstanceQuery query, string label) =>
        new(query, Protocol.Tcp, Sni: string.Empty, _common.ConnectTimeout) { Outside = OutsideTransport.PlainText, Label = label };

    /// <summary>What the targets of all services depend on.</summary>
    private sealed record Common(string Datacenter, string TrustDomain, TimeSpan ConnectTimeout, bool OffersInternalNames);

    /// <summary>A server name under which a service is offered, to other datacenters or to one peer.</summary>
    private sealed record Claim(string ServerName, SniTarget Target, string Service, string Subset = "", string Peer = "");
}
