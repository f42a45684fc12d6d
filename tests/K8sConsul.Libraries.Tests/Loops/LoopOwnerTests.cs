using K8sConsul.Outcomes;

namespace K8sConsul.Loops.Tests;

public sealed class LoopOwnerTests
{
    private readonly ManualTime _time = new();
    private readonly CollectingLogger<LoopOwner> _log = new();
    private readonly JobBoard _jobs;
    private readonly LoopOwner _owner;
    private readonly LoopGroup _group;
    private int _starts;
    private int _ends;

    public LoopOwnerTests()
    {
        _jobs = new JobBoard(_time);
        _owner = new LoopOwner(_log, _time, () => Interlocked.Increment(ref _ends)) { Jobs = _jobs };
        _group = new LoopGroup(_owner);
    }

    [Fact]
    public async Task A_loop_that_keeps_throwing_is_reported_and_restarted_after_growing_pauses()
    {
        _group.Start(Counted(static _ => throw new FormatException("a secret")));

        foreach (int seconds in (int[])[1, 2, 4, 8, 16, 30, 30])
        {
            Assert.Equal(TimeSpan.FromSeconds(seconds), await NextPauseAsync());
            _time.Advance(TimeSpan.FromSeconds(seconds));
        }

        await NextPauseAsync();
        LoopFailure failure = Assert.Single(_owner.Failures);
        Assert.Equal(("work", "FormatException", 8), (failure.Name, failure.Error, failure.Streak));
        Assert.Equal((8, 8L, 0), (_starts, _owner.FailureCount, _ends));
        Assert.Equal(8, _log.Lines.Count(static line => line.Contains("task=work cause=FormatException", StringComparison.Ordinal)));

        await _group.StopAsync().InTimeAsync();
        Assert.Empty(_owner.Failures);
    }

    [Fact]
    public async Task A_loop_has_recovered_when_it_has_run_for_a_minute()
    {
        _group.Start(Counted(WaitAsync));
        for (int round = 1; round <= 2; round++)
        {
            Assert.True(_owner.Fail("work", new IOException()));
            Assert.Equal(LoopOwner.Backoff.First, await NextPauseAsync());
            _time.Advance(LoopOwner.Backoff.First);
            await Eventually.TrueAsync(() => _starts == round + 1, "the restart");

            _time.Advance(LoopOwner.RecoveryTime - TimeSpan.FromTicks(1));
            JobReport job = Assert.Single(_jobs.Read().Jobs);
            Assert.Equal(("agent-task", "work", "IOException"), (job.Name, job.Subject, job.Error));
            _time.Advance(TimeSpan.FromTicks(1));
            Assert.Empty(_owner.Failures);
            Assert.Empty(_jobs.Read().Jobs);
        }
    }

    [Fact]
    public async Task Returning_is_a_failure_unless_the_loop_may_finish()
    {
        await _owner.RunAsync(Counted(static _ => Task.CompletedTask) with { MayFinish = true }, CancellationToken.None).InTimeAsync();
        Assert.Empty(_log.Lines);

        _group.Start(Counted(static _ => Task.CompletedTask));
        await NextPauseAsync();
        Assert.Equal("it ended unexpectedly", Assert.Single(_owner.Failures).Error);
    }

    [Fact]
    public async Task A_cancellation_that_nobody_asked_for_is_a_failure()
    {
        _group.Start(Counted(static _ => throw new TaskCanceledException()));

        await NextPauseAsync();
        Assert.Equal("TaskCanceledException", Assert.Single(_owner.Failures).Error);
    }

    [Fact]
    public async Task A_loop_that_cannot_be_restarted_ends_the_process()
    {
        Loop loop = Counted(static _ => throw new IOException()) with { EndsProcess = true };

        await _owner.RunAsync(loop, CancellationToken.None).InTimeAsync();

        Assert.Equal((1, 1, 0), (_starts, _ends, _time.Armed));
        Assert.Single(_owner.Failures);
        Assert.Contains("the process ends: task=work", Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_tolerated_exception_restarts_the_loop_without_a_report()
    {
        _group.Start(Counted(static _ => throw new IOException()) with { Tolerates = static failure => failure is IOException });

        _time.Advance(await NextPauseAsync());

        Assert.Equal(LoopOwner.Backoff.First, await NextPauseAsync());
        Assert.Equal((2, 0L), (_starts, _owner.FailureCount));
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task What_a_failed_attempt_left_running_is_cancelled()
    {
        Task left = Task.CompletedTask;
        _group.Start(Counted(cancellationToken =>
        {
            left = WaitAsync(cancellationToken);
            throw new IOException();
        }));

        await NextPauseAsync();
        await Assert.ThrowsAsync<TaskCanceledException>(left.InTimeAsync);
    }

    [Fact]
    public async Task The_stop_waits_for_all_loops_although_one_throws()
    {
        var release = new TaskCompletionSource();
        _group.Start(new Loop("bad", static async cancellationToken =>
        {
            await WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new IOException();
        }));
        _group.Start(new Loop("slow", _ => release.Task));

        Task stopping = _group.StopAsync();
        await Eventually.TrueAsync(() => !_log.Lines.IsEmpty, "the report");
        Assert.False(stopping.IsCompleted);
        release.SetResult();
        await stopping.InTimeAsync();

        Assert.Contains("while it was stopping: task=bad", Assert.Single(_log.Lines), StringComparison.Ordinal);
        _group.Start(Counted(WaitAsync));
        Assert.Equal(0, _starts);
        Assert.Empty(_owner.Running);
    }

    [Fact]
    public Task One_failing_part_ends_the_linked_tasks_with_its_exception() => Assert.ThrowsAsync<IOException>(
        static () => LinkedTasks.RunAsync([WaitAsync, static _ => throw new IOException()], CancellationToken.None).InTimeAsync());

    [Fact]
    public async Task A_guard_confines_a_failure_to_its_item_and_passes_on_what_ends_the_loop()
    {
        var guard = new ItemGuard(_log, "number", static failure => failure is IOException);
        using var stop = new CancellationTokenSource();

        Assert.Equal(["1", "3"], ((string[])["1", "x", "3"]).Where(item => guard.Try(item, () => _ = int.Parse(item, provider: null))));
        Assert.Contains("kind=number item=x", Assert.Single(_log.Lines), StringComparison.Ordinal);
        Assert.False(await guard.TryAsync("late", static () => throw new TaskCanceledException(), stop.Token));
        Assert.Throws<IOException>(() => guard.Try("any", static () => throw new IOException()));

        await stop.CancelAsync();
        await Assert.ThrowsAsync<TaskCanceledException>(() => guard.TryAsync("any", () => WaitAsync(stop.Token), stop.Token));
        Assert.False(guard.Confines(new FormatException(), stop.Token));
        Assert.False(guard.Confines(new InsufficientMemoryException(), CancellationToken.None));
        Assert.False(guard.Confines(new System.Diagnostics.UnreachableException(), CancellationToken.None));
    }

    private static Task WaitAsync(CancellationToken cancellationToken) => new TaskCompletionSource().Task.WaitAsync(cancellationToken);

    private Loop Counted(Func<CancellationToken, Task> runAsync) => new("work", cancellationToken =>
    {
        Interlocked.Increment(ref _starts);
        return runAsync(cancellationToken);
    });

    private async Task<TimeSpan> NextPauseAsync()
    {
        await Eventually.TrueAsync(() => _time.Armed == 1, "the pause before a restart");
        return _time.NextDue!.Value;
    }
}
