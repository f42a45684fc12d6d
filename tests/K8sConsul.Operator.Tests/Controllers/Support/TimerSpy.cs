using System.Collections.Concurrent;

namespace K8sConsul.Controllers.Tests.Support;

/// <summary>Shows the pending one-shot timers of a <see cref="FakeTimeProvider"/>, so that a test knows when the code waits.</summary>
internal sealed class TimerSpy : FakeTimeProvider
{
    private readonly ConcurrentDictionary<Timer, (TimeSpan Delay, DateTimeOffset Due)> _timers = new();
    private TaskCompletionSource _created = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        DateTimeOffset due = GetUtcNow() + dueTime;
        var timer = new Timer(this, base.CreateTimer(callback, state, dueTime, period));
        _timers[timer] = (dueTime, due);
        Interlocked.Exchange(ref _created, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        return timer;
    }

    /// <summary>Whether a timer is pending that was created with one of these delays.</summary>
    public bool IsArmed(params TimeSpan[] delays) => _timers.Values.Any(timer => delays.Contains(timer.Delay) && timer.Due > GetUtcNow());

    public async Task UntilArmedAsync(params TimeSpan[] delays)
    {
        for (Task next = Volatile.Read(ref _created).Task; !IsArmed(delays); next = Volatile.Read(ref _created).Task)
        {
            await next.WaitAsync(Eventually.Timeout);
        }
    }

    private sealed class Timer(TimerSpy spy, ITimer inner) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException("only one-shot timers are tracked");

        public void Dispose()
        {
            spy._timers.TryRemove(this, out _);
            inner.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
