using K8sConsul.Metrics;

namespace K8sConsul.Agent.Diagnostics;

/// <summary><c>status.*</c>: a diagnosis as gauges. Any problem that a check or a report can give has a series this way.</summary>
internal sealed class StatusMetrics
{
    /// <summary>A leader of a later release can name any number of kinds.</summary>
    private const int SeriesMax = 512;

    /// <summary>If the diagnosis hangs, its gauges must expire instead of repeating an old result.</summary>
    private static readonly TimeSpan _ageMax = TimeSpan.FromMinutes(2);

    private readonly MetricsRegistry _registry;

    // Only Publish uses it.
    private readonly HashSet<Series> _registered = [];
    private volatile Result? _last;

    public StatusMetrics(MetricsRegistry registry)
    {
        _registry = registry;
        registry.Gauge("status.verdict", () => Current?.Verdict);
    }

    private Result? Current => _last is { } last && _registry.Elapsed(last.Time, _registry.Now) < _ageMax ? last : null;

    /// <summary>A series begins with the first problem of its kind, and is 0 while there is none. Not thread-safe.</summary>
    public void Publish(Diagnosis diagnosis)
    {
        // An alert may select any kind, so effects count too.
        Dictionary<Series, int> counts = diagnosis.Findings
            .CountBy(static found => new Series(found.Part, found.Kind, found.Severity))
            .ToDictionary();

        // No agent sees all parts, so those that it cannot check do not count.
        int verdict = counts.Keys.Select(static series => series.Severity).DefaultIfEmpty().Max() switch
        {
            Severity.Down => 2,
            Severity.Degraded or Severity.Unknown => 1,
            _ => 0,
        };
        _last = new Result(_registry.Now, verdict, counts);
        foreach (Series series in counts.Keys)
        {
            if (_registered.Count < SeriesMax && _registered.Add(series))
            {
                _registry.Gauge(
                    "status.problems",
                    () => Current?.Counts.GetValueOrDefault(series),
                    new MetricLabel("part", series.Part),
                    new MetricLabel("kind", series.Kind),
                    new MetricLabel("severity", series.Severity.ToText()));
            }
        }
    }

    private sealed record Series(string Part, string Kind, Severity Severity);

    private sealed record Result(long Time, int Verdict, Dictionary<Series, int> Counts);
}
