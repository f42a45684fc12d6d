using System.Collections.Concurrent;
using K8sConsul.Proxy.Transport;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>Counts each error that a proxy itself reports to a caller, and logs the first few of each kind.</summary>
internal sealed class FailureLog(ILogger logger, TimeProvider time)
{
    private const int Burst = 5;
    private const double LinesPerSecond = 0.1;

    // For one cause and all services together. Otherwise a proxy with hundreds of failing destinations would log every call.
    private const int CauseBurst = 50;
    private const double CauseLinesPerSecond = 1;

    private readonly ConcurrentDictionary<string, RateLimiter> _causeLimiters = new(StringComparer.Ordinal);

    public void Report(TrafficMetrics traffic, ProxyError error, string details) => Report(traffic, error.ToCode(), details);

    /// <param name="cause">The code of a <see cref="ProxyError"/>, or the code of a reason why there is no instance.</param>
    public void Report(TrafficMetrics traffic, string cause, string details)
    {
        if (Count(traffic, cause))
        {
            logger.CallFailed(traffic.Proxy, traffic.Direction, traffic.Destination, cause, details);
        }
    }

    /// <returns>Whether this error may be logged.</returns>
    public bool Count(TrafficMetrics traffic, string cause)
    {
        traffic.CountError(cause);
        return traffic.LogLimiterOf(cause, time).TryTake(LinesPerSecond, Burst)
            && _causeLimiters.GetOrAdd(cause, static (_, clock) => new RateLimiter(clock), time).TryTake(CauseLinesPerSecond, CauseBurst);
    }
}
