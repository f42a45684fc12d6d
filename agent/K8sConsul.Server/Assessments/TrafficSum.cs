using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>Adds up the traffic rows of many proxies.</summary>
internal sealed class TrafficSum
{
    private readonly long[] _latency = new long[LatencyBuckets.Count];
    private double _rate;
    private long _calls;
    private long _succeeded;
    private long _applicationErrors;
    private long _denied;
    private long _limited;
    private long _failed;

    public bool IsEmpty => _calls == 0;

    public void Add(TrafficRow row)
    {
        long calls = row.Succeeded + row.ApplicationErrors + row.Denied + row.Failed;
        _rate += (double)calls / row.Seconds;
        _calls += calls;
        _succeeded += row.Succeeded;
        _applicationErrors += row.ApplicationErrors;
        _denied += row.Denied;
        _limited += row.Limited;
        _failed += row.Failed;
        for (int index = 0; index < row.Latency.Length; index++)
        {
            _latency[index] += row.Latency[index];
        }
    }

    /// <summary>The sum must not be empty.</summary>
    public TrafficStats Stats() => new(
        _rate, _calls, (double)_succeeded / _calls, _applicationErrors, _denied, _failed, Latency(0.5), Latency(0.95), Latency(0.99))
    {
        Limited = _limited,
    };

    private double? Latency(double rank) => LatencyBuckets.Quantile(_latency, rank) is { } exact ? Math.Round(exact, 3) : null;
}
