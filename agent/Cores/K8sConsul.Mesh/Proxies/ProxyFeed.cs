using System.Collections.ObjectModel;
using K8sConsul.Mesh.Serialization;

namespace K8sConsul.Mesh;

/// <summary>
/// The contract between an agent and its proxies: the response of <c>/v1/agent/connect/proxy-config</c>. It has all that a proxy needs
/// except certificates and instances, with the central configuration merged in.
/// </summary>
/// <remarks>Agents and proxies of different releases work together, so members are only added, and must be optional.</remarks>
[MeshRecord]
public sealed partial record ProxyFeed
{
    /// <summary>Of all other members. A blocking read waits until it changes.</summary>
    public string Hash { get; init; } = string.Empty;

    /// <summary>Null in a whole feed. Only a proxy that asks for changes gets them. Absent before 2.3.</summary>
    public FeedChanges? Changes { get; init; }

    public string Datacenter { get; init; } = string.Empty;

    public string TrustDomain { get; init; } = string.Empty;

    /// <summary>The verdict when no intention matches.</summary>
    [MeshField(Always = true)]
    public bool DefaultAllow { get; init; }

    /// <summary>The agent can list mesh gateways in <c>/v1/agent/connect/proxy-health</c>. Absent before 2.1.</summary>
    public bool ListsMeshGateways { get; init; }

    public FeedService Service { get; init; } = new();

    /// <summary>Null unless the proxy is a mesh gateway.</summary>
    public FeedMeshGateway? MeshGateway { get; init; }

    /// <summary>The registration leaves <see cref="FeedProxy.MutualTlsMode"/> to the central configuration. Absent before 2.1.</summary>
    [MeshField("InheritsMutualTLSMode")]
    public bool InheritsMutualTlsMode { get; init; }

    /// <summary>The ports of the application that Kubernetes Services target. Absent before 2.1.</summary>
    public IReadOnlyList<int> TargetPorts { get; init; } = [];

    /// <summary>From the service-defaults of a sidecar's service. Absent before 2.2.</summary>
    public RateLimits RateLimits { get; init; } = new();

    /// <summary>The peers that may call the proxy, and those that it calls. Absent before 2.1.</summary>
    public IReadOnlyList<FeedPeer> Peers { get; init; } = [];

    /// <summary>The intentions that apply to the service, the <c>mesh</c> entry, a gateway's own entries, and JWT providers.</summary>
    [MeshField(KeepEmpty = true)]
    public IReadOnlyList<ConfigEntry> Entries { get; init; } = [];

    /// <summary>The services of a terminating gateway.</summary>
    public IReadOnlyList<FeedLink> Links { get; init; } = [];

    /// <summary>Those of the registration, then the implicit ones of a transparent proxy or a gateway.</summary>
    [MeshField(KeepEmpty = true)]
    public IReadOnlyList<FeedUpstream> Upstreams { get; init; } = [];
}

/// <summary>The proxy's registration. The JSON has all members of <c>/v1/agent/service/:id</c>, also those that no proxy reads.</summary>
[MeshRecord]
public sealed partial record FeedService
{
    [MeshField("ID", Always = true)]
    public string Id { get; init; } = string.Empty;

    public string Kind { get; init; } = string.Empty;

    public string Service { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public string Address { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public int Port { get; init; }

    [MeshField(KeepEmpty = true)]
    public IReadOnlyList<string> Tags { get; init; } = [];

    [MeshField(KeepEmpty = true)]
    public IReadOnlyDictionary<string, string> Meta { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Only of a gateway, and without its virtual IPs. Absent before 2.1.</summary>
    public IReadOnlyDictionary<string, FeedAddress> TaggedAddresses { get; init; } = ReadOnlyDictionary<string, FeedAddress>.Empty;

    public FeedProxy Proxy { get; init; } = new();

    /// <summary>That of the registration, or else of the agent's node.</summary>
    public FeedLocality? Locality { get; init; }
}

[MeshRecord]
public sealed partial record FeedAddress
{
    public string Address { get; init; } = string.Empty;

    public int Port { get; init; }
}

[MeshRecord]
public sealed partial record FeedProxy
{
    public string DestinationServiceName { get; init; } = string.Empty;

    [MeshField("DestinationServiceID")]
    public string DestinationServiceId { get; init; } = string.Empty;

    public string LocalServiceAddress { get; init; } = string.Empty;

    public int LocalServicePort { get; init; }

    public string LocalServiceSocketPath { get; init; } = string.Empty;

    public string Mode { get; init; } = string.Empty;

    [MeshField("MutualTLSMode")]
    public string MutualTlsMode { get; init; } = string.Empty;

    /// <summary>As users wrote it. <see cref="ProxySettings"/> reads it.</summary>
    public IReadOnlyDictionary<string, object?> Config { get; init; } = ReadOnlyDictionary<string, object?>.Empty;

    /// <summary>Only those of the registration. A proxy serves <see cref="ProxyFeed.Upstreams"/>.</summary>
    public IReadOnlyList<UpstreamDefinition> Upstreams { get; init; } = [];

    public MeshGatewayConfig MeshGateway { get; init; } = new();

    public TransparentProxyConfig TransparentProxy { get; init; } = new();

    public ExposeConfig Expose { get; init; } = new();

    public AccessLogsConfig AccessLogs { get; init; } = new();
}

[MeshRecord]
public sealed partial record FeedUpstream
{
    public UpstreamDefinition Upstream { get; init; } = new();

    /// <summary>Null for a prepared query, and with an <see cref="Error"/>.</summary>
    public DiscoveryChain? Chain { get; init; }

    [MeshField(Always = true)]
    public string Error { get; init; } = string.Empty;

    [MeshField("VirtualIPs", KeepEmpty = true)]
    public IReadOnlyList<string> VirtualIps { get; init; } = [];

    /// <summary>The text of each <see cref="Frontend"/> that leads to one of its instances. Absent before 2.1.</summary>
    public IReadOnlyList<string> Frontends { get; init; } = [];

    /// <summary>From its <c>service-defaults</c>. Absent before 2.1.</summary>
    public DestinationConfig? Destination { get; init; }
}

[MeshRecord]
public sealed partial record UpstreamDefinition
{
    public const string PreparedQuery = "prepared_query";

    [MeshField(Always = true)]
    public string DestinationType { get; init; } = string.Empty;

    public string DestinationNamespace { get; init; } = string.Empty;

    public string DestinationName { get; init; } = string.Empty;

    public string DestinationPeer { get; init; } = string.Empty;

    public string Datacenter { get; init; } = string.Empty;

    public string LocalBindAddress { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public int LocalBindPort { get; init; }

    public string LocalBindSocketPath { get; init; } = string.Empty;

    public string LocalBindSocketMode { get; init; } = string.Empty;

    /// <summary>As users wrote it. <see cref="UpstreamSettings"/> reads it.</summary>
    public IReadOnlyDictionary<string, object?> Config { get; init; } = ReadOnlyDictionary<string, object?>.Empty;

    [MeshField(Always = true)]
    public MeshGatewayConfig MeshGateway { get; init; } = new();
}

internal static class FeedDecoding
{
    /// <summary>Called by the generated decoder of <see cref="ProxyFeed.Entries"/>.</summary>
    public static ConfigEntry AsConfigEntry(this InputValue value) => MeshTree.DecodeEntry(value.AsObject(), strict: false);
}
