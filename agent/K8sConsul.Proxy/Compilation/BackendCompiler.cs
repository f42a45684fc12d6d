using System.Collections.Immutable;
using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Gateways.Api;

namespace K8sConsul.Proxy.Compilation;

/// <summary>Turns the backends that rules use into route tables, each of them once.</summary>
/// <param name="feed">It has no datacenter while the agent has not been heard from.</param>
/// <param name="tls">Null if the result only tells which instances to watch, and is never called.</param>
internal sealed class BackendCompiler(GatewayModel model, ProxyFeed feed, RouteCompiler routes, GatewayTlsCompiler? tls)
{
    private readonly ILookup<string, GatewayBackend> _backends = model.Backends.ToLookup(static it => it.Name, StringComparer.Ordinal);
    private readonly ILookup<(string Name, string Peer), FeedUpstream> _upstreams =
        feed.Upstreams.ToLookup(static it => (it.Upstream.DestinationName, it.Upstream.DestinationPeer));

    private readonly Dictionary<string, RouteTable[]> _compiled = new(StringComparer.Ordinal);
    private readonly Dictionary<string, BackendChains> _chains = new(StringComparer.Ordinal);

    /// <summary>The instances of the backends with fixed endpoints. An endpoint that is no IP address with a port is left out.</summary>
    public static ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> FixedInstances(GatewayModel model) => model.Backends
        .DistinctBy(static backend => backend.Name, StringComparer.Ordinal)
        .Where(static backend => backend.Kind == GatewayBackend.Fixed)
        .ToImmutableDictionary(FixedQuery, InstancesOf);

    /// <returns>Null if the model has no such backend, or if it is invalid or names no service.</returns>
    public (GatewayBackend Backend, RouteTable[] Upstreams)? Find(string name)
    {
        if (_backends[name].FirstOrDefault() is not { } backend)
        {
            return null;
        }

        if (!_compiled.TryGetValue(name, out RouteTable[]? upstreams))
        {
            upstreams = _compiled[name] = Compile(backend);
        }

        return upstreams.Length > 0 ? (backend, upstreams) : null;
    }

    /// <summary>Those of a backend that cannot be found lead nowhere.</summary>
    public BackendChains ChainsOf(string name)
    {
        if (!_chains.TryGetValue(name, out BackendChains? chains))
        {
            chains = _chains[name] = Find(name) is var (_, upstreams) ? new BackendChains(upstreams) : BackendChains.None;
        }

        return chains;
    }

    private static InstanceQuery FixedQuery(GatewayBackend backend) => new(backend.Name, string.Empty) { IsFixed = true };

    private static IReadOnlyList<CatalogInstance> InstancesOf(GatewayBackend backend) =>
    [
        .. backend.Endpoints
            .Select(static text => IPEndPoint.TryParse(text, out IPEndPoint? endpoint) && endpoint.Port > 0 ? endpoint : null)
            .OfType<IPEndPoint>()
            .Select(endpoint => new CatalogInstance(new InstanceAddress(endpoint, backend.Name, string.Empty))),
    ];

    private RouteTable[] Compile(GatewayBackend backend) => backend.Kind switch
    {
        GatewayBackend.Fixed => [Plain(FixedQuery(backend), backend)],
        GatewayBackend.Catalog => [.. backend.Services.Select(name => Plain(new(name, feed.Datacenter) { IsPlain = true }, backend))],
        GatewayBackend.Mesh when backend.Tls is null => Mesh(backend),
        _ => [],
    };

    private RouteTable Plain(InstanceQuery query, GatewayBackend backend)
    {
        Protocol protocol = backend.UsesHttp2 ? Protocol.Http2 : Protocol.Http;
        var split = new Split(100, []) { NoClusters = NoInstanceReason.NotLoaded };
        if (query.IsFixed || query.Datacenter.Length > 0)
        {
            var cluster = new ClusterConfig(query, protocol, string.Empty, ClusterConfig.DefaultConnectTimeout)
            {
                Outside = backend.Tls is { } settings ? tls?.Compile(backend.Name, settings) : OutsideTransport.PlainText,
            };
            routes.Clusters.Add(cluster);
            split = new Split(100, [cluster]);
        }

        return RouteTable.SingleRoute(query.Name, protocol, split);
    }

    private RouteTable[] Mesh(GatewayBackend backend)
    {
        // The traffic policy for calls from within the cluster does not apply to a gateway.
        Selection? selection = Frontend.Parse(backend.Frontend) is { } frontend
            ? new Selection(frontend with { IsNodeLocal = false }, Node: null)
            : null;
        FeedUpstream[] selected = [.. backend.Services.Select(name => UpstreamOf(name, backend.Peer))];
        FeedUpstream[] entryPoints = EntryPoints.Of(selected, feed.Datacenter);
        return [.. entryPoints.Select(it => routes.Compile(it, selection: selection, permits: target => MayReach(backend, target)))];
    }

    private static bool MayReach(GatewayBackend backend, ChainTarget target) =>
        backend.Reach is null || backend.Reach.Permits(target.Service, target.Peer)
        || (target.Peer == backend.Peer && backend.Services.Contains(target.Service, StringComparer.Ordinal));

    private FeedUpstream UpstreamOf(string name, string peer) => _upstreams[(name, peer)].FirstOrDefault() ?? new FeedUpstream
    {
        Upstream = new UpstreamDefinition { DestinationName = name, DestinationPeer = peer },
        Error = "the agent has not sent its configuration",
    };
}
