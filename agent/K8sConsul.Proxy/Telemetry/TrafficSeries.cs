using System.Collections.Concurrent;
using System.Globalization;
using K8sConsul.Timing;
using Prometheus;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>The exported series of one pair of services. Each is looked up once, at its first use, and all are removed together.</summary>
/// <remarks>Every use follows a successful <see cref="TryUse"/>, so no count goes to a series that has been removed.</remarks>
internal sealed class TrafficSeries(MetricFactory factory, Counter denied, string direction, string source, string destination)
{
    private const int Used = 0;
    private const int Idle = 1;
    private const int Removed = 2;

    private static readonly string[] _labels = ["direction", "source", "destination"];
    private static readonly HistogramConfiguration _seconds = new()
    {
        Buckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60],
    };

    /// <summary>Guarded by <see cref="_lock"/>.</summary>
    private readonly List<ChildBase> _exported = [];
    private readonly Lock _lock = new();
    private Gauge.Child? _open;
    private int _state = Used;
    private int _holders;

    /// <summary>When a sweep last found it in use.</summary>
    private long _usedAt;

    public Counter.Child ReceivedBytes => field ??= NewCounter("tcp_received_bytes_total", "Bytes from the source.");

    public Counter.Child SentBytes => field ??= NewCounter("tcp_sent_bytes_total", "Bytes to the source.");

    public Counter.Child FailedRequests =>
        field ??= NewCounter("failed_requests_total", "Requests that ended with a server error, or whose callers gave up waiting.");

    public Counter.Child Retries => field ??= NewCounter("retries_total", "Repeated requests.");

    public Counter.Child ConnectFailures => field ??= NewCounter("connect_failures_total", "Failed attempts to reach an instance.");

    public Counter.Child RefusedRetries => field ??= NewCounter("retries_refused_total", "Retries that the retry budget did not allow.");

    public Counter.Child Ejections => field ??= NewCounter("ejections_total", "Instances ejected because they fail or hang.");

    public Counter.Child Overflows => field ??= NewCounter("overflows_total", "Connections and requests refused by a limit.");

    /// <summary>For the log lines of each cause of errors.</summary>
    public ConcurrentDictionary<string, RateLimiter> LogLimiters => field ??= new(StringComparer.Ordinal);

    private ConcurrentDictionary<(int Status, int GrpcStatus), Counter.Child> Requests => field ??= new();

    private ConcurrentDictionary<string, Counter.Child> Errors => field ??= new(StringComparer.Ordinal);

    private ConcurrentDictionary<string, Counter.Child> Denials => field ??= new(StringComparer.Ordinal);

    private Counter.Child Connections => field ??= NewCounter("tcp_connections_total", "Relayed connections.");

    private Gauge.Child Open => _open ??= Export(factory
        .CreateGauge(ProxyMetrics.Prefix + "tcp_open_connections", "Relayed connections that are open.", _labels)
        .WithLabels(direction, source, destination));

    private Histogram.Child Duration => field ??= Export(factory
        .CreateHistogram(ProxyMetrics.Prefix + "request_duration_seconds", "Time until the end of the response.", _labels, _seconds)
        .WithLabels(direction, source, destination));

    /// <returns>False if the series have been removed.</returns>
    public bool TryUse() => Volatile.Read(ref _state) == Used || Interlocked.CompareExchange(ref _state, Used, Idle) != Removed;

    public void Hold() => Interlocked.Increment(ref _holders);

    public void Release() => Interlocked.Decrement(ref _holders);

    /// <summary>Removes the series if no sweep has found them in use for <paramref name="idleMax"/>. For one caller at a time.</summary>
    /// <returns>Whether it has removed them.</returns>
    public bool Sweep(TimeProvider time, TimeSpan idleMax)
    {
        if (Interlocked.Exchange(ref _state, Idle) == Used || Volatile.Read(ref _holders) > 0 || _open?.Value > 0)
        {
            _usedAt = time.GetTimestamp();
            return false;
        }

        if (time.GetElapsedTime(_usedAt) < idleMax || Interlocked.CompareExchange(ref _state, Removed, Idle) != Idle)
        {
            return false;
        }

        lock (_lock)
        {
            _exported.ForEach(static child => child.Remove());
        }

        return true;
    }

    public IDisposable TrackConnection()
    {
        Connections.Inc();
        return Open.TrackInProgress();
    }

    public void CountRequest(int status, int? grpcStatus, TimeSpan duration)
    {
        Requests.GetOrAdd((status, grpcStatus ?? -1), static (key, self) => self.NewRequestCounter(key.Status, key.GrpcStatus), this).Inc();
        Duration.Observe(duration.TotalSeconds);
    }

    public void CountError(string cause) => Errors.GetOrAdd(cause, static (key, self) => self.NewErrorCounter(key), this).Inc();

    public void CountDenial(string rule) => Denials.GetOrAdd(rule, static (key, self) => self.NewDenialCounter(key), this).Inc();

    private Counter.Child NewRequestCounter(int status, int grpcStatus) => Export(factory
        .CreateCounter(ProxyMetrics.Prefix + "requests_total", "Completed HTTP requests.", [.. _labels, "code", "grpc_status"])
        .WithLabels(
            direction,
            source,
            destination,
            status.ToString(CultureInfo.InvariantCulture),
            grpcStatus < 0 ? string.Empty : grpcStatus.ToString(CultureInfo.InvariantCulture)));

    private Counter.Child NewErrorCounter(string cause) => Export(factory
        .CreateCounter(
            ProxyMetrics.Prefix + "errors_total", "Requests and connections that the proxy itself failed.", [.. _labels, "cause"])
        .WithLabels(direction, source, destination, cause));

    private Counter.Child NewDenialCounter(string rule) => Export(denied.WithLabels(source, destination, rule));

    private Counter.Child NewCounter(string name, string help) =>
        Export(factory.CreateCounter(ProxyMetrics.Prefix + name, help, _labels).WithLabels(direction, source, destination));

    private T Export<T>(T child)
        where T : ChildBase
    {
        lock (_lock)
        {
            _exported.Add(child);
        }

        return child;
    }
}
