using System.Globalization;
using K8sConsul.Timing;

namespace K8sConsul.Metrics;

/// <summary>
/// All metrics of one agent. As in go-metrics, gauges, counters and samples are aggregated over intervals of ten seconds, and the intervals
/// of the last minute are kept.
/// </summary>
/// <remarks>
/// Callers get an instrument once, by name and labels, and then use it without a lookup. Observations add up in the instrument, and the
/// registry drains them at the end of each interval. Lock order: first a counter family's lock, then the registry's.
/// </remarks>
public sealed partial class MetricsRegistry : IDisposable
{
    private readonly MetricsOptions _options;
    private readonly TimeProvider _time;
    private readonly double _millisecondsPerTick;
    private readonly Lock _gate = new();

    // Guarded by _gate.
    private readonly Dictionary<string, Instrument> _instruments = new(StringComparer.Ordinal);
    private readonly List<ICounterFamily> _families = [];
    private Action? _collect;
    private PrefixFilter _filter;
    private volatile IMetricsSink? _sink;

    public MetricsRegistry(MetricsOptions options, TimeProvider time)
    {
        _options = options;
        _time = time;
        _millisecondsPerTick = 1000.0 / time.TimestampFrequency;
        _filter = options.Filter;
        Started = time.GetTimestamp();
        _currentStart = StartOf(time.GetUtcNow());
        _nextStep = NextStep(time.GetUtcNow());
    }

    /// <summary>Creates a registry that nobody reads, for components that run without an agent.</summary>
    public static MetricsRegistry Unread() => new(new MetricsOptions(), StoppedClock.Instance);

    /// <summary>When the registry was created, on its monotonic clock.</summary>
    public long Started { get; }

    /// <summary>An optional sink that also receives every observation. It is set once at startup.</summary>
    public IMetricsSink? Sink
    {
        get => _sink;
        set => _sink = value;
    }

    /// <summary>The current timestamp, to pass to <see cref="Sample.Since"/> later.</summary>
    public long Now => _time.GetTimestamp();

    /// <summary>Whether totals are kept for Prometheus.</summary>
    public bool ServesPrometheus => _options.PrometheusRetention > TimeSpan.Zero;

    private string Prefix => _options.Prefix.Length == 0 ? string.Empty : _options.Prefix + ".";

    private TimeSpan Retention => ServesPrometheus ? _options.PrometheusRetention : _options.Interval * _options.IntervalsMax;

    /// <summary>A counter with fixed labels. Prometheus gets it from now on, also while it is zero or idle.</summary>
    /// <param name="isHot">Whether many threads record observations at once.</param>
    public Counter Counter(string name, bool isHot = false, params ReadOnlySpan<MetricLabel> labels)
    {
        var identity = new MetricIdentity(Prefix, name, labels);
        return Find(identity, () => new Counter(this, identity, isHot));
    }

    /// <param name="isHot">Whether many threads record observations at once.</param>
    public Sample Sample(string name, bool isHot = false, params ReadOnlySpan<MetricLabel> labels)
    {
        var identity = new MetricIdentity(Prefix, name, labels);
        return Find(identity, () => new Sample(this, identity, isHot, ServesPrometheus));
    }

    /// <summary>A gauge that is set by its owner.</summary>
    public Gauge Gauge(string name, params ReadOnlySpan<MetricLabel> labels) => Gauge(name, read: null, labels);

    /// <summary>A gauge that is polled when the metrics are read.</summary>
    /// <param name="read">Must be cheap and must not throw. It returns null when there is no value at the moment.</param>
    public Gauge Gauge(string name, Func<float?>? read, params ReadOnlySpan<MetricLabel> labels)
    {
        string host = _options.HostName.Length == 0 ? string.Empty : _options.HostName + ".";
        var identity = new MetricIdentity(Prefix + host, name, labels);
        return Find(identity, () => new Gauge(this, identity, read));
    }

    /// <summary>Counters whose labels come from requests.</summary>
    public CounterFamily<TKey> Counters<TKey>(string name, Func<TKey, MetricLabel[]> labels)
        where TKey : notnull => Counters(_ => name, labels);

    /// <summary>Counters whose names are computed from a key at run time.</summary>
    public CounterFamily<TKey> Counters<TKey>(Func<TKey, string> name, Func<TKey, MetricLabel[]> labels)
        where TKey : notnull
    {
        var family = new CounterFamily<TKey>(this, name, labels);
        lock (_gate)
        {
            _families.Add(family);
        }

        return family;
    }

    /// <summary>Adds a step that runs whenever the metrics are read, to bring counts into counters that are kept elsewhere.</summary>
    /// <param name="collect">Must be cheap and must not throw. It never runs twice at once.</param>
    public void OnRead(Action collect)
    {
        lock (_gate)
        {
            _collect += collect;
        }
    }

    /// <summary>Replaces the prefix filter, also for existing instruments.</summary>
    public void Use(PrefixFilter filter)
    {
        lock (_gate)
        {
            _filter = filter;
            foreach (Instrument instrument in _instruments.Values)
            {
                instrument.IsAllowed = filter.Allows(instrument.Identity.Name);
            }
        }
    }

    /// <summary>Converts a timestamp of the registry's monotonic clock to wall-clock time.</summary>
    public DateTimeOffset WallClock(long timestamp) => _time.GetUtcNow() - _time.GetElapsedTime(timestamp);

    /// <summary>The time between two timestamps of the registry's monotonic clock.</summary>
    public TimeSpan Elapsed(long from, long to) => _time.GetElapsedTime(from, to);

    internal double Milliseconds(long ticks) => ticks * _millisecondsPerTick;

    /// <summary>Called by an instrument's constructor, while the registry's lock is held.</summary>
    internal bool Allows(MetricIdentity identity) => _filter.Allows(identity.Name);

    /// <summary>A counter of a family, which is exported only while it is in use.</summary>
    internal Counter ExpiringCounter(string name, ReadOnlySpan<MetricLabel> labels)
    {
        var identity = new MetricIdentity(Prefix, name, labels);
        return Find(identity, () => new Counter(this, identity, isHot: false) { Expires = true });
    }

    internal void Remove(Instrument instrument)
    {
        lock (_gate)
        {
            _instruments.Remove(instrument.Identity.Key);
        }
    }

    private T Find<T>(MetricIdentity identity, Func<T> make)
        where T : Instrument
    {
        lock (_gate)
        {
            if (_instruments.TryGetValue(identity.Key, out Instrument? known))
            {
                return known as T ?? throw new InvalidOperationException(
                    string.Create(CultureInfo.InvariantCulture, $"metric {identity} is a {known.GetType().Name} already"));
            }

            T made = make();
            _instruments.Add(identity.Key, made);
            return made;
        }
    }
}
