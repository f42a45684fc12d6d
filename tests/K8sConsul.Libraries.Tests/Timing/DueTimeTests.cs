namespace K8sConsul.Timing.Tests;

public sealed class DueTimeTests
{
    private static readonly TimeSpan _hour = TimeSpan.FromHours(1);

    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(0, 59, false)]
    [InlineData(0, 60, true)]
    [InlineData(60, 0, true)]
    [InlineData(30, 30, true)]
    [InlineData(-600, 59, false)]
    [InlineData(-600, 60, true)]
    public void It_is_due_when_either_clock_says_so(int wallClockMinutes, int runningMinutes, bool isDue)
    {
        DueTime[] forms = [DueTime.After(_hour, _time), DueTime.After(default, _time).Plus(_hour)];

        _time.Suspend(TimeSpan.FromMinutes(wallClockMinutes));
        _time.Advance(TimeSpan.FromMinutes(runningMinutes));

        Assert.All(forms, due => Assert.Equal(isDue, due.HasPassed));
    }

    [Fact]
    public async Task A_wait_of_years_ends_soon_after_a_suspend()
    {
        Task waiting = DueTime.After(TimeSpan.FromDays(3650), _time).WaitAsync(CancellationToken.None);
        _time.Advance(_hour);
        Assert.Equal(DueTime.CheckInterval, _time.NextDue);

        _time.Suspend(TimeSpan.FromDays(3650));
        _time.Advance(DueTime.CheckInterval);

        await waiting.InTimeAsync();
        Assert.Equal(0, _time.Armed);
    }

    [Fact]
    public async Task A_task_or_the_token_ends_the_wait_and_no_timer_remains()
    {
        var changed = new TaskCompletionSource();
        using var stop = new CancellationTokenSource();
        var due = DueTime.After(_hour, _time);
        Task<Task?> first = due.WaitAsync([changed.Task], CancellationToken.None);
        Task cancelled = due.WaitAsync(stop.Token);

        changed.SetResult();
        await stop.CancelAsync();

        Assert.Same(changed.Task, await first.InTimeAsync());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.InTimeAsync());
        Assert.Equal(0, _time.Armed);
    }
}
