using System.Collections.Concurrent;
using Prometheus;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>Holds the series of each pair of services, and removes those of the pairs that are gone.</summary>
/// <remarks>
/// A proxy is not told when a caller is gone, so that shows only as a long time without calls. Prometheus has scraped the last values by
/// then. It marks the removed series as stale, and takes a later start from zero for the reset of a counter. The registry needs no
/// timer, because it sweeps when it grows and when it is read.
/// </remarks>
internal sealed class TrafficRegistry(MetricFactory factory, Counter denied, TimeProvider time)
{
    /// <summary>Above an hour, so that an hourly job keeps its series: <c>increase()</c> misses the first call of a new one.</summary>
    public static readonly TimeSpan IdleMax = TimeSpan.FromHours(2);

    private static readonly TimeSpan _sweepInterval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<(string Direction, string Source, string Destination), TrafficSeries> _pairs = new();

    // New series of a pair must wait until its old ones have left the collectors, which would otherwise give out the old ones.
    private readonly Lock _lock = new();
    private long _sweptAt = time.GetTimestamp();

    /// <returns>Series for which <see cref="TrafficSeries.TryUse"/> has succeeded.</returns>
    public TrafficSeries Use(string direction, string source, string destination)
    {
        var key = (direction, source, destination);
        if (_pairs.TryGetValue(key, out TrafficSeries? series) && series.TryUse())
        {
            return series;
        }

        lock (_lock)
        {
            SweepIfDue();
            if (!_pairs.TryGetValue(key, out series) || !series.TryUse())
            {
                series = new TrafficSeries(factory, denied, direction, source, destination);
                _pairs[key] = series;
            }

            return series;
        }
    }

    public void SweepIfDue()
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_sweptAt) < _sweepInterval)
            {
                return;
            }

            _sweptAt = time.GetTimestamp();
            foreach (var pair in _pairs)
            {
                if (pair.Value.Sweep(time, IdleMax))
                {
                    _pairs.TryRemove(pair);
                }
            }
        }
    }
}
