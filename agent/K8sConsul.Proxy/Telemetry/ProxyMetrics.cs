using Prometheus;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>The metrics of a process. Label values come from certificates and configuration, never from requests.</summary>
internal sealed class ProxyMetrics
{
    public const string Prefix = "consul_proxy_";

    private readonly CollectorRegistry _registry = Prometheus.Metrics.NewCustomRegistry();
    private readonly TrafficRegistry _traffic;
    private readonly MetricFactory _factory;

    public ProxyMetrics(TimeProvider time)
    {
        _factory = Prometheus.Metrics.WithCustomRegistry(_registry);
        _factory.ExemplarBehavior = ExemplarBehavior.NoExemplars();
        Counter denied =
            _factory.CreateCounter(Prefix + "denied_total", "Connections and requests denied.", "source", "destination", "rule");
        _traffic = new TrafficRegistry(_factory, denied, time);
        HandshakeFailures = _factory.CreateCounter(Prefix + "handshake_failures_total", "Failed inbound TLS handshakes.", "service");
        Bugs = _factory.CreateCounter(Prefix + "internal_errors_total", "Unexpected exceptions.");
        DroppedAccessLogs = _factory.CreateCounter(Prefix + "access_logs_dropped_total", "Access log lines that were not written.");
        CertificateExpiry = _factory.CreateGauge(Prefix + "certificate_expiry_timestamp_seconds", "When the leaf expires.", "service");
        AgentUp = _factory.CreateGauge(Prefix + "agent_up", "1 if configuration, roots and leaf are being watched.", "service");
    }

    public Counter HandshakeFailures { get; }

    public Counter Bugs { get; }

    public Counter DroppedAccessLogs { get; }

    public Gauge CertificateExpiry { get; }

    public Gauge AgentUp { get; }

    public Gauge MergeUp => field ??= _factory.CreateGauge(Prefix + "merged_metrics_up", "1 if the application's metrics were read.");

    public Counter ShedConnections =>
        field ??= _factory.CreateCounter(Prefix + "shed_connections_total", "Connections that a gateway closed for lack of memory.");

    public Gauge KubernetesUp =>
        field ??= _factory.CreateGauge(Prefix + "kubernetes_up", "1 if an API gateway has read its current ConfigMap and Secret.");

    public Gauge ListenerCertificateExpiry => field ??= _factory.CreateGauge(
        Prefix + "listener_certificate_expiry_timestamp_seconds", "When a certificate of an API gateway's listener expires.", "name");

    public TrafficMetrics Inbound(string source, string destination) => new(_traffic, "inbound", source, destination);

    public TrafficMetrics Outbound(string source, string destination) => new(_traffic, "outbound", source, destination);

    public Task WriteAsync(Stream output, CancellationToken cancellationToken)
    {
        _traffic.SweepIfDue();
        return _registry.CollectAndExportAsTextAsync(output, cancellationToken);
    }
}
