using K8sConsul.Agent.Local;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Proxies;

/// <summary>Converts parts of a registration to the records of a <see cref="ProxyFeed"/>.</summary>
internal static class FeedRecords
{
    public static UpstreamRecord ImplicitUpstream(string service) => new() { DestinationType = "service", DestinationName = service };

    public static UpstreamDefinition Of(UpstreamRecord upstream) => new()
    {
        DestinationType = upstream.DestinationType,
        DestinationNamespace = upstream.DestinationNamespace,
        DestinationName = upstream.DestinationName,
        DestinationPeer = upstream.DestinationPeer,
        Datacenter = upstream.Datacenter,
        LocalBindAddress = upstream.LocalBindAddress,
        LocalBindPort = upstream.LocalBindPort,
        LocalBindSocketPath = upstream.LocalBindSocketPath,
        LocalBindSocketMode = upstream.LocalBindSocketMode,
        Config = OpaqueProxyConfig.Parse(upstream.ConfigJson),
        MeshGateway = new() { Mode = upstream.MeshGateway.Mode },
    };
}
