using System.Globalization;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Compilation;

/// <summary>Turns upstreams into route tables, and collects the clusters that they use.</summary>
internal sealed class RouteCompiler(ProxyFeed feed, ICollection<string> warnings)
{
    /// <summary>As in Envoy, requests wait for one of <c>max_connections</c>. Over its other limits they are refused at once.</summary>
    private const int DefaultPendingMax = 1024;

    private static readonly LoadBalancerConfig _byCaller = new() { Policy = "ring_hash", HashPolicies = [new() { SourceIp = true }] };

    private readonly PeerTargets _peers = new(feed, warnings);

    public HashSet<ClusterConfig> Clusters { get; } = [];

    /// <param name="ingress">A gateway's settings for this upstream.</param>
    /// <param name="selection">For the calls to one frontend of a Kubernetes Service.</param>
    /// <param name="permits">Whether a target of the chain may be called. Null permits all.</param>
    public RouteTable Compile(
        FeedUpstream upstream, IngressService? ingress = null, Selection? selection = null, Predicate<ChainTarget>? permits = null)
    {
        UpstreamDefinition definition = upstream.Upstream;
        string name = definition.DestinationName;
        ClusterConfig template = ReadSettings(upstream, ingress) with { Selection = selection };
        if (definition.DestinationType == UpstreamDefinition.PreparedQuery)
        {
            string datacenter = definition.Datacenter.Length > 0 ? definition.Datacenter : feed.Datacenter;
            ClusterConfig cluster = template with
            {
                Query = new InstanceQuery(name, datacenter, IsPreparedQuery: true),
                Sni = SniNames.Query(name, datacenter, feed.TrustDomain),
            };
            if (definition.MeshGateway.Mode is MeshGatewayModes.Local or MeshGatewayModes.Remote)
            {
                warnings.Add($"prepared query {name} is dialed directly: mesh gateways route only services");
            }

            Clusters.Add(cluster);
            return RouteTable.SingleRoute(name, template.Protocol, new Split(100, [cluster])) with { Place = PlaceOf(definition) };
        }

        if (upstream.Chain is not { } chain)
        {
            NoInstanceReason reason =
                upstream.Error.Length > 0 ? NoInstanceReason.OfChainError(upstream.Error) : NoInstanceReason.UnsupportedTarget;
            warnings.Add($"upstream {name} has no instances: {reason.Text}");
            return RouteTable.SingleRoute(name, template.Protocol, new Split(100, []) { NoClusters = reason });
        }

        ChainRoute[] routes = [.. chain.Nodes[chain.StartNode].Routes.DefaultIfEmpty(new ChainRoute { NextNode = chain.StartNode })];
        IEnumerable<Route> compiled = routes.Select((route, index) => CompileRoute(chain, route, template, ingress, permits) with
        {
            Name = index < routes.Length - 1 ? index.ToString(CultureInfo.InvariantCulture) : string.Empty,
        });
        return new RouteTable(name, template.Protocol, [.. compiled]) { Place = PlaceOf(definition) };
    }

    /// <summary>Adds a cluster of all local instances of an upstream, whatever its chain says, for calls to their own addresses.</summary>
    public ClusterConfig CompileDirect(FeedUpstream upstream)
    {
        string sni = SniNames.Service(upstream.Upstream.DestinationName, string.Empty, feed.Datacenter, feed.TrustDomain);
        ClusterConfig cluster = ReadSettings(upstream, ingress: null) with { Sni = sni };
        Clusters.Add(cluster);
        return cluster;
    }

    private static HeaderChanges[] Present(params HeaderModifiers?[] modifiers) => HeaderChanges.Of(hasVariables: true, modifiers);

    /// <summary>Whether a router, splitter or resolver has chosen a target other than the upstream itself.</summary>
    private static bool IsRerouted(ChainTarget target, ClusterConfig upstream) =>
        new InstanceQuery(target.Service, target.Datacenter, target.Subset.Filter) != upstream.Query;

    private static int? Positive(int? value) => value > 0 ? value : null;

    private static OutlierPolicy OutliersOf(PassiveHealthCheck check)
    {
        var defaults = new OutlierPolicy();
        return new OutlierPolicy
        {
            FailuresMax = Positive(check.MaxFailures),
            EnforcingPercent = check.EnforcingConsecutive5xx is >= 0 and int enforcing ? enforcing : defaults.EnforcingPercent,
            EjectedPercentMax = check.MaxEjectionPercent >= 0 ? check.MaxEjectionPercent : null,
            BaseEjectionTime = ConfigValues.Timeout(check.BaseEjectionTime),
            Interval = ConfigValues.Timeout(check.Interval) ?? defaults.Interval,
        };
    }

    private string PlaceOf(UpstreamDefinition upstream)
    {
        if (upstream.DestinationPeer.Length > 0)
        {
            return upstream.DestinationPeer;
        }

        return upstream.Datacenter == feed.Datacenter ? string.Empty : upstream.Datacenter;
    }

    private ClusterConfig ReadSettings(FeedUpstream upstream, IngressService? ingress)
    {
        string name = upstream.Upstream.DestinationName;
        var settings = UpstreamSettings.Read(upstream.Upstream, warnings);
        Protocol protocol = ConfigValues.ProtocolOf(upstream.Chain?.Protocol ?? settings.Protocol);
        int? connections = Positive(ingress?.MaxConnections) ?? settings.Limits.MaxConnections;
        int? requests = Positive(ingress?.MaxConcurrentRequests) ?? settings.Limits.MaxConcurrentRequests;
        TimeSpan timeout = ConfigValues.Timeout(settings.ConnectTimeout) ?? ClusterConfig.DefaultConnectTimeout;
        var template = new ClusterConfig(new InstanceQuery(name, feed.Datacenter), protocol, string.Empty, timeout)
        {
            UsesTunnels = settings.Multiplex && protocol == Protocol.Tcp,

            // An HTTP/1.1 request occupies one of the application's connections, however it travels between the proxies.
            ActiveMax = protocol switch
            {
                Protocol.Tcp => connections,
                Protocol.Http => new[] { connections, requests }.Min(),
                _ => requests,
            },
            PendingMax = Positive(ingress?.MaxPendingRequests) ?? settings.Limits.MaxPendingRequests
                ?? (protocol == Protocol.Http && connections <= (requests ?? int.MaxValue) ? DefaultPendingMax : 0),
            Outliers = OutliersOf(ingress?.PassiveHealthCheck ?? settings.PassiveHealthCheck),
        };
        if ((protocol, connections, requests) is (Protocol.Http2, not null, _) or (Protocol.Tcp, _, not null))
        {
            warnings.Add($"upstream {name}: max_connections has no effect on HTTP/2, and max_concurrent_requests none on TCP");
        }

        return template;
    }

    private Route CompileRoute(
        DiscoveryChain chain, ChainRoute route, ClusterConfig template, IngressService? ingress, Predicate<ChainTarget>? permits)
    {
        HttpMatch? match = route.Definition.Match?.Http;
        ServiceRouteDestination destination = route.Definition.Destination ?? new();
        List<Split> splits = [];
        foreach (ChainSplit split in chain.Nodes[route.NextNode].Splits.DefaultIfEmpty(new() { Weight = 100, NextNode = route.NextNode }))
        {
            ChainNode node = chain.Nodes[split.NextNode];
            ChainResolver resolver = node.Resolver ?? throw new FormatException($"{split.NextNode} is not a resolver");
            if (node.LoadBalancer?.RingHashConfig is not null)
            {
                warnings.Add($"{node.Name}: RingHashConfig has no effect, because rendezvous hashing needs no ring");
            }

            string[] targets = [resolver.Target, .. resolver.Failover?.Targets ?? []];
            ClusterConfig[] clusters =
            [
                .. targets.Select(id => chain.Targets[id])
                    .Where(target => IsReachable(target, permits))
                    .Select(target => ClusterOf(target, resolver, template)),
            ];
            Clusters.UnionWith(clusters);
            TimeSpan total = destination.RequestTimeout == TimeSpan.Zero ? resolver.RequestTimeout : destination.RequestTimeout;
            splits.Add(new Split(split.Weight, clusters)
            {
                NoClusters = FindObstacle(chain.Targets[resolver.Target], permits) ?? NoInstanceReason.UnsupportedTarget,
                Timeouts = new RequestTimeouts(ConfigValues.Timeout(total), ConfigValues.Timeout(destination.IdleTimeout))
                {
                    Attempt = ConfigValues.Timeout(destination.AttemptTimeout),
                    ResponseHeader = ConfigValues.Timeout(destination.ResponseHeaderTimeout),
                },
                LoadBalancer = node.LoadBalancer ?? (template.Selection?.Frontend.IsSticky == true ? _byCaller : null),
                RequestHeaders = Present(split.Definition.RequestHeaders, destination.RequestHeaders, ingress?.RequestHeaders),
                ResponseHeaders = Present(split.Definition.ResponseHeaders, destination.ResponseHeaders, ingress?.ResponseHeaders),
            });
        }

        var matcher = new HttpMatcher(match);
        return new Route(matcher, [.. splits])
        {
            PrefixRewrite = destination.PrefixRewrite,
            MatchedLength = Math.Max(matcher.Conditions.PathExact.Length, matcher.Conditions.PathPrefix.Length),
            Retry = new RetryPolicy(destination),
        };
    }

    private FeedLocality? PreferredLocality(ChainTarget target)
    {
        if (target.PrioritizeByLocality?.Mode != LocalityPriority.Failover)
        {
            return null;
        }

        if (feed.Service.Locality is null or { Region: "", Zone: "" })
        {
            warnings.Add("PrioritizeByLocality has no effect, because neither this proxy nor its agent has a locality");
            return null;
        }

        return feed.Service.Locality;
    }

    private ClusterConfig ClusterOf(ChainTarget target, ChainResolver resolver, ClusterConfig template)
    {
        ClusterConfig cluster = template with
        {
            Query = new InstanceQuery(target.Service, target.Datacenter, target.Subset.Filter),
            Selection = template.Selection is { } selection ? selection with { IsRerouted = IsRerouted(target, template) } : null,
            Subset = target.ServiceSubset,
            OnlyPassing = target.Subset.OnlyPassing,
            Near = PreferredLocality(target),
            DialedDirectly = target.TransparentProxy.DialedDirectly,
            Sni = target.Sni,
            ConnectTimeout = ConfigValues.Timeout(resolver.ConnectTimeout) ?? template.ConnectTimeout,
            RetryBudget = resolver.RetryBudget,
        };
        return target.Peer.Length > 0 ? _peers.Compile(cluster, target) : WithGateways(cluster, target);
    }

    private bool IsReachable(ChainTarget target, Predicate<ChainTarget>? permits)
    {
        if (FindObstacle(target, permits) is { } obstacle)
        {
            warnings.Add($"target {target.Id} is skipped: {obstacle.Text}");
            return false;
        }

        return true;
    }

    private NoInstanceReason? FindObstacle(ChainTarget target, Predicate<ChainTarget>? permits) => target switch
    {
        _ when permits?.Invoke(target) == false => NoInstanceReason.OfForbiddenTarget(target.Service),
        { External: true } => NoInstanceReason.UnsupportedTarget,
        { Peer.Length: > 0 } => _peers.FindObstacle(target),
        _ => null,
    };

    /// <summary>The chain has the mode that results from the registration and the central configuration.</summary>
    private ClusterConfig WithGateways(ClusterConfig cluster, ChainTarget target)
    {
        if (target.MeshGateway.Mode is not (MeshGatewayModes.Local or MeshGatewayModes.Remote) || target.Datacenter == feed.Datacenter)
        {
            return cluster;
        }

        if (!feed.ListsMeshGateways)
        {
            warnings.Add($"target {target.Id} is dialed directly: mesh gateways need an agent of release 2.1");
            return cluster;
        }

        if (Uri.CheckHostName(target.Sni) != UriHostNameType.Dns)
        {
            warnings.Add($"target {target.Id} is dialed directly: mesh gateways route only names that are valid in DNS");
            return cluster;
        }

        var remote = InstanceQuery.MeshGateways(target.Datacenter, wan: true);
        return target.MeshGateway.Mode == MeshGatewayModes.Remote
            ? cluster with { Gateways = remote }
            : cluster with { Gateways = InstanceQuery.MeshGateways(feed.Datacenter, wan: false), OnwardGateways = remote };
    }
}
