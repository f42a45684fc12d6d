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

    private readonly ConcurrentDictionary<int, Counter.Child> _requests = new();

    public string Direction => direction;

    public string Source => source;

    public string Destination => destination;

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

    public void CountRequest(int status, TimeSpan duration)
    {
        _requests.GetOrAdd(status, static (code, self) => self.NewRequestCounter(code), this).Inc();
        Duration.Observe(duration.TotalSeconds);
    }

    private Counter.Child NewRequestCounter(int status) => factory
        .CreateCounter(ProxyMetrics.Prefix + "requests_total", "Completed HTTP requests.", [.. _labels, "code"])
        .WithLabels(direction, source, destination, status.ToString(CultureInfo.InvariantCulture));

    private Counter.Child NewCounter(string name, string help) =>
        factory.CreateCounter(ProxyMetrics.Prefix + name, help, _labels).WithLabels(direction, source, destination);
}
