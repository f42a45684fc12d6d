namespace K8sConsul.Timing.Tests;

/// <summary>What other tests rely on when they let time pass.</summary>
public sealed class ManualTimeTests
{
    private static readonly TimeSpan _second = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();

    [Fact]
    public async Task The_clock_advances_only_when_a_timer_of_that_length_is_armed()
    {
        long started = _time.GetTimestamp();
        await using ITimer periodic = _time.CreateTimer(static _ => { }, state: null, _second, _second);
        Task longer = Task.Delay(2 * _second, _time);

        Task advancing = _time.AdvanceWhenArmedAsync(_second);
        Assert.Equal(started, _time.GetTimestamp());
        await Task.WhenAll(advancing, Task.Delay(_second, _time)).InTimeAsync();

        Assert.Equal(_second, _time.GetElapsedTime(started));
        Assert.False(longer.IsCompleted);
    }

    [Fact]
    public async Task A_chain_of_timers_takes_their_sum()
    {
        long started = _time.GetTimestamp();
        await using ITimer periodic = _time.CreateTimer(static _ => { }, state: null, _second, _second);

        await _time.AdvanceThroughTimersAsync(2 * _second, Task.Run(async () =>
        {
            await Task.Delay(2 * _second, _time);
            await Task.Yield();
            await Task.Delay(_second, _time);
        }));

        Assert.Equal(3 * _second, _time.GetElapsedTime(started));
    }

    [Fact]
    public async Task Skipped_pauses_take_no_time_and_end_no_deadline()
    {
        long started = _time.GetTimestamp();
        using var deadline = new Deadline(_second / 2, _time, CancellationToken.None);
        Task longer = Task.Delay(2 * _second, _time);
        Task pause = Task.Delay(_second, _time);

        await _time.SkipPausesAsync(_second, () => pause.IsCompleted, "the pause ends");

        Assert.Equal(started, _time.GetTimestamp());
        Assert.False(deadline.Token.IsCancellationRequested);
        Assert.False(longer.IsCompleted);
    }

    [Fact]
    public async Task A_wait_asks_once_more_after_its_bound()
    {
        int polls = 0;

        await Eventually.TrueAsync("the second poll", () => Task.FromResult(++polls == 2), timeout: TimeSpan.FromTicks(1));

        await Assert.ThrowsAsync<TimeoutException>(
            () => Eventually.TrueAsync("nothing", () => Task.FromResult(false), timeout: TimeSpan.FromTicks(1)));
    }
}
