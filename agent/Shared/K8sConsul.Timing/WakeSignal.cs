namespace K8sConsul.Timing;

/// <summary>
/// An auto-reset signal for one loop. A wake is remembered until the next wait, and several wakes count as one. The loop must read its
/// state after each wait. For several waiters use <see cref="ChangeSignal"/>, which remembers nothing.
/// </summary>
public sealed class WakeSignal
{
    /// <summary>A timer accepts at most 49 days, but a TTL can be years.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    private readonly SemaphoreSlim _slot = new(0, 1);
    private int _set;
    private int _waiting;

    /// <summary>The loop is waiting and no wake is pending. Tests use it to know that the loop has handled every earlier wake.</summary>
    /// <remarks>The flags are read in the reverse order of their clearing. Otherwise a loop that is just resuming could look idle.</remarks>
    public bool IsIdle => Volatile.Read(ref _set) == 0 && Volatile.Read(ref _waiting) == 1;

    /// <summary>Ends the current wait, or the next one. Any thread may call it.</summary>
    public void Wake()
    {
        if (Interlocked.Exchange(ref _set, 1) == 0)
        {
            _slot.Release();
        }
    }

    /// <summary>Waits for a wake, or until <paramref name="limit"/> has passed.</summary>
    /// <param name="limit">Null waits for a wake only. A negative limit counts as zero, and one above a day counts as a day.</param>
    public async Task WaitAsync(TimeSpan? limit, TimeProvider time, CancellationToken cancellationToken)
    {
        if (limit is { } delay)
        {
            TimeSpan due = TimerDelay.RoundUp(TimeSpan.FromTicks(Math.Clamp(delay.Ticks, 0, LongestWait.Ticks)));
            ITimer timer = time.CreateTimer(static signal => ((WakeSignal)signal!).Wake(), this, due, Timeout.InfiniteTimeSpan);
            await using (timer.ConfigureAwait(false))
            {
                Volatile.Write(ref _waiting, 1);
                await _slot.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        else
        {
            Volatile.Write(ref _waiting, 1);
            await _slot.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        Volatile.Write(ref _waiting, 0);

        // A full fence: a wake that still finds the flag set is dropped, so the loop must not read its state before the flag is clear.
        Interlocked.Exchange(ref _set, 0);
    }
}
