using System.Runtime.CompilerServices;
using K8sConsul.Timing;

namespace K8sConsul.Metrics;

/// <summary>The time-based part of the registry: it ends intervals, drops old data, and reports the rest.</summary>
public sealed partial class MetricsRegistry
{
    // Guarded by _gate: the finished intervals, oldest first, and the start of the current one.
    private readonly Queue<MetricsInterval> _finished = new();
    private readonly ChangeSignal _ended = new();
    private DateTimeOffset _currentStart;
    private DateTimeOffset _nextStep;
    private ITimer? _timer;

    /// <summary>Starts the timer that ends intervals. Without it, an interval ends only when the metrics are read.</summary>
    public void Start()
    {
        _timer = _time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Rearm();
    }

    public void Dispose() => _timer?.Dispose();

    /// <summary>The last finished interval, or the current one if none has finished yet.</summary>
    public MetricsInterval Latest()
    {
        lock (_gate)
        {
            Advance();
            return _finished.TryPeek(out _) ? _finished.Last() : Current(reset: false);
        }
    }

    /// <summary>The finished intervals that are kept, oldest first.</summary>
    public IReadOnlyList<MetricsInterval> Finished()
    {
        lock (_gate)
        {
            Advance();
            return [.. _finished];
        }
    }

    /// <summary>Yields every interval that ends from now on. A consumer that falls more than a minute behind misses some.</summary>
    public async IAsyncEnumerable<MetricsInterval> FollowAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        (MetricsInterval[] finished, Task ended) = ReadFinished();
        while (true)
        {
            MetricsInterval? last = finished.LastOrDefault();
            await ended.WaitAsync(cancellationToken).ConfigureAwait(false);
            (finished, ended) = ReadFinished();
            foreach (MetricsInterval interval in finished.Skip(Array.IndexOf(finished, last) + 1))
            {
                yield return interval;
            }
        }
    }

    /// <returns>The finished intervals, and a task that completes with the next one.</returns>
    private (MetricsInterval[] Finished, Task Ended) ReadFinished()
    {
        lock (_gate)
        {
            Advance();
            return ([.. _finished], _ended.Next);
        }
    }

    /// <summary>
    /// The totals since the start. Gauges and the counters of families are left out after they have been idle for the retention time.
    /// Other counters and samples never are, because Prometheus sees no increase in a series that begins with its first event.
    /// </summary>
    /// <param name="ranks">The quantiles wanted, between 0 and 1.</param>
    public MetricsTotals Totals(ReadOnlySpan<double> ranks)
    {
        lock (_gate)
        {
            Advance();
            _collect?.Invoke();
            long now = Now;
            var gauges = new List<GaugeValue>();
            var counters = new List<TotalValue>();
            var samples = new List<TotalValue>();
            foreach (Instrument instrument in Sorted())
            {
                switch (instrument)
                {
                    case Gauge gauge:
                        gauge.Poll();
                        if (gauge.Value is { } value && !IsIdle(gauge.Updated, now))
                        {
                            gauges.Add(new GaugeValue(gauge.Identity, value));
                        }

                        break;
                    case AggregateInstrument aggregate when IsExported(aggregate, now):
                        Aggregate total = aggregate.Total();
                        (aggregate is Counter ? counters : samples).Add(new TotalValue(aggregate.Identity, total, aggregate.Quantiles(ranks)));
                        break;
                    default:
                        break;
                }
            }

            return new MetricsTotals(gauges, counters, samples);
        }
    }

    private bool IsExported(AggregateInstrument instrument, long now) =>
        instrument.IsAllowed && (!instrument.Expires || (instrument.Total() is { Count: > 0 } total && !IsIdle(total.Updated, now)));

    private bool IsIdle(long updated, long now) => _time.GetElapsedTime(updated, now) > Retention;

    /// <summary>A counter that was just created and has not been incremented yet does not count as unused.</summary>
    private bool IsUnused(Counter counter, long now)
    {
        lock (_gate)
        {
            return counter.Total() is { Count: > 0 } total && IsIdle(total.Updated, now);
        }
    }

    private IEnumerable<Instrument> Sorted() => _instruments.Values.OrderBy(instrument => instrument.Identity.Key, StringComparer.Ordinal);

    private DateTimeOffset StartOf(DateTimeOffset moment) =>
        new(moment.UtcTicks - (moment.UtcTicks % _options.Interval.Ticks), TimeSpan.Zero);

    private static DateTimeOffset NextStep(DateTimeOffset moment) =>
        new(moment.UtcTicks - (moment.UtcTicks % QuantileWindow.Step.Ticks) + QuantileWindow.Step.Ticks, TimeSpan.Zero);

    private void OnTimer()
    {
        lock (_gate)
        {
            Advance();
        }

        RemoveIdleCounters();
        Rearm();
    }

    /// <summary>Removes the counters of families that have not been incremented for the retention time.</summary>
    internal void RemoveIdleCounters()
    {
        ICounterFamily[] families;
        lock (_gate)
        {
            families = [.. _families];
        }

        long now = Now;
        foreach (ICounterFamily family in families)
        {
            family.RemoveIdle(counter => IsUnused(counter, now));
        }
    }

    /// <summary>
    /// Sets the timer to the next boundary of wall-clock time. It is computed each time, because the clock may be adjusted.
    /// </summary>
    private void Rearm()
    {
        TimeSpan period = ServesPrometheus ? QuantileWindow.Step : _options.Interval;
        long past = _time.GetUtcNow().UtcTicks % period.Ticks;

        // Timers count whole milliseconds and round down.
        _timer!.Change(period - TimeSpan.FromTicks(past) + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Ends the current interval if its time is over, or if the clock was set back.</summary>
    private void Advance()
    {
        DateTimeOffset now = _time.GetUtcNow();
        DateTimeOffset start = StartOf(now);
        if (start != _currentStart)
        {
            _finished.Enqueue(Current(reset: true));
            _currentStart = start;
            while (_finished.Count > _options.IntervalsMax - 1)
            {
                _finished.Dequeue();
            }

            _ended.Set();
        }

        if (now < _nextStep)
        {
            return;
        }

        int steps = (int)Math.Min((now - _nextStep) / QuantileWindow.Step, QuantileWindow.StepCount) + 1;
        _nextStep = NextStep(now);
        foreach (Instrument instrument in _instruments.Values)
        {
            (instrument as AggregateInstrument)?.AdvanceQuantiles(steps);
        }
    }

    private MetricsInterval Current(bool reset)
    {
        _collect?.Invoke();
        var gauges = new List<GaugeValue>();
        var counters = new List<AggregateValue>();
        var samples = new List<AggregateValue>();
        foreach (Instrument instrument in Sorted())
        {
            if (instrument is Gauge gauge)
            {
                gauge.Poll();
                if (gauge.ReadInterval(reset) is { } set)
                {
                    gauges.Add(new GaugeValue(gauge.Identity, set));
                }
            }
            else if (instrument is AggregateInstrument aggregate && (reset ? aggregate.Drain() : aggregate.Live()) is { Count: > 0 } value)
            {
                (aggregate is Counter ? counters : samples).Add(new AggregateValue(aggregate.Identity, value));
            }
        }

        return new MetricsInterval(_currentStart, _options.Interval, gauges, counters, samples);
    }
}
