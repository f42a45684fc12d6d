using K8sConsul.Timing;
using Prometheus;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>Counts the traffic of one pair of services. It may be kept, because it starts new series if its own are removed.</summary>
internal sealed class TrafficMetrics(TrafficRegistry registry, string direction, string source, string destination)
{
    private volatile TrafficSeries? _series;

    public string Direction => direction;

    public string Source => source;

    public string Destination => destination;

    /// <summary>The service whose proxy this is.</summary>
    public string Proxy => direction == "inbound" ? destination : source;

    /// <summary>It may be kept while the result of <see cref="TrackConnection"/> is not disposed.</summary>
    public Counter.Child ReceivedBytes => Series.ReceivedBytes;

    /// <inheritdoc cref="ReceivedBytes"/>
    public Counter.Child SentBytes => Series.SentBytes;

    public Counter.Child FailedRequests => Series.FailedRequests;

    public Counter.Child Retries => Series.Retries;

    public Counter.Child ConnectFailures => Series.ConnectFailures;

    public Counter.Child RefusedRetries => Series.RefusedRetries;

    public Counter.Child Ejections => Series.Ejections;

    public Counter.Child Overflows => Series.Overflows;

    private TrafficSeries Series
    {
        get
        {
            if (_series is not { } series || !series.TryUse())
            {
                series = registry.Use(direction, source, destination);
                _series = series;
            }

            return series;
        }
    }

    /// <summary>Keeps the series, however long they are idle, until <see cref="Release"/>.</summary>
    public void Hold() => Series.Hold();

    public void Release() => Series.Release();

    public IDisposable TrackConnection() => Series.TrackConnection();

    /// <param name="grpcStatus">Null unless it is a gRPC call.</param>
    public void CountRequest(int status, int? grpcStatus, TimeSpan duration) => Series.CountRequest(status, grpcStatus, duration);

    public void CountError(string cause) => Series.CountError(cause);

    /// <summary>Only for inbound traffic.</summary>
    public void CountDenial(string rule) => Series.CountDenial(rule);

    public RateLimiter LogLimiterOf(string cause, TimeProvider time) =>
        Series.LogLimiters.GetOrAdd(cause, static (_, clock) => new RateLimiter(clock), time);
}
