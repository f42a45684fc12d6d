using K8sConsul.Mesh;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Configuration;

/// <summary>An upstream's discovery chain, flattened. The last route matches everything; for TCP it is the only one.</summary>
internal sealed record RouteTable(string Name, Protocol Protocol, Route[] Routes)
{
    /// <summary>The peer or the other datacenter that the upstream names; empty for none.</summary>
    public string Place { get; init; } = string.Empty;

    public static RouteTable SingleRoute(string name, Protocol protocol, Split split) =>
        new(name, protocol, [new Route(new HttpMatcher(null), [split])]);

    public Route Match(RequestView request)
    {
        foreach (Route route in Routes.AsSpan(..^1))
        {
            if (route.Matcher.Matches(request))
            {
                return route;
            }
        }

        return Routes[^1];
    }
}

internal sealed record Route(HttpMatcher Matcher, Split[] Splits)
{
    /// <summary>Its position in the service router, for reports; empty for the default route.</summary>
    public string Name { get; init; } = string.Empty;

    /// <summary>Replaces the first <see cref="MatchedLength"/> characters of the path, unless it is empty.</summary>
    public string PrefixRewrite { get; init; } = string.Empty;

    public int MatchedLength { get; init; }

    public RetryPolicy Retry { get; init; } = RetryPolicy.None;

    /// <param name="target">Of a request that the route matches.</param>
    public string Rewrite(string target) => PrefixRewrite.Length > 0 ? string.Concat(PrefixRewrite, target.AsSpan(MatchedLength)) : target;

    public Split Choose(Random random)
    {
        if (Splits is [Split only])
        {
            return only;
        }

        double point = random.NextDouble() * Splits.Sum(static split => split.Weight);
        foreach (Split split in Splits)
        {
            point -= split.Weight;
            if (point < 0)
            {
                return split;
            }
        }

        return Splits[^1];
    }
}

/// <param name="Clusters">The target, then its failover targets.</param>
internal sealed record Split(double Weight, ClusterConfig[] Clusters)
{
    /// <summary>The reason if <see cref="Clusters"/> is empty.</summary>
    public NoInstanceReason NoClusters { get; init; } = NoInstanceReason.UnsupportedTarget;

    /// <summary>The names of the services that it leads to. Only an API gateway with guards asks for them.</summary>
    public HashSet<string> Services => field ??= new(Clusters.Select(static cluster => cluster.Query.Name), StringComparer.Ordinal);

    public RequestTimeouts Timeouts { get; init; }

    public LoadBalancerConfig? LoadBalancer { get; init; }

    /// <summary>In the order in which they apply: the split's, the route's, the gateway's.</summary>
    public HeaderChanges[] RequestHeaders { get; init; } = [];

    /// <inheritdoc cref="RequestHeaders"/>
    public HeaderChanges[] ResponseHeaders { get; init; } = [];
}

/// <summary>Null is no timeout.</summary>
internal readonly record struct RequestTimeouts(TimeSpan? Total, TimeSpan? Idle)
{
    /// <summary>For each attempt, from its start to the end of its response.</summary>
    public TimeSpan? Attempt { get; init; }

    /// <summary>For each attempt, from its start or the last part of its request to the headers of its response.</summary>
    public TimeSpan? ResponseHeader { get; init; }
}

/// <summary>A set of instances and how they are called. Equal values share connections, limits and ejections.</summary>
internal sealed record ClusterConfig(InstanceQuery Query, Protocol Protocol, string Sni, TimeSpan ConnectTimeout)
{
    public static readonly TimeSpan DefaultConnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Narrows the instances for calls to a Kubernetes Service; null for other calls.</summary>
    public Selection? Selection { get; init; }

    /// <summary>Null for mutual TLS. Only gateways set it.</summary>
    public OutsideTransport? Outside { get; init; }

    /// <summary>The mesh gateways that are dialed in place of the instances; null for the mode <c>none</c>.</summary>
    public InstanceQuery? Gateways { get; init; }

    /// <summary>In the mode <c>local</c>: the gateways that <see cref="Gateways"/> forward to, and are useless without.</summary>
    public InstanceQuery? OnwardGateways { get; init; }

    /// <summary>The peered cluster whose roots must vouch for the instances; null for this cluster.</summary>
    public TrustedPeer? Peer { get; init; }

    /// <summary>All that must be watched for this cluster.</summary>
    public IEnumerable<InstanceQuery> Queries => new[] { Query, Gateways, OnwardGateways }.OfType<InstanceQuery>();

    /// <summary>The destination in metrics and logs, if that is not the name in <see cref="Query"/>.</summary>
    public string? Label { get; init; }

    /// <summary>The name of its destination in metrics, logs and explanations.</summary>
    public string Destination => Label ?? Query.Name;

    /// <summary>The name of the resolver's subset, for reports.</summary>
    public string Subset { get; init; } = string.Empty;

    public bool OnlyPassing { get; init; }

    /// <summary>The caller's own locality, if it prefers the instances near it.</summary>
    public FeedLocality? Near { get; init; }

    /// <summary>From the central configuration. An instance can also say so in its registration.</summary>
    public bool DialedDirectly { get; init; }

    /// <summary>TCP connections to an instance share TLS connections.</summary>
    public bool UsesTunnels { get; init; }

    /// <summary>Of connections for TCP, of requests for HTTP.</summary>
    public int? ActiveMax { get; init; }

    public int PendingMax { get; init; }

    public OutlierPolicy Outliers { get; init; } = new();

    /// <summary>Null allows all retries that the routes ask for.</summary>
    public RetryBudgetConfig? RetryBudget { get; init; }
}

internal sealed record InstanceQuery(string Name, string Datacenter, string Filter = "", bool IsPreparedQuery = false)
{
    /// <summary>Lists the service's own instances in place of their sidecars.</summary>
    public bool IsPlain { get; init; }

    /// <summary>The instances come with the configuration, and the agent is not asked.</summary>
    public bool IsFixed { get; init; }

    /// <summary>The name of the peer that is asked; empty for this cluster. The addresses that a peer lists are its gateways.</summary>
    public string Peer { get; init; } = string.Empty;

    /// <summary>Lists all mesh gateways of the datacenter in place of a service.</summary>
    public bool ListsMeshGateways { get; private init; }

    /// <summary>Takes the addresses at which other datacenters reach those gateways.</summary>
    public bool UsesWanAddresses { get; private init; }

    public static InstanceQuery MeshGateways(string datacenter, bool wan) =>
        new("mesh gateways", datacenter) { ListsMeshGateways = true, UsesWanAddresses = wan };
}
