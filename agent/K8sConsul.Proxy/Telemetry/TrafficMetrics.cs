using System.Collections.Concurrent;
using System.Globalization;
using Prometheus;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>The series of one pair of services. Each is looked up once, at its first use.</summary>
internal sealed class TrafficMetrics(MetricFactory factory, string direction, string source, string destination)
{
    private static readonly string[] _labels = ["direction", "source", "destination"];
    private static readonly HistogramConfiguration _seconds = new()
    {
        Buckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60],
    };

    private readonly ConcurrentDictionary<(int Status, int GrpcStatus), Counter.Child> _requests = new();
    private readonly ConcurrentDictionary<string, Counter.Child> _errors = new(StringComparer.Ordinal);

    public string Direction => direction;

    public string Source => source;

    public string Destination => destination;

    /// <summary>The service whose proxy this is.</summary>
    public string Proxy => direction == "inbound" ? destination : source;

    public Counter.Child ReceivedBytes => field ??= NewCounter("tcp_received_bytes_total", "Bytes from the source.");

    public Counter.Child SentBytes => field ??= NewCounter("tcp_sent_bytes_total", "Bytes to the source.");

    public Counter.Child Retries => field ??= NewCounter("retries_total", "Repeated requests.");

    public Counter.Child ConnectFailures => field ??= NewCounter("connect_failures_total", "Failed attempts to reach an instance.");

    public Counter.Child Ejections => field ??= NewCounter("ejections_total", "Instances ejected after consecutive failures.");

    public Counter.Child Overflows => field ??= NewCounter("overflows_total", "Connections and requests refused by a limit.");

    private Counter.Child Connections => field ??= NewCounter("tcp_connections_total", "Relayed connections.");

    private Gauge.Child Open => field ??= factory
        .CreateGauge(ProxyMetrics.Prefix + "tcp_open_connections", "Relayed connections that are open.", _labels)
        .WithLabels(direction, source, destination);

    private Histogram.Child Duration => field ??= factory
        .CreateHistogram(ProxyMetrics.Prefix + "request_duration_seconds", "Time until the end of the response.", _labels, _seconds)
        .WithLabels(direction, source, destination);

    public IDisposable TrackConnection()
    {
        Connections.Inc();
        return Open.TrackInProgress();
    }

    /// <param name="grpcStatus">Null unless it is a gRPC call.</param>
    public void CountRequest(int status, int? grpcStatus, TimeSpan duration)
    {
        _requests.GetOrAdd((status, grpcStatus ?? -1), static (key, self) => self.NewRequestCounter(key.Status, key.GrpcStatus), this)
            .Inc();
        Duration.Observe(duration.TotalSeconds);
    }

    public void CountError(string cause) => _errors.GetOrAdd(cause, static (key, self) => self.NewErrorCounter(key), this).Inc();

    private Counter.Child NewRequestCounter(int status, int grpcStatus) => factory
        .CreateCounter(ProxyMetrics.Prefix + "requests_total", "Completed HTTP requests.", [.. _labels, "code", "grpc_status"])
        .WithLabels(
            direction,
            source,
            destination,
            status.ToString(CultureInfo.InvariantCulture),
            grpcStatus < 0 ? string.Empty : grpcStatus.ToString(CultureInfo.InvariantCulture));

    private Counter.Child NewErrorCounter(string cause) => factory
        .CreateCounter(
            ProxyMetrics.Prefix + "errors_total", "Requests and connections that the proxy itself failed.", [.. _labels, "cause"])
        .WithLabels(direction, source, destination, cause);

    private Counter.Child NewCounter(string name, string help) =>
        factory.CreateCounter(ProxyMetrics.Prefix + name, help, _labels).WithLabels(direction, source, destination);
}
