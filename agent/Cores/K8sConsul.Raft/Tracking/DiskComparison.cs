namespace K8sConsul.Raft;

/// <summary>
/// Compares how long a leader's disk takes for an entry with how long a quorum of the other voters takes for the same entry. It follows
/// one entry at a time from the tick of its creation, so the size of the entry and the queue before it count on both sides alike.
/// </summary>
/// <param name="normalTicksMax">A save that takes no longer than this is never slow.</param>
internal sealed class DiskComparison(long normalTicksMax)
{
    /// <summary>An entry waits for one or two flushes, so two equal disks can differ by a factor of two.</summary>
    private const int SlowerFactor = 4;

    /// <summary>The entry that is followed, and the newest one after it. The second is null while the first is.</summary>
    private Sample? _followed;
    private Sample? _newest;
    private LogIndex _last;

    /// <summary>The last tick at which <see cref="IsSlower"/> was true.</summary>
    private long _slowerTick;

    /// <summary>Whether the leader's disk has taken much longer than the others for the entry that is followed.</summary>
    public bool IsSlower { get; private set; }

    /// <summary>For how long entries have waited for the leader's disk since it last worked well. Idle ticks do not count.</summary>
    public long WaitedTicks { get; private set; }

    /// <summary>Call once in each tick.</summary>
    /// <param name="now">The tick.</param>
    /// <param name="last">The end of the leader's log.</param>
    /// <param name="own">What is durable at the leader.</param>
    /// <param name="others">What is durable at a quorum without the leader.</param>
    public void Tick(long now, LogIndex last, LogIndex own, LogIndex others)
    {
        if (last > _last)
        {
            _last = last;
            Add(new Sample(last, CreatedTick: now - 1));
        }

        if (_followed is not { } sample)
        {
            IsSlower = false;
            return;
        }

        sample = sample.Observe(now, others);
        _followed = sample;
        _newest = _newest?.Observe(now, others);
        long ownTicks = now - sample.CreatedTick;
        IsSlower = ownTicks > normalTicksMax && sample.OthersTicks is { } othersTicks && ownTicks > SlowerFactor * othersTicks;
        _slowerTick = IsSlower ? now : _slowerTick;
        WaitedTicks++;
        if (own < sample.Index)
        {
            return;
        }

        // A throttled disk lets a flush through quickly now and then, so one quick save right after a slow one proves nothing.
        if (now - _slowerTick > normalTicksMax)
        {
            WaitedTicks = 0;
        }

        _followed = _newest?.Index > own ? _newest : null;
        _newest = null;
    }

    private void Add(Sample sample)
    {
        if (_followed is null)
        {
            _followed = sample;
        }
        else if (!IsSlower && _followed is { IsSecondTry: false } followed && followed.OthersTicks > normalTicksMax)
        {
            // The others were slow too, perhaps because one of them was down. Judged by that entry, a leader whose disk hangs would stay
            // for several times that outage. The second try is followed to its end, because the others may always take that long.
            WaitedTicks = Math.Max(0, WaitedTicks - (sample.CreatedTick - followed.CreatedTick));
            _followed = sample with { IsSecondTry = true };
            _newest = null;
        }
        else
        {
            _newest = sample;
        }
    }

    /// <summary>An entry, and how long the others took for it. That is null until they have it.</summary>
    private readonly record struct Sample(LogIndex Index, long CreatedTick, long? OthersTicks = null, bool IsSecondTry = false)
    {
        public Sample Observe(long now, LogIndex others) =>
            OthersTicks is null && others >= Index ? this with { OthersTicks = now - CreatedTick } : this;
    }
}
