using System.Collections.ObjectModel;
using K8sConsul.Mesh;
using K8sConsul.Mesh.Serialization;

namespace K8sConsul.Proxy.Configuration;

/// <summary>The response of <c>/v1/agent/connect/proxy-config</c>. The agent has merged the central configuration into it.</summary>
[MeshRecord]
internal sealed partial record ProxyFeed
{
    public string Hash { get; init; } = string.Empty;

    public string Datacenter { get; init; } = string.Empty;

    public string TrustDomain { get; init; } = string.Empty;

    public bool DefaultAllow { get; init; }

    public FeedService Service { get; init; } = new();

    public IReadOnlyList<ConfigEntry> Entries { get; init; } = [];

    public IReadOnlyList<FeedUpstream> Upstreams { get; init; } = [];
}

[MeshRecord]
internal sealed partial record FeedService
{
    public string Kind { get; init; } = string.Empty;

    public string Service { get; init; } = string.Empty;

    public string Address { get; init; } = string.Empty;

    public int Port { get; init; }

    public FeedProxy Proxy { get; init; } = new();
}

[MeshRecord]
internal sealed partial record FeedProxy
{
    public string DestinationServiceName { get; init; } = string.Empty;

    public string LocalServiceAddress { get; init; } = string.Empty;

    public int LocalServicePort { get; init; }

    public string LocalServiceSocketPath { get; init; } = string.Empty;

    public string Mode { get; init; } = string.Empty;

    [MeshField("MutualTLSMode")]
    public string MutualTlsMode { get; init; } = string.Empty;

    public IReadOnlyDictionary<string, object?> Config { get; init; } = ReadOnlyDictionary<string, object?>.Empty;

    public TransparentProxyConfig TransparentProxy { get; init; } = new();

    public ExposeConfig Expose { get; init; } = new();

    public AccessLogsConfig AccessLogs { get; init; } = new();
}

[MeshRecord]
internal sealed partial record FeedUpstream
{
    public UpstreamDefinition Upstream { get; init; } = new();

    /// <summary>Null for a prepared query, and with an <see cref="Error"/>.</summary>
    public DiscoveryChain? Chain { get; init; }

    public string Error { get; init; } = string.Empty;

    [MeshField("VirtualIPs")]
    public IReadOnlyList<string> VirtualIps { get; init; } = [];
}

[MeshRecord]
internal sealed partial record UpstreamDefinition
{
    public const string PreparedQuery = "prepared_query";

    public string DestinationType { get; init; } = string.Empty;

    public string DestinationName { get; init; } = string.Empty;

    public string DestinationPeer { get; init; } = string.Empty;

    public string Datacenter { get; init; } = string.Empty;

    public string LocalBindAddress { get; init; } = string.Empty;

    public int LocalBindPort { get; init; }

    public string LocalBindSocketPath { get; init; } = string.Empty;

    public string LocalBindSocketMode { get; init; } = string.Empty;

    public IReadOnlyDictionary<string, object?> Config { get; init; } = ReadOnlyDictionary<string, object?>.Empty;
}

internal static class FeedDecoding
{
    /// <summary>Called by the generated decoder of <see cref="ProxyFeed.Entries"/>.</summary>
    public static ConfigEntry AsConfigEntry(this InputValue value) => MeshTree.DecodeEntry(value.AsObject(), strict: false);
}
