using K8sConsul.Agent.Api;
using K8sConsul.Agent.Local;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Server.Catalog;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Proxies;

/// <summary>Makes a proxy's <see cref="ProxyFeed"/> from its registration and what the servers have sent for it.</summary>
internal sealed class ProxyFeedBuilder(ProxyInputs inputs, string datacenter, string trustDomain, CompiledDirectories directories)
{
    /// <inheritdoc cref="ProxyFeed.MeshGateway"/>
    public FeedMeshGateway? MeshGateway { get; init; }

    /// <summary>Makes the feed's JSON.</summary>
    /// <param name="registered">The proxy as it was registered.</param>
    /// <param name="proxy">With central configuration merged.</param>
    /// <param name="central">Null if central configuration is not merged.</param>
    /// <param name="held">The feed that the proxy has, if the agent still knows it.</param>
    /// <exception cref="ApiRefusedException">The inputs are incomplete, or a <c>Config</c> cannot be read.</exception>
    public EncodedFeed Build(ServiceRecord registered, ServiceRecord proxy, CentralConfig? central, EncodedFeed? held)
    {
        IReadOnlyList<ConfigEntry> intentions = inputs.Intentions.Entries;
        IReadOnlyList<FeedPeer> peers = inputs.Peers();
        if (DenialFor(proxy) is { } denial)
        {
            // The permissive mode would admit plaintext without looking at the intentions.
            intentions = [denial];
            proxy = proxy with { Proxy = proxy.Proxy! with { MutualTlsMode = "strict" } };

            // The denial is a local wildcard, which an intention for a peer would override.
            peers = [.. peers.Select(static peer => peer with { Exports = [] })];
        }

        var feed = new ProxyFeed
        {
            Datacenter = datacenter,
            TrustDomain = trustDomain,
            ListsMeshGateways = true,
            MeshGateway = MeshGateway,
            DefaultAllow = inputs.Intentions.AllowsByDefault,
            InheritsMutualTlsMode = string.IsNullOrEmpty(registered.Proxy?.MutualTlsMode),
            Peers = peers,
            RateLimits = inputs.Settings.Entries.OfType<ServiceDefaultsEntry>().FirstOrDefault()?.RateLimits ?? new(),
            TargetPorts = [.. proxy.PortMappings().Select(static mapping => mapping.TargetPort).Distinct().Order()],
            Entries =
            [
                .. intentions,
                .. inputs.JwtProviders,
                .. inputs.Settings.Entries.OfType<MeshEntry>(),
                .. inputs.Settings.Entries.OfType<TerminatingGatewayEntry>(),
                .. inputs.Settings.Entries.OfType<IngressGatewayEntry>().Select(IngressSds.Without),
            ],
            Links = FeedLinks.Of(inputs),
        };
        IReadOnlyList<byte[]> routes = proxy.Kind == ConfigEntryKinds.ApiGateway ? inputs.Routes.EncodedRoutes : [];
        var upstreams = new UpstreamListBuilder(inputs, registered, central, new UpstreamCompiler(datacenter, trustDomain));
        return new EncodedFeed(feed, Encode(proxy), routes, upstreams.Build(proxy, directories, held?.Upstreams ?? FeedList.Empty))
        {
            IsTransparent = proxy is { Kind: ServiceKinds.Sidecar, Proxy.Mode: "transparent" },
        };
    }

    /// <summary>The whole registration, as the agent's API shows it.</summary>
    private byte[] Encode(ServiceRecord proxy)
    {
        // Anti-entropy adds the virtual IP to the tagged addresses later, which is no reason to reconfigure. A gateway may listen
        // at the others.
        IEnumerable<TaggedAddress> bindable = proxy.TaggedAddresses.Where(tagged =>
            proxy.Kind != ServiceKinds.Sidecar && !tagged.Name.Contains("virtual", StringComparison.Ordinal));
        using var registration = new PooledBuffer();
        LocalJson.WriteService(new GoJsonWriter(registration, pretty: false), proxy with { TaggedAddresses = [.. bindable] }, datacenter);
        return registration.Span.ToArray();
    }

    private ServiceIntentionsEntry? DenialFor(ServiceRecord service) => service is { Kind: "connect-proxy", Proxy: { } proxy }
        ? UnenforcedSettings.DenialFor(proxy.DestinationServiceName, inputs.Entries)
            ?? UnenforcedSettings.DenialForProxy(proxy.DestinationServiceName, OpaqueProxyConfig.Parse(proxy.ConfigJson))
        : null;
}
