namespace K8sConsul.Timing.Tests;

public sealed class FirstTaskTests : IDisposable
{
    private const int Rounds = 100;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _pending = new TaskCompletionSource().Task;
    private readonly Task _alsoPending = new TaskCompletionSource().Task;

    public void Dispose() => _stop.Dispose();

    [Fact]
    public async Task A_wait_that_a_task_ends_returns_that_task_and_leaves_nothing()
    {
        for (int i = 0; i < Rounds; i++)
        {
            var work = new TaskCompletionSource();
            Task<Task?> timed = FirstTask.WaitAsync([_pending, work.Task], _timeout, _time, _stop.Token);
            Task<Task> cancellable = FirstTask.WaitAsync([_pending, work.Task], _stop.Token);
            Task<Task> plain = FirstTask.WaitAsync([_pending, _alsoPending, work.Task], CancellationToken.None);
            Assert.Equal((3, 2, 1), (Leftovers.On(_pending), Leftovers.On(_stop), _time.Armed));

            // On the pool, the continuations have run when SetResult returns.
            await Task.Run(work.SetResult);
            Assert.Same(work.Task, await timed.InTimeAsync());
            Assert.Same(work.Task, await cancellable.InTimeAsync());
            Assert.Same(work.Task, await plain.InTimeAsync());
        }

        AssertNothingIsLeft();
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(10_000, 1)]
    [InlineData(10_001, 2)]
    public async Task A_timeout_is_never_early(long ticks, int milliseconds)
    {
        Task<Task?> wait = FirstTask.WaitAsync([_pending], TimeSpan.FromTicks(ticks), _time, _stop.Token);
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), _time.NextDue);
        _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
        Assert.Null(await wait.InTimeAsync());
    }

    [Fact]
    public async Task A_wait_that_times_out_returns_null_and_leaves_nothing()
    {
        for (int i = 0; i < Rounds; i++)
        {
            Task<Task?> waiting = FirstTask.WaitAsync([_pending, _alsoPending], _timeout, _time, _stop.Token);
            Assert.Equal(_timeout, _time.NextDue);
            await Task.Run(() => _time.Advance(_timeout));
            Assert.Null(await waiting.InTimeAsync());
        }

        AssertNothingIsLeft();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_wait_that_is_cancelled_throws_with_the_token_and_leaves_nothing(bool hasTimeout)
    {
        Task waiting = hasTimeout
            ? FirstTask.WaitAsync([_pending, _alsoPending], _timeout, _time, _stop.Token)
            : (Task)FirstTask.WaitAsync([_pending, _alsoPending], _stop.Token);
        await _stop.CancelAsync();
        OperationCanceledException thrown = await Assert.ThrowsAnyAsync<OperationCanceledException>(waiting.InTimeAsync);
        Assert.Equal(_stop.Token, thrown.CancellationToken);

        // The runtime completes the wait first, and then removes the continuations on the same thread.
        await Eventually.TrueAsync(() => Leftovers.On(_pending) + Leftovers.On(_alsoPending) == 0, "the continuations are removed");
        AssertNothingIsLeft();
    }

    [Fact]
    public async Task A_task_that_failed_or_was_cancelled_is_returned_and_not_thrown()
    {
        Task[] ended = [Task.FromException(new IOException()), Task.FromCanceled(new CancellationToken(canceled: true))];
        foreach (Task task in ended)
        {
            Assert.Same(task, await FirstTask.WaitAsync([_pending, task], _timeout, _time, _stop.Token));
        }

        AssertNothingIsLeft();
    }

    [Fact]
    public async Task A_tie_goes_to_the_earliest_task_then_to_the_token_then_to_the_timeout()
    {
        Task first = Task.FromResult("first");
        Task second = Task.FromResult("second");
        Assert.Null(await FirstTask.WaitAsync([_pending], TimeSpan.Zero, _time, _stop.Token));
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => FirstTask.WaitAsync([_pending], TimeSpan.Zero, _time, _stop.Token));
        Assert.Same(first, await FirstTask.WaitAsync([_pending, first, second], TimeSpan.Zero, _time, _stop.Token));
        AssertNothingIsLeft();
    }

    [Fact]
    public async Task A_wait_without_tasks_is_refused()
    {
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => FirstTask.WaitAsync([], CancellationToken.None));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => FirstTask.WaitAsync([], _timeout, _time, _stop.Token));
    }

    private void AssertNothingIsLeft() =>
        Assert.Equal((0, 0, 0, 0), (Leftovers.On(_pending), Leftovers.On(_alsoPending), Leftovers.On(_stop), _time.Armed));
}
