namespace K8sConsul.Proxy.Upstreams;

/// <summary>Tells from the latencies of a cluster that its queues grow, before its callers begin to give up.</summary>
/// <remarks>
/// It compares groups of consecutive responses. A mix of quick and slow requests, or a step to a higher latency, does not rise from group
/// to group. A queue does, until even the quickest response is slower than the slowest one was.
/// </remarks>
internal sealed class QueueDetector
{
    private const int GroupResponsesMin = 8;
    private const int RisesMin = 3;
    private const double LaterGrowthMin = 0.05;

    private static readonly TimeSpan _groupTimeMin = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _growthMin = TimeSpan.FromMilliseconds(50);

    private Group _current;
    private TimeSpan _previousMean = TimeSpan.MaxValue;
    private TimeSpan _slowestBeforeRises;
    private int _rises;
    private bool _wasRaised;

    /// <returns>Whether the queues have been growing up to this response.</returns>
    public bool Add(TimeSpan latency, TimeSpan now)
    {
        _current = _current.Count == 0 ? new Group(now, 1, latency, latency, latency) : _current.With(latency);
        if (_current.Count < GroupResponsesMin || now - _current.Start < _groupTimeMin)
        {
            return false;
        }

        Group ended = _current;
        TimeSpan mean = ended.Sum / ended.Count;
        _rises = mean > _previousMean ? _rises + 1 : 0;
        _slowestBeforeRises = _rises == 0 ? ended.Slowest : _slowestBeforeRises;

        // Two rises by chance and then a step are no queue, so the latency must go on growing from its new level.
        bool isStillGrowing = _wasRaised && mean - _previousMean > _previousMean * LaterGrowthMin;
        _wasRaised = _rises > 0 && ended.Quickest > _slowestBeforeRises + _growthMin;
        _previousMean = mean;
        _current = default;
        return _rises >= RisesMin && _wasRaised && isStillGrowing;
    }

    private readonly record struct Group(TimeSpan Start, int Count, TimeSpan Sum, TimeSpan Quickest, TimeSpan Slowest)
    {
        public Group With(TimeSpan latency) =>
            new(Start, Count + 1, Sum + latency, latency < Quickest ? latency : Quickest, latency > Slowest ? latency : Slowest);
    }
}
