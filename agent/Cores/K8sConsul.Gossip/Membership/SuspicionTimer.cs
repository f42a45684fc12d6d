namespace K8sConsul.Gossip;

/// <summary>One running suspicion: a thin wrapper that lets <see cref="Suspicion"/> decide.</summary>
internal sealed class SuspicionTimer
{
    private readonly CoreContext _context;
    private readonly HashSet<string> _accusers = new(StringComparer.Ordinal);
    private readonly int _expected;
    private readonly TimeSpan _min;
    private readonly TimeSpan _max;
    private readonly TimeSpan _start;
    private readonly Action<int> _expired;
    private TimerEntry _timer;
    private TimerEntry? _reminder;
    private TimeSpan _due;

    /// <summary>Starts to wait.</summary>
    /// <param name="context">Clock and timers.</param>
    /// <param name="from">The first accuser, who does not count as a confirmation.</param>
    /// <param name="expected">Confirmations waited for.</param>
    /// <param name="min">Timeout with all of them.</param>
    /// <param name="max">Timeout with none.</param>
    /// <param name="expired">Gets the number of confirmations.</param>
    public SuspicionTimer(CoreContext context, string from, int expected, TimeSpan min, TimeSpan max, Action<int> expired)
    {
        (_context, _expected, _min, _max, _start, _expired) = (context, expected, min, max, context.Now, expired);
        _accusers.Add(from);
        TimeSpan timeout = expected < 1 ? min : max;
        _due = _start + timeout;
        _timer = context.After(timeout, Expire);
    }

    public int Confirmations { get; private set; }

    /// <summary>Takes note of another accuser.</summary>
    /// <returns>True if that is news, which should be passed on.</returns>
    public bool Confirm(string from)
    {
        if (Confirmations >= _expected || !_accusers.Add(from))
        {
            return false;
        }

        Confirmations++;
        Shorten(Suspicion.Remaining(Confirmations, _expected, _context.Now - _start, _min, _max));
        return true;
    }

    /// <summary>Takes evidence that is worth all confirmations.</summary>
    public void Prove() => Shorten(_start + _min - _context.Now);

    /// <summary>Calls <paramref name="remind"/> at equal intervals, just before the earliest time at which the suspicion can end.</summary>
    /// <param name="period">The time from the first call to that end, which is cut to half of the shortest timeout.</param>
    public void RemindBeforeEnd(TimeSpan period, int times, Action remind)
    {
        TimeSpan lead = period < _min / 2 ? period : _min / 2;
        Schedule(times);

        void Schedule(int timesLeft) => _reminder = _context.Timers.Schedule(_start + _min - (lead * timesLeft / times), () =>
        {
            remind();
            if (timesLeft > 1)
            {
                Schedule(timesLeft - 1);
            }
        });
    }

    public void Cancel()
    {
        _timer.Cancel();
        _reminder?.Cancel();
    }

    private void Shorten(TimeSpan remaining)
    {
        if (_timer.IsPending && _context.Now + remaining <= _due)
        {
            _timer.Cancel();
            _due = _context.Now + remaining;
            _timer = _context.After(remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero, Expire);
        }
    }

    private void Expire() => _expired(Confirmations);
}
