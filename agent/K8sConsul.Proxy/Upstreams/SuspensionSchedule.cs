namespace K8sConsul.Proxy.Upstreams;

/// <summary>Decides for how long a cluster's ejections are suspended.</summary>
internal sealed class SuspensionSchedule
{
    private static readonly TimeSpan _lengthMin = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _lengthMax = TimeSpan.FromMinutes(5);

    /// <summary>It is shorter than <see cref="_memory"/>, so that a series of trials does not start over.</summary>
    private static readonly TimeSpan _trialPauseMax = TimeSpan.FromMinutes(4);

    private static readonly TimeSpan _memory = TimeSpan.FromMinutes(5);

    private TimeSpan _end = -_memory;
    private TimeSpan _length;
    private TimeSpan _trialPause;

    public bool IsActive(TimeSpan now) => now < _end;

    /// <summary>Each attempt to eject again may overload the others again, so a suspension that recurs lasts longer.</summary>
    public void Start(TimeSpan now)
    {
        ForgetOldSuspensions(now);
        _length = Lengthen(_length, _lengthMax);
        _end = now + _length;
    }

    /// <summary>
    /// Starts a short suspension for an overload that is only suspected. Long polls cause the same suspicion for ever, so the pauses
    /// between trials grow. But trials never stop, because an overload may end at any time.
    /// </summary>
    /// <returns>False if the previous suspension is too recent.</returns>
    public bool TryStartTrial(TimeSpan now)
    {
        if (now < _end + _trialPause)
        {
            return false;
        }

        ForgetOldSuspensions(now);
        _trialPause = Lengthen(_trialPause, _trialPauseMax);
        _end = now + _lengthMin;
        return true;
    }

    private static TimeSpan Lengthen(TimeSpan previous, TimeSpan max) =>
        TimeSpan.FromTicks(Math.Clamp(4 * previous.Ticks, _lengthMin.Ticks, max.Ticks));

    private void ForgetOldSuspensions(TimeSpan now)
    {
        if (now >= _end + _memory)
        {
            _length = TimeSpan.Zero;
            _trialPause = TimeSpan.Zero;
        }
    }
}
