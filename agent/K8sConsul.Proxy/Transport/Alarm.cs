namespace K8sConsul.Proxy.Transport;

/// <summary>
/// The timeouts of one polling loop. They share a timer that is moved only to an earlier time, so a timeout that starts again with each
/// request costs no timer operation.
/// </summary>
internal sealed class Alarm(TimeProvider time, IWakeable owner) : IDisposable
{
    private static readonly TimeSpan _longestWait = TimeSpan.FromDays(1);

    private volatile IWakeable? _owner = owner;
    private ITimer? _timer;
    private long _dueAt;
    private volatile bool _isArmed;

    /// <summary>Whether the timeout has passed. If not, the owner is woken when it does, or earlier.</summary>
    /// <param name="since">A timestamp of the <see cref="TimeProvider"/>.</param>
    public bool HasPassed(long since, TimeSpan timeout)
    {
        long now = time.GetTimestamp();
        TimeSpan left = timeout - time.GetElapsedTime(since, now);
        if (left <= TimeSpan.Zero)
        {
            return true;
        }

        if (!_isArmed || left < time.GetElapsedTime(now, _dueAt) - TimeSpan.FromMilliseconds(1))
        {
            Arm(now, TimeSpan.FromMilliseconds(Math.Ceiling(Math.Min(left.TotalMilliseconds, _longestWait.TotalMilliseconds))));

            // A timer counts from now. If this thread was stopped since it read the clock, the timer is late by that time.
            return time.GetElapsedTime(since) >= timeout;
        }

        return false;
    }

    /// <summary>Hands the alarm to another loop, or to none. The timer stays armed, so the new owner may be woken early once.</summary>
    public void Assign(IWakeable? next)
    {
        _owner = next;

        // With the barrier in Ring: either the new owner finds the timer unarmed, or the timer finds the new owner.
        Interlocked.MemoryBarrier();
    }

    public void Dispose() => _timer?.Dispose();

    private void Arm(long now, TimeSpan delay)
    {
        _dueAt = now + (long)(delay.TotalSeconds * time.TimestampFrequency);
        _isArmed = true;
        if (_timer is null)
        {
            _timer = time.CreateTimer(static alarm => ((Alarm)alarm!).Ring(), this, delay, Timeout.InfiniteTimeSpan);
        }
        else
        {
            _timer.Change(delay, Timeout.InfiniteTimeSpan);
        }
    }

    private void Ring()
    {
        _isArmed = false;
        Interlocked.MemoryBarrier();
        _owner?.Wake();
    }
}
