using System.Net;
using System.Net.Sockets;
using K8sConsul.Mesh;
using K8sConsul.Posix;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Gateways;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Compilation;

/// <summary>Compiles the agent's feed into a <see cref="ProxyConfig"/>.</summary>
/// <remarks>An invalid listener is left out with a warning. Refusing the whole feed would also hold back its intentions.</remarks>
internal sealed partial class ConfigCompiler
{
    /// <summary>With more implicit upstreams, watching them all from every pod would exhaust the agent's views.</summary>
    private const int EagerQueriesMax = 32;

    private readonly ProxyFeed _feed;
    private readonly FeedProxy _proxy;
    private readonly MeshEntry _mesh;
    private readonly ProxySettings _settings;
    private readonly RouteCompiler _routes;
    private readonly string _bindHost;
    private readonly Protocol _protocol;
    private readonly List<string> _warnings = [];
    private readonly List<ListenerConfig> _listeners = [];

    /// <summary>Those of the warnings that leave calls unserved.</summary>
    private readonly List<string> _defects = [];
    private RouteIndex _groups = RouteIndex.Empty;

    private ConfigCompiler(ProxyFeed feed)
    {
        // Only the compiler of a transparent proxy reads packed upstreams. The others read each upstream several times.
        bool isTransparent = feed.Service is { Kind: ServiceKinds.Sidecar, Proxy.Mode: "transparent" };
        _feed = feed.Upstreams is PackedUpstreams && !isTransparent ? feed with { Upstreams = [.. feed.Upstreams] } : feed;
        _proxy = feed.Service.Proxy;
        _mesh = feed.Entries.OfType<MeshEntry>().FirstOrDefault() ?? new();
        _settings = ReadSettings();
        _routes = new RouteCompiler(_feed, _warnings);
        _bindHost = _settings.BindAddress ?? (EndPoints.IsBindable(feed.Service.Address) ? feed.Service.Address : string.Empty);
        _protocol = ConfigValues.ProtocolOf(_settings.Protocol);
    }

    /// <exception cref="FormatException">The service is neither a sidecar nor an ingress gateway.</exception>
    public static ProxyConfig Compile(ProxyFeed feed) => Compile(feed, new MeshCompilers());

    /// <inheritdoc cref="Compile(ProxyFeed)"/>
    public static ProxyConfig Compile(ProxyFeed feed, MeshCompilers compilers)
    {
        try
        {
            return new ConfigCompiler(feed).Compile(compilers);
        }
        catch
        {
            // A compiler that has stopped halfway would take what it has not compiled for unchanged.
            compilers.Forget();
            throw;
        }
    }

    public static bool HasListener(FeedUpstream upstream) => upstream.Upstream is not { LocalBindPort: 0, LocalBindSocketPath: "" };

    private static void RequireLinux(string setting)
    {
        if (!HostSystem.UsesLinuxCalls)
        {
            throw new FormatException($"{setting} works only on Linux");
        }
    }

    private ProxyConfig Compile(MeshCompilers compilers)
    {
        string service = _feed.Service.Kind switch
        {
            ServiceKinds.ApiGateway => AddApiGateway(ModelOfEntries()),
            "connect-proxy" => AddSidecar(compilers),
            ServiceKinds.TerminatingGateway => AddTerminatingGateway(),
            ConfigEntryKinds.IngressGateway => AddGateway(),
            ServiceKinds.MeshGateway => AddMeshGateway(compilers.ServerNames),
            var kind => throw new FormatException($"a service of the kind \"{kind}\" cannot be run"),
        };
        return Complete(service, JwtProviderCompiler.Compile(_feed, _warnings));
    }

    /// <summary>Adds what all kinds of proxy have, once the listeners are known.</summary>
    private ProxyConfig Complete(string service, JwtProvider[] jwtProviders)
    {
        if (_settings.PrometheusAddress is { } metrics)
        {
            Add(ConfigKeys.PrometheusAddress, () => new MetricsListenerConfig(EndPoints.Bind(metrics)));
        }

        if (_feed.RateLimits.LimitsAnything() && _feed.Service.Kind != ServiceKinds.Sidecar)
        {
            _warnings.Add("the RateLimits of a gateway's own service-defaults have no effect; set them for the services behind it");
        }

        if (_mesh.ValidateClusters)
        {
            _warnings.Add("mesh: ValidateClusters has no effect, because every route has its clusters");
        }

        if (_mesh.Peering is { PeerThroughMeshGateways: true })
        {
            _warnings.Add("mesh: PeerThroughMeshGateways has no effect; the servers of peers must reach each other's HTTP API");
        }

        if (_feed.Service.Kind != ServiceKinds.Sidecar && !_listeners.Exists(static listener => listener.IsInbound))
        {
            _defects.Add($"the gateway has no listeners; check its {_feed.Service.Kind} entry");
        }

        return new ProxyConfig(service)
        {
            Kind = _feed.Service.Kind,
            ProxyId = _feed.Service.Id,
            Defect = _defects.FirstOrDefault(),
            Listeners = _listeners,
            Clusters = new ClusterTable(_routes.Clusters, _groups, _feed.Service.Kind == ServiceKinds.MeshGateway ? 0 : EagerQueriesMax),
            Normalization = _mesh.Http?.Incoming?.RequestNormalization,
            JwtProviders = jwtProviders,
            OutgoingTls = TlsPolicy.Of(_mesh.Tls?.Outgoing, _warnings),
            AccessLog = _proxy.AccessLogs.Enabled ? new AccessLogConfig(_proxy.AccessLogs, _warnings) : null,
            StatsTags = StatsTags.Parse(_settings.StatsTags ?? [], _warnings),
            Warnings = [.. _warnings.Distinct(StringComparer.Ordinal)],
        };
    }

    /// <summary>For a key that the proxy cannot enforce, the agent replaces the intentions by a denial. An agent of 2.0 does not.</summary>
    private ProxySettings ReadSettings()
    {
        bool isSidecar = _feed.Service.Kind == "connect-proxy";
        IntentionSource[] sources = [.. _feed.Entries.OfType<ServiceIntentionsEntry>().SelectMany(static entry => entry.Sources)];
        bool deniesAll = isSidecar && sources is [{ Name: MeshNames.Wildcard, Action: Intention.Deny }];
        string[] causes = [.. EscapeHatches.Inbound.Where(key => deniesAll && EscapeHatches.Find([key], _proxy.Config) is not null)];
        _defects.AddRange(causes.Select(static key =>
            $"this proxy denies all callers even while it is ready, because it cannot enforce {key}; "
            + "remove that key from the Config of its registration and of proxy-defaults"));
        _warnings.AddRange(_defects);
        var others = _proxy.Config.Where(pair => !causes.Contains(pair.Key, StringComparer.OrdinalIgnoreCase))
            .ToDictionary(StringComparer.Ordinal);
        return ProxySettings.Read(others, _feed.Service.Kind, _warnings);
    }

    private string AddSidecar(MeshCompilers compilers)
    {
        TimeSpan connectTimeout = ConfigValues.Timeout(_settings.LocalConnectTimeout) ?? ClusterConfig.DefaultConnectTimeout;
        if ((_settings.BindPort ?? _feed.Service.Port) is > 0 and int port)
        {
            Add("the public listener", () => PublicListener(port, connectTimeout));
        }

        foreach (ExposePath path in _proxy.Expose.Paths)
        {
            Add($"exposed path {path.Path}", () => new ExposeListenerConfig(
                EndPoints.Bind(_bindHost, path.ListenerPort),
                path.Path.Split('?')[0],
                ConfigValues.ProtocolOf(path.Protocol),
                new ApplicationConfig(EndPoints.Dial(_proxy.LocalServiceAddress, path.LocalPathPort), connectTimeout)));
        }

        DestinationCompiler? destinations = _proxy.Mode == "transparent" ? compilers.Destinations : null;
        destinations?.Update(_feed);
        foreach (FeedUpstream upstream in destinations?.ListenerUpstreams ?? _feed.Upstreams.Where(HasListener))
        {
            Add($"upstream {upstream.Upstream.DestinationName}", () => UpstreamListener(upstream));
        }

        if (destinations is not null)
        {
            Add("the transparent listener", () => TransparentListener(destinations));
            if (_listeners is [.., TransparentListenerConfig { Address: IPEndPoint address } transparent])
            {
                _listeners.Add(transparent with { Address = new IPEndPoint(IPAddress.IPv6Loopback, address.Port) });
            }
        }

        return _proxy.DestinationServiceName;
    }

    private PublicListenerConfig PublicListener(int port, TimeSpan connectTimeout)
    {
        EndPoint? local = _proxy.LocalServiceSocketPath.Length > 0 ? new UnixDomainSocketEndPoint(_proxy.LocalServiceSocketPath)
            : _proxy.LocalServicePort > 0 ? EndPoints.Dial(_proxy.LocalServiceAddress, _proxy.LocalServicePort)
            : null;
        Intention[] all = [.. _feed.Entries.OfType<ServiceIntentionsEntry>().SelectMany(static entry => entry.ToIntentions())];
        var intentions = new IntentionSet(_proxy.DestinationServiceName, all, _feed.DefaultAllow);
        int? headerKilobytes = _settings.MaxRequestHeadersKb;
        if (headerKilobytes > HeadLimits.KilobytesMax)
        {
            _warnings.Add($"max_request_headers_kb is limited to {HeadLimits.KilobytesMax}");
        }

        if (_proxy is { MutualTlsMode: "permissive", Mode: not "transparent" })
        {
            _warnings.Add("MutualTLSMode permissive has no effect outside transparent mode");
        }

        var targets = _feed.TargetPorts.Distinct().ToDictionary(static it => it, it => TargetPort(it, local, connectTimeout));
        ApplicationConfig application = targets.GetValueOrDefault(_proxy.LocalServicePort) ?? new ApplicationConfig(local, connectTimeout);
        return new PublicListenerConfig(EndPoints.Bind(_bindHost, port), _protocol, application, intentions)
        {
            Importers = PeerSet.ImportersOf(_proxy.DestinationServiceName, _feed),
            TargetPorts = targets,
            Tls = TlsPolicy.Of(_mesh.Tls?.Incoming, _warnings),
            HandshakeTimeout = ConfigValues.Timeout(_settings.HandshakeTimeout) ?? MeshTls.HandshakeTimeout,
            Timeouts = new RequestTimeouts(
                ConfigValues.Timeout(_settings.LocalRequestTimeout), ConfigValues.Timeout(_settings.LocalIdleTimeout)),
            ConnectionsMax = _settings.MaxInboundConnections,
            HeaderKilobytesMax = headerKilobytes,
            ExactGuards = _settings.ExactGuards,
            RateLimits = InboundRateLimits.Of(_proxy.DestinationServiceName, _feed.RateLimits, _protocol, _warnings),
            PermissivePort = _proxy is { MutualTlsMode: "permissive", Mode: "transparent" } ? _proxy.LocalServicePort : null,
            ForwardsClientCert = _mesh.Http?.SanitizeXForwardedClientCert != true,
        };
    }

    /// <summary>
    /// A target port is dialed at the pod's IP, as Kubernetes does, so that a Service cannot expose what listens only on loopback. The
    /// service's own port is the pod's choice, and is tried at its <paramref name="local"/> address first.
    /// </summary>
    private ApplicationConfig TargetPort(int port, EndPoint? local, TimeSpan connectTimeout)
    {
        EndPoint atPod = EndPoints.Dial(_feed.Service.Address, port);
        return port == _proxy.LocalServicePort
            ? new ApplicationConfig(local, connectTimeout) { Fallback = atPod.Equals(local) ? null : atPod }
            : new ApplicationConfig(atPod, connectTimeout);
    }

    private UpstreamListenerConfig UpstreamListener(FeedUpstream upstream)
    {
        UpstreamDefinition definition = upstream.Upstream;
        EndPoint address = definition.LocalBindPort == 0
            ? new UnixDomainSocketEndPoint(definition.LocalBindSocketPath)
            : EndPoints.Bind(definition.LocalBindAddress.Length > 0 ? definition.LocalBindAddress : "localhost", definition.LocalBindPort);
        UnixFileMode? mode =
            definition.LocalBindSocketMode is { Length: > 0 } octal ? (UnixFileMode)(Convert.ToInt32(octal, 8) & 0x1FF) : null;
        if (mode is not null && address is UnixDomainSocketEndPoint)
        {
            RequireLinux("LocalBindSocketMode");
        }

        return new UpstreamListenerConfig(address, _routes.Compile(upstream), mode);
    }

    private TransparentListenerConfig TransparentListener(DestinationCompiler destinations)
    {
        RequireLinux("transparent mode");
        _groups = destinations.Groups;
        int port = _proxy.TransparentProxy.OutboundListenerPort is > 0 and int given ? given : TransparentListenerConfig.DefaultPort;
        return new TransparentListenerConfig(
            EndPoints.Bind("localhost", port), destinations.Table, _mesh.TransparentProxy.MeshDestinationsOnly);
    }

    private string AddGateway()
    {
        IngressGatewayEntry gateway = _feed.Entries.OfType<IngressGatewayEntry>().FirstOrDefault() ?? new();
        var edge = EdgeSettings.Of(gateway.Forwarding, _settings);
        foreach (IngressListener listener in gateway.Listeners)
        {
            AddAtGatewayAddresses($"ingress listener {listener.Port}", listener.Port, address => new IngressListenerConfig(
                address,
                ConfigValues.ProtocolOf(listener.Protocol),
                GatewayTls(gateway.Tls, listener),
                edge,
                [.. VirtualHosts(listener, gateway.Defaults ?? new()).OrderBy(host => host.Rank).ThenBy(host => -host.Pattern.Length)]));
        }

        return _feed.Service.Service;
    }

    private IEnumerable<VirtualHost> VirtualHosts(IngressListener listener, IngressServiceDefaults defaults) =>
        from service in listener.Services
        orderby service.Name == "*"
        from upstream in _feed.Upstreams
        where service.Name == "*" ? upstream.Chain?.Protocol == listener.Protocol : upstream.Upstream.DestinationName == service.Name
        let table = _routes.Compile(upstream, service with
        {
            MaxConnections = service.MaxConnections > 0 ? service.MaxConnections : defaults.MaxConnections,
            MaxPendingRequests = service.MaxPendingRequests > 0 ? service.MaxPendingRequests : defaults.MaxPendingRequests,
            MaxConcurrentRequests = service.MaxConcurrentRequests > 0 ? service.MaxConcurrentRequests : defaults.MaxConcurrentRequests,
            PassiveHealthCheck = service.PassiveHealthCheck ?? defaults.PassiveHealthCheck,
        })
        from host in service.Hosts.DefaultIfEmpty($"{table.Name}.ingress.*")
        select new VirtualHost(host, table);

    private TlsPolicy? GatewayTls(GatewayTlsConfig shared, IngressListener listener)
    {
        GatewayTlsConfig own = listener.Tls ?? shared;
        if (IngressSds.IsNeededBy(listener, shared))
        {
            throw new FormatException("certificates from SDS are not supported");
        }

        var merged = new DirectionalTlsConfig
        {
            TlsMinVersion = own.TlsMinVersion.Length > 0 ? own.TlsMinVersion : shared.TlsMinVersion,
            TlsMaxVersion = own.TlsMaxVersion.Length > 0 ? own.TlsMaxVersion : shared.TlsMaxVersion,
            CipherSuites = own.CipherSuites.Count > 0 ? own.CipherSuites : shared.CipherSuites,
        };
        return own.Enabled || shared.Enabled ? TlsPolicy.Of(merged, _warnings) : null;
    }

    /// <summary>Adds one listener for each of the gateway's addresses.</summary>
    /// <param name="port">Null for the ports of the addresses.</param>
    private void AddAtGatewayAddresses(string name, int? port, Func<IPEndPoint, ListenerConfig> compile)
    {
        foreach (IPEndPoint address in GatewayAddresses.Of(_feed.Service, _settings, _warnings, port))
        {
            Add(name, () => compile(address));
        }
    }

    private void Add(string name, Func<ListenerConfig> compile)
    {
        try
        {
            ListenerConfig listener = compile();
            _listeners.Add(_listeners.Exists(other => other.Address.Equals(listener.Address))
                ? throw new FormatException($"another listener has the address {listener.Address}")
                : listener);
        }
        catch (Exception failure) when (failure is FormatException or ArgumentException or OverflowException)
        {
            _defects.Add($"{name} is not served: {failure.Message}");
            _warnings.Add(_defects[^1]);
        }
    }
}
