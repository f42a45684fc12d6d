using System.Diagnostics;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Gateways;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Gateways.Mesh;
using K8sConsul.Proxy.Gateways.Terminating;
using K8sConsul.Proxy.Jwt;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Upstreams;
using K8sConsul.Timing;

namespace K8sConsul.Proxy;

/// <summary>Serves the traffic of one service from the last snapshot that it was given. It never calls the agent.</summary>
internal sealed class DataPlane : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly LongWork _reports = new();
    private readonly ProxyRuntime _runtime;
    private readonly ListenerSet _listeners;
    private readonly CertificateStore _certificates;
    private Dictionary<ApplicationConfig, Application> _applications = [];
    private ServiceContext? _service;
    private ClusterSet? _clusters;
    private ProxySnapshot? _snapshot;

    /// <summary>
    /// The upstreams of a configuration were all loaded once. One that is added later only delays its own calls: failing readiness
    /// for it would take a working pod out of service because of its agent or the servers.
    /// </summary>
    private bool _hasStarted;

    public DataPlane(ProxyRuntime runtime)
    {
        _runtime = runtime;
        Jobs = new JobBoard(runtime.Time);
        _listeners = new ListenerSet(runtime, Jobs);
        _certificates = new CertificateStore(runtime);
        Jobs.Probe(JobKinds.Listener, () => Config?.Defect);
        Jobs.Probe(JobKinds.ProxyCertificate, () => CertificateProblem() ?? FindExpiredCertificate(), "listeners");
        Jobs.Probe(JobKinds.ProxyConfig, () => _service?.Links.Problems is [var first, ..] ? first : null, "linked services");
        Jobs.Probe(JobKinds.JwtKeys, () => _service?.Jwt.FindKeyProblem());
    }

    /// <summary>The outcomes of this service's work, for its reports.</summary>
    public JobBoard Jobs { get; }

    public ProxyConfig? Config => _service?.Config;

    public bool HasExpiredCertificate => _snapshot?.Credentials?.Expires <= _runtime.Time.GetUtcNow();

    /// <inheritdoc cref="ListenerSet.SocketCount"/>
    public int SocketCount => _listeners.SocketCount;

    /// <summary>What keeps the proxy from serving; null when it is ready.</summary>
    public string? NotReady()
    {
        lock (_lock)
        {
            return _snapshot is { ServesWithoutAgent: true } ? _listeners.Error
                : _snapshot?.Credentials is not { } credentials ? "waiting for the configuration and the certificates"
                : credentials.Expires <= _runtime.Time.GetUtcNow() ? "the certificate has expired"
                : !_hasStarted && FindAwaited() is { } late ? $"waiting for {late.Config.Query.Name}"
                : _listeners.Error;
        }
    }

    /// <inheritdoc cref="GatewayReport.CertificateProblem"/>
    public string? CertificateProblem() =>
        GatewayReport.CertificateProblem(Config?.Listeners.OfType<ApiListenerConfig>() ?? [], _certificates);

    /// <inheritdoc cref="JwtVerifiers.LoadKeys"/>
    public string[] LoadJwtKeys() => _service?.Jwt.LoadKeys() ?? [];

    /// <inheritdoc cref="GatewayFacts.Of"/>
    public PartFact[] Facts() => Config is { } config ? GatewayFacts.Of(config, _listeners.Errors, _certificates) : [];

    /// <summary>The report compiles the destinations that it lists, which takes too long for a socket thread.</summary>
    public Task<ServiceStatus?> StatusAsync(CancellationToken cancellationToken) => _reports.QueueAsync(Status, cancellationToken);

    /// <inheritdoc cref="RequestExplainer.ExplainAsync"/>
    public Task<Explanation> ExplainAsync(ExplainRequest request, Link link) =>
        RequestExplainer.ExplainAsync(request, [.. Config?.Listeners.OfType<ApiListenerConfig>() ?? []], _listeners, link);

    /// <returns>Null before the first snapshot.</returns>
    public ServiceStatus? Status()
    {
        ServiceReport? report;
        lock (_lock)
        {
            report = _snapshot is null ? null : new ServiceReport(_snapshot, _clusters?.Current, _certificates);
        }

        return report?.Build();
    }

    /// <summary>When this returns, what the new intentions deny has been aborted.</summary>
    public void Apply(ProxySnapshot snapshot)
    {
        lock (_lock)
        {
            ProxyConfig? previous = Config;
            if (_service is null || _service.Config.Service != snapshot.Config.Service)
            {
                // No connection may outlive the identity that it was authenticated with.
                _listeners.Update([]);
                RetirePools();
                _service = new ServiceContext(_runtime, snapshot, Jobs);
                _hasStarted = false;
            }
            else if (_service.Config.OutgoingTls != snapshot.Config.OutgoingTls)
            {
                RetirePools();
            }

            _snapshot = snapshot;
            _service.Update(snapshot);
            _listeners.Suspend(snapshot.RefusesCallers);
            _clusters ??= new ClusterSet(_service);
            _clusters.Update(snapshot);
            if (!ReferenceEquals(previous, snapshot.Config))
            {
                Configure(_service, _clusters.Current, previous);
            }

            _hasStarted = _hasStarted || (snapshot.Credentials is not null && FindAwaited() is null);
            if (snapshot.Credentials is { } credentials)
            {
                _runtime.Metrics.CertificateExpiry.WithLabels(snapshot.Config.Service).Set(credentials.Expires.ToUnixTimeSeconds());
            }
        }
    }

    /// <inheritdoc cref="CertificateStore.Polling"/>
    internal Task CertificatePolling => _certificates.Polling;

    public void ReloadFiles() => _certificates.Reload();

    /// <inheritdoc cref="ListenerSet.DrainAsync"/>
    public Task DrainAsync(bool inboundOnly) => _listeners.DrainAsync(inboundOnly);

    public async ValueTask DisposeAsync()
    {
        await _listeners.DisposeAsync();
        _certificates.Dispose();
        lock (_lock)
        {
            RetirePools();
        }
    }

    /// <summary>Keeps the values of the keys that stay, so that a change does not close unrelated connections.</summary>
    private static Dictionary<TKey, T> Reconcile<TKey, T>(
        Dictionary<TKey, T> old, IEnumerable<TKey> keys, Func<TKey, T> create, Action<T> retire)
        where TKey : notnull
    {
        Dictionary<TKey, T> next = keys.Distinct().ToDictionary(static key => key, key => old.GetValueOrDefault(key) ?? create(key));
        foreach (TKey key in old.Keys.Where(key => !next.ContainsKey(key)))
        {
            retire(old[key]);
        }

        return next;
    }

    private string? FindExpiredCertificate() => _certificates.Current
        .Where(pair => pair.Value.Expires <= _runtime.Time.GetUtcNow())
        .Select(static pair => $"certificate {pair.Key} has expired")
        .FirstOrDefault();

    private Cluster? FindAwaited() => _clusters?.Current.All
        .Where(cluster => !cluster.IsLoaded && Config!.Clusters.IsEager(cluster.Config.Query))
        .MinBy(static cluster => cluster.Config.Query.Name, StringComparer.Ordinal);

    private void Configure(ServiceContext service, ClusterLookup clusters, ProxyConfig? previous)
    {
        ProxyConfig config = service.Config;
        foreach (string warning in config.WarningsSince(previous))
        {
            _runtime.Logger.ConfigWarning(config.Service, warning);
        }

        IEnumerable<ApplicationConfig> ports = config.Listeners
            .OfType<PublicListenerConfig>().SelectMany(static listener => listener.TargetPorts.Values.Append(listener.Application))
            .Concat(config.Listeners.OfType<ExposeListenerConfig>().Select(static listener => listener.Application));
        _applications = Reconcile(_applications, ports, port => new Application(port, _runtime), static old => old.Retire());
        _runtime.StatsTags = config.StatsTags;
        _certificates.Update(config.Listeners);
        service.Jwt = service.Jwt.Update(config.JwtProviders, VerifierOf);
        service.Calls.Forget(UpstreamsOf(previous).Except(UpstreamsOf(config), StringComparer.Ordinal));
        var router = new Router(service, clusters);
        _listeners.Update([.. config.Listeners.Select(listener => (listener, HandlerOf(listener, router, clusters, service)))]);
    }

    /// <summary>The destinations that have a listener of their own, as they are spelt in reports.</summary>
    private static IEnumerable<string> UpstreamsOf(ProxyConfig? config) => (config?.Listeners ?? [])
        .OfType<UpstreamListenerConfig>()
        .Select(static listener => CallCounters.NameOf(listener.Upstream.Name, listener.Upstream.Place));

    private JwtVerifier VerifierOf(JwtProvider provider, JwtVerifier? earlier) =>
        new(provider, (field, path) => PemFiles.ReadBytes(field, path, _runtime.TlsDirectories), _runtime.Time, _runtime.Logger, earlier);

    private ListenerHandler HandlerOf(
        ListenerConfig listener, Router router, ClusterLookup clusters, ServiceContext service) => listener switch
    {
        PublicListenerConfig config => new PublicHandler(config, new SidecarTarget(config, _applications, service), service),
        TerminatingListenerConfig config => new TerminatingHandler(config, clusters, service),
        ExposeListenerConfig config => new ExposeHandler(config, _applications[config.Application], service.Config.Service, _runtime),
        UpstreamListenerConfig config => new UpstreamHandler(config.Upstream, router),
        TransparentListenerConfig config => new TransparentHandler(config, router, service),
        IngressListenerConfig config => new IngressHandler(config, router, service),
        ApiListenerConfig config => new ApiHandler(config, _certificates, router, service),
        MeshListenerConfig config => new MeshGatewayHandler(config, clusters, service),
        MetricsListenerConfig => MetricsEndpoint.Create(_runtime),
        _ => throw new UnreachableException(),
    };

    private void RetirePools()
    {
        _clusters?.Retire();
        _applications.Values.ToList().ForEach(static application => application.Retire());
        _clusters = null;
        _applications = [];
    }
}
