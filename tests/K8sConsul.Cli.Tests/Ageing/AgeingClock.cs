using System.Diagnostics;
using K8sConsul.Timing;

namespace K8sConsul.Cli.Tests.Ageing;

/// <summary>
/// A manual clock for whole programs. A step fires each timer at most once, and then waits until the process has done what follows from
/// that. It can fire timers before they are due, so that a loop with a pause of a day wakes as often as one with a pause of a second.
/// </summary>
internal sealed class AgeingClock : TimeProvider
{
    private static readonly TimeSpan _realStep = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _responseWait = TimeSpan.FromMicroseconds(300);
    private static readonly TimeSpan _yieldMax = TimeSpan.FromMilliseconds(2);

    private readonly OwnProcess _process;
    private readonly Lock _gate = new();
    private readonly HashSet<StepTimer> _armed = [];
    private long _ticks = TimeProvider.System.GetUtcNow().UtcTicks;

    /// <summary>The threads of the pool that the test runner blocks.</summary>
    private readonly int _blockedThreads;

    private AgeingClock(OwnProcess process)
    {
        _process = process;
        _blockedThreads = SpinWait.SpinUntil(() => process.BusyPoolThreads == 0, 1000) ? 0 : process.BusyPoolThreads;
    }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public static Task<AgeingClock> CreateAsync(OwnProcess process) =>
        LongWork.RunAsync(() => new AgeingClock(process), CancellationToken.None);

    public override long GetTimestamp() => Volatile.Read(ref _ticks);

    public override DateTimeOffset GetUtcNow() => new(GetTimestamp(), TimeSpan.Zero);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new StepTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Fires the timers that become due, in each of several steps.</summary>
    public Task AdvanceAsync(TimeSpan step, int times = 1) => StepAsync(step, times, wakesAll: false);

    /// <summary>Fires all timers, once for each second that passes. Only the deadlines of requests wait until they are due.</summary>
    public Task WakeAllAsync(int times) => StepAsync(TimeSpan.FromSeconds(1), times, wakesAll: true);

    /// <summary>Follows the real time until the work has ended, because that may wait for a timer.</summary>
    public async Task RunUntilAsync(Task work)
    {
        Task limited = work.InTimeAsync();
        while (await FirstTask.WaitAsync([limited], _realStep, TimeProvider.System, CancellationToken.None) is null)
        {
            await AdvanceAsync(_realStep);
        }

        await limited;
    }

    /// <summary>Sleeps only in a long wait. <see cref="SpinWait"/> sleeps almost at once, and a step has three waits.</summary>
    private static bool YieldUntil(Func<bool> condition, TimeSpan limit)
    {
        long start = Stopwatch.GetTimestamp();
        SpinWait spinner = default;
        while (!condition())
        {
            TimeSpan waited = Stopwatch.GetElapsedTime(start);
            if (waited >= limit)
            {
                return false;
            }

            if (waited < _yieldMax)
            {
                Thread.Yield();
            }
            else
            {
                spinner.SpinOnce();
            }
        }

        return true;
    }

    private Task StepAsync(TimeSpan step, int times, bool wakesAll) => LongWork.RunAsync(
        () =>
        {
            for (int i = 0; i < times; i++)
            {
                Step(step, wakesAll);
            }
        },
        CancellationToken.None);

    private void Step(TimeSpan by, bool wakesAll)
    {
        StepTimer[] timers;
        int armed;
        lock (_gate)
        {
            Interlocked.Add(ref _ticks, by.Ticks);
            armed = _armed.Count;
            timers = [.. _armed.Where(timer => wakesAll || timer.Due <= _ticks).OrderBy(static timer => timer.Due)];
        }

        foreach (StepTimer timer in timers)
        {
            timer.FireIfDue(mayBeEarly: wakesAll);
        }

        // A loop that waits for a response on a socket uses no thread, so its timer is the only sign that it is back.
        WaitUntilQuiet();
        if (_armed.Count < armed)
        {
            _ = YieldUntil(() => _armed.Count >= armed, _responseWait);
            WaitUntilQuiet();
        }
    }

    private void WaitUntilQuiet() => Assert.True(
        YieldUntil(() => _process.PendingPoolItems == 0 && _process.BusyPoolThreads <= _blockedThreads, Eventually.Timeout),
        "the thread pool does not come to rest");

    private sealed class StepTimer(AgeingClock clock, TimerCallback callback, object? state) : ITimer
    {
        private TimeSpan _period;
        private bool _isDisposed;

        public long Due { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (clock._gate)
            {
                clock._armed.Remove(this);
                if (_isDisposed || dueTime < TimeSpan.Zero)
                {
                    return !_isDisposed;
                }

                Due = clock._ticks + dueTime.Ticks;
                _period = period;
                clock._armed.Add(this);
                return true;
            }
        }

        public void FireIfDue(bool mayBeEarly)
        {
            lock (clock._gate)
            {
                bool isDue = Due <= clock._ticks || (mayBeEarly && state is not CancellationTokenSource);
                if (!isDue || !clock._armed.Contains(this))
                {
                    return;
                }

                Due = clock._ticks + _period.Ticks;
                if (_period <= TimeSpan.Zero)
                {
                    clock._armed.Remove(this);
                }
            }

            callback(state);
        }

        public void Dispose()
        {
            lock (clock._gate)
            {
                _isDisposed = true;
                clock._armed.Remove(this);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
