using K8sConsul.Timing;

namespace K8sConsul.Agent.Tests.Support;

/// <summary>The tests that use <see cref="IdleClock"/>. They run alone, because other tests would keep it from moving.</summary>
[CollectionDefinition(nameof(IdleClock), DisableParallelization = true)]
public sealed class IdleClockDefinition : ICollectionFixture<IdleClock>;

/// <summary>A manual clock for agents with real sockets and disks. It moves by one step whenever the process is idle.</summary>
/// <remarks>
/// Invariant: no step begins before the test and the agents have done all that they can do at the present time. So computing, sending and
/// saving take no time on this clock, however slow the machine is, and a timeout expires only if what it waits for needs a later timer.
/// <para>
/// The clock does not wait for a real timer or for another process, and runs on meanwhile. A test therefore awaits its calls directly, and
/// uses <see cref="UntilAsync(Func{bool}, string)"/> in place of <see cref="Eventually"/>.
/// </para>
/// </remarks>
public sealed class IdleClock : IAsyncLifetime
{
    /// <summary>Shorter than every timeout of Raft and gossip, so that a request and its timeout are never in the same step.</summary>
    private static readonly TimeSpan _step = TimeSpan.FromMilliseconds(50);

    /// <summary>A bound for broken code, on this clock.</summary>
    private static readonly TimeSpan _waitMax = TimeSpan.FromMinutes(2);

    private readonly ManualTime _time = new();
    private readonly Lock _gate = new();
    private readonly List<Waiter> _waiters = [];
    private readonly Task _stepping;
    private volatile bool _isDisposed;
    private volatile string? _busyThread;

    public IdleClock() => _stepping = LongWork.RunAsync(Run, CancellationToken.None);

    public TimeProvider Time => _time;

    /// <summary>The runtime may still be optimizing the code of all earlier tests. That must not count against the first wait.</summary>
    public async ValueTask InitializeAsync() => await WaitAsync(static () => true, "the process is idle", Eventually.Timeout * 10);

    /// <summary>Lets time pass until the condition holds. It is checked only while the process is idle.</summary>
    public Task UntilAsync(Func<bool> condition, string what) => WaitAsync(condition, what, Eventually.Timeout);

    /// <summary>Asks at once, and again after each step.</summary>
    public async Task UntilAsync(string what, Func<Task<bool>> ask)
    {
        long started = _time.GetTimestamp();
        while (!await ask())
        {
            AssertInTime(started, what);
            long asked = _time.GetTimestamp();
            await UntilAsync(() => _time.GetTimestamp() > asked, what);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        await _stepping;
    }

    private async Task WaitAsync(Func<bool> condition, string what, TimeSpan realTimeout)
    {
        long started = _time.GetTimestamp();
        var waiter = new Waiter(() =>
        {
            AssertInTime(started, what);
            return condition();
        });
        lock (_gate)
        {
            _waiters.Add(waiter);
        }

        Task[] ends = [waiter.Task, _stepping];
        Task? ended;
        long before;

        // Real time bounds only a clock that is stuck. While it moves, a slow machine may take as long as it needs.
        do
        {
            before = _time.GetTimestamp();
            ended = await FirstTask.WaitAsync(ends, realTimeout, TimeProvider.System, TestContext.Current.CancellationToken);
        }
        while (ended is null && _time.GetTimestamp() > before);

        Assert.True(ended is not null, $"has not happened: {what}; the clock last waited for the thread {_busyThread}");
        await ended;
    }

    private void AssertInTime(long started, string what)
    {
        if (_time.GetElapsedTime(started) > _waitMax)
        {
            Assert.Fail($"has not happened within {_waitMax} of the manual clock: {what}");
        }
    }

    private void Run()
    {
        using var threads = new OtherThreads();
        while (!_isDisposed)
        {
            if (threads.FindBusy() is { } busy)
            {
                // The kernel does not signal that a process is idle. The pause leaves the core to the busy thread.
                _busyThread = busy;
                Thread.Sleep(1);
            }
            else if (!ReleaseWaiter())
            {
                _time.Advance(_step);
            }
        }
    }

    /// <returns>True if a test goes on, which may do more at the present time.</returns>
    private bool ReleaseWaiter()
    {
        lock (_gate)
        {
            return _waiters.RemoveAll(static waiter => waiter.TryComplete()) > 0;
        }
    }

    private sealed class Waiter(Func<bool> condition)
    {
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Task => _done.Task;

        public bool TryComplete()
        {
            try
            {
                return condition() && _done.TrySetResult();
            }
            catch (Exception failure)
            {
                return _done.TrySetException(failure);
            }
        }
    }
}
