using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Gateways.Mesh;
using K8sConsul.Proxy.Gateways.Terminating;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Admin;

/// <summary>Describes the snapshot that a <c>DataPlane</c> serves, and the live state of its clusters.</summary>
internal sealed class ServiceReport(ProxySnapshot snapshot, ClusterLookup? clusters, CertificateStore certificates)
{
    /// <summary>Listing a target compiles its routes, so the report of a large mesh leaves out most of the unused ones.</summary>
    private const int UnusedQueriesMax = 1024;

    private HashSet<InstanceQuery> Omitted => field ??=
        [.. snapshot.Config.Clusters.Queries.Where(IsUnused).OrderBy(static it => it.Name, StringComparer.Ordinal).Skip(UnusedQueriesMax)];

    public ServiceStatus Build()
    {
        ProxyConfig config = snapshot.Config;
        IEnumerable<RouteTable> upstreams =
            config.Listeners.SelectMany(UpstreamsOf).Distinct<RouteTable>(ReferenceEqualityComparer.Instance);
        ClusterConfig[] targets = [.. config.Clusters.Queries.Where(query => !Omitted.Contains(query)).SelectMany(config.Clusters.Of)];
        string[] omission = Omitted.Count == 0 ? [] : [$"{Omitted.Count} more targets are not listed until their first call"];
        LinkTable? links = LinkTable.Of(config);
        IEnumerable<PublicListenerConfig> inbound =
            links?.Services.Select(static link => link.Inbound) ?? config.Listeners.OfType<PublicListenerConfig>();
        return new ServiceStatus
        {
            Name = config.Service,
            Certificate = snapshot.Credentials is { } credentials ? Describe(credentials) : new(),
            Listeners = [.. config.Listeners.Select(Describe)],
            Intentions = [.. inbound.SelectMany(static listener => Describe(listener.Intentions)).Distinct(StringComparer.Ordinal)],
            ListenerCertificates = [.. GatewayReport.Certificates(config.Listeners.OfType<ApiListenerConfig>(), certificates)],
            Rules = [.. GatewayReport.Rules(config.Listeners.OfType<ApiListenerConfig>())],
            Routes = [.. upstreams.Concat(links?.Upstreams ?? []).SelectMany(Describe)],
            Targets = [.. targets.Select(Describe).OrderBy(static target => target.Name, StringComparer.Ordinal)],
            Warnings =
            [
                .. config.AllWarnings,
                .. snapshot.Links.Problems,
                .. targets.Select(BypassWarning).OfType<string>().Distinct(StringComparer.Ordinal),
                .. omission,
            ],
        };
    }

    private bool IsUnused(InstanceQuery query) => !snapshot.Instances.ContainsKey(query) && !snapshot.Config.Clusters.IsEager(query);

    private bool IsListed(RouteGroup group) => group.Queries.Length == 0 || !Array.TrueForAll(group.Queries, Omitted.Contains);

    private string Describe(DestinationTable table)
    {
        IEnumerable<string> addresses = table.List(IsListed).Select(static listed =>
            $"{listed.Address} => {string.Join(" or ", listed.Destination.Upstreams.Select(static upstream => upstream.Name))}");
        return string.Join(", ", addresses.Concat(table.Egress.Descriptions));
    }

    private IEnumerable<RouteTable> UpstreamsOf(ListenerConfig listener) => listener switch
    {
        UpstreamListenerConfig upstream => [upstream.Upstream],
        TransparentListenerConfig { Destinations: var table } =>
            table.List(IsListed).SelectMany(static listed => listed.Destination.Upstreams).Concat(table.Egress.Upstreams),
        IngressListenerConfig ingress => ingress.Hosts.Select(static host => host.Upstream),

        // The tables of backends outside of the mesh would only repeat the gateway's rules.
        ApiListenerConfig api => api.Rules.SelectMany(static rule => rule.Targets).SelectMany(static target => target.Upstreams)
            .Where(static upstream => upstream.Routes is not [{ Splits: [{ Clusters: [{ Outside: not null }] }] }]),
        _ => [],
    };

    private static CertificateStatus Describe(Credentials credentials) => new()
    {
        Uri = credentials.Uri,
        Serial = BitConverter.ToString(credentials.Certificate.TargetCertificate.SerialNumberBytes.ToArray())
            .Replace('-', ':').ToLowerInvariant(),
        Expires = credentials.Expires,
    };

    private ListenerStatus Describe(ListenerConfig listener)
    {
        (string Kind, Protocol? Protocol, string Destination) parts = listener switch
        {
            PublicListenerConfig inbound => ("public", inbound.Protocol, NameOf(inbound.Application.Address)),
            ExposeListenerConfig expose => ("expose", expose.Protocol, NameOf(expose.Application.Address) + expose.Path),
            UpstreamListenerConfig upstream => ("upstream", upstream.Upstream.Protocol, upstream.Upstream.Name),
            TransparentListenerConfig transparent => ("transparent", null, Describe(transparent.Destinations)),
            IngressListenerConfig ingress =>
                ("ingress", ingress.Protocol, string.Join(", ", ingress.Hosts.Select(static h => $"{h.Pattern} => {h.Upstream.Name}"))),
            ApiListenerConfig api => ("api", api.Protocol, GatewayReport.Describe(api)),
            MeshListenerConfig mesh => (mesh.IsWanOnly ? "mesh (wan)" : "mesh", Protocol.Tcp, mesh.Table.ToString()),
            TerminatingListenerConfig gateway => ("terminating", null, string.Join(", ", gateway.Links.Services.Select(it => it.Service))),
            MetricsListenerConfig => ("metrics", Protocol.Http, string.Empty),
            _ => ("other", null, string.Empty),
        };
        return new ListenerStatus
        {
            Kind = parts.Kind,
            Address = NameOf(listener.Address),
            Protocol = NameOf(parts.Protocol),
            Destination = parts.Destination,
        };
    }

    private static IEnumerable<string> Describe(IntentionSet intentions) => intentions.Effective
        .OrderByDescending(static intention => Intention.PrecedenceOf(intention.SourceName, intention.DestinationName))
        .Select(static intention => intention.ToString())
        .Append($"default ({(intentions.AllowsByDefault ? Intention.Allow : Intention.Deny)})");

    private static string NameOf(Protocol? protocol) => protocol switch
    {
        Protocol.Tcp => ServiceProtocols.Tcp,
        Protocol.Http => ServiceProtocols.Http,
        Protocol.Http2 => ServiceProtocols.Http2,
        _ => string.Empty,
    };

    private static string NameOf(EndPoint? address) =>
        address is DnsEndPoint named ? $"{named.Host}:{named.Port}" : address?.ToString() ?? "no port";

    private IEnumerable<RouteStatus> Describe(RouteTable upstream) =>
        from route in upstream.Routes
        from split in route.Splits
        select new RouteStatus
        {
            Upstream = upstream.Name,
            Protocol = NameOf(upstream.Protocol),
            Match = route.Matcher.Conditions,
            Weight = split.Weight,
            Targets = [.. split.Clusters.Select(cluster => NameOf(cluster))],
            Problem = split.Clusters.Length == 0 ? split.NoClusters.Text : string.Empty,
        };

    private TargetStatus Describe(ClusterConfig cluster)
    {
        InstanceQuery query = cluster.Query;
        var live = clusters?.Find(cluster)?.Balancer.Inspect().ToDictionary(static state => ((Instance)state.Backend).Address) ?? [];
        bool isUnused = IsUnused(query);
        IReadOnlyList<CatalogInstance> instances = snapshot.Instances.GetValueOrDefault(query) ?? [];
        instances = cluster.Selection?.Apply(instances) ?? instances;
        if (GatewayChoice.Of(cluster, snapshot.Instances) is { Gateways.Count: > 0 } choice && instances.Count > 0)
        {
            instances = [.. choice.InFrontOf(instances).DistinctBy(static gateway => gateway.Address), .. instances];
        }

        return new TargetStatus
        {
            Name = NameOf(cluster),
            Problem = isUnused ? "not watched until its first call" : snapshot.WhyNoInstance(cluster)?.Text ?? string.Empty,
            Instances =
            [
                .. from listed in instances
                   let state = live.GetValueOrDefault(listed.Address)
                   select new InstanceStatus
                   {
                       Address = NameOf(listed.Address.EndPoint) + (listed.IsGateway ? " (mesh gateway)" : string.Empty),
                       Health = listed switch { { IsPassing: true } => "passing", { Weight: > 0 } => "warning", _ => "critical" },
                       Weight = listed.Weight,
                       Active = state?.Active ?? 0,
                       SuccessPercent = state?.SuccessRate is { } rate ? (int)Math.Round(100 * rate) : null,
                       EjectedFor = TimeSpan.FromSeconds(Math.Ceiling(state?.EjectedFor.TotalSeconds ?? 0)),
                       EjectionCause = state?.Cause ?? string.Empty,
                   },
            ],
        };
    }

    private string? BypassWarning(ClusterConfig cluster) => GatewayChoice.Of(cluster, snapshot.Instances)?.Missing is { } missing
        ? $"{NameOf(cluster.Query)} is dialed directly: {missing.Datacenter} has no healthy mesh gateway"
        : null;

    private string NameOf(ClusterConfig cluster) =>
        cluster.Selection is { } selection ? $"{NameOf(cluster.Query)} via {selection.Frontend.Address}" : NameOf(cluster.Query);

    private string NameOf(InstanceQuery query)
    {
        string name = query.IsPreparedQuery ? $"query {query.Name}" : query.Name;
        string place = snapshot.PlaceOf(query);
        return query.Filter.Length == 0 ? name + place : $"{name}{place} [{query.Filter}]";
    }
}
