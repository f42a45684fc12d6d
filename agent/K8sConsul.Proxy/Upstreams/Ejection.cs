namespace K8sConsul.Proxy.Upstreams;

/// <summary>One stay of an instance out of service, and the schedule of the single calls that probe it meanwhile.</summary>
/// <param name="duration">It ends this long after its start or the last failed probe, unless probes end it earlier.</param>
/// <param name="round">1 for an instance that has not been ejected recently.</param>
/// <param name="siblingRate">The best <see cref="CallCounts.DeliveryRate"/> of a sibling at its start.</param>
internal sealed class Ejection(TimeSpan start, TimeSpan duration, int round, double siblingRate)
{
    /// <summary>Each follows the success of the one before at once, so they delay the return very little.</summary>
    private const int SuccessesMin = 5;

    private const int PauseSecondsMax = 4;

    /// <summary>A pause also lasts so many calls for each second. With few calls, probes would otherwise be most of them.</summary>
    private const int CallsPerPauseSecond = 5;

    private int _pauseSeconds = Math.Min(round, PauseSecondsMax);
    private TimeSpan _probeAt = TimeSpan.MaxValue;
    private long _probeAtCall;
    private int _successes;
    private bool _hasLastProbeSucceeded;

    public TimeSpan Start { get; } = start;

    public TimeSpan End { get; private set; } = start + duration;

    public double SiblingRate => siblingRate;

    /// <param name="calls">The number of all calls to the cluster so far.</param>
    public bool IsProbeDue(TimeSpan now, long calls) => now >= _probeAt && calls >= _probeAtCall;

    /// <summary>Starts the pause before the next probe. A probe starts one too, so that a probe which hangs needs no timeout.</summary>
    /// <param name="ejected">The number of ejected instances, which share the calls that may be probes.</param>
    public void Pause(TimeSpan now, long calls, int ejected)
    {
        _probeAt = now + TimeSpan.FromSeconds(_pauseSeconds);
        _probeAtCall = calls + ((long)_pauseSeconds * CallsPerPauseSecond * ejected);
        _pauseSeconds = Math.Min(2 * _pauseSeconds, PauseSecondsMax);
        _successes = _hasLastProbeSucceeded ? _successes : 0;
        _hasLastProbeSucceeded = false;
    }

    /// <returns>Whether enough probes in a row have succeeded.</returns>
    public bool NoteSuccess(TimeSpan now)
    {
        _hasLastProbeSucceeded = true;
        _probeAt = now;
        _probeAtCall = 0;
        return ++_successes >= SuccessesMin;
    }

    public void NoteFailure(TimeSpan now)
    {
        _successes = 0;
        End = now + duration;
    }
}
