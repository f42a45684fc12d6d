namespace K8sConsul.Timing.Tests;

public sealed class TaskTrackerTests
{
    private readonly TaskCompletionSource _work = new();
    private readonly IOException _failure = new("the disk is full");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_earlier_failure_is_thrown_only_if_failures_are_kept(bool keepFailures)
    {
        var tracker = new TaskTracker(keepFailures);
        tracker.Add(Task.FromException(_failure));
        Assert.Same(keepFailures ? _failure : null, await Record.ExceptionAsync(tracker.WhenAllAsync));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failure_during_the_wait_is_thrown(bool keepFailures)
    {
        var tracker = new TaskTracker(keepFailures);
        tracker.Add(_work.Task);
        Task waiting = tracker.WhenAllAsync();
        _work.SetException(_failure);
        Assert.Same(_failure, await Record.ExceptionAsync(() => waiting));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Completed_and_cancelled_tasks_are_forgotten(bool keepFailures)
    {
        var tracker = new TaskTracker(keepFailures);
        tracker.Add(Task.CompletedTask);
        tracker.Add(Task.FromCanceled(new CancellationToken(canceled: true)));
        Assert.True(tracker.WhenAllAsync().IsCompletedSuccessfully);
    }

    /// <summary>The failure of the later task shows that the wait included it.</summary>
    [Fact]
    public async Task The_wait_includes_a_task_that_is_added_during_it()
    {
        var tracker = new TaskTracker(keepFailures: true);
        var later = new TaskCompletionSource();
        tracker.Add(_work.Task);
        Task waiting = tracker.WhenAllAsync();
        tracker.Add(later.Task);
        _work.SetResult();
        Assert.False(waiting.IsCompleted);
        later.SetException(_failure);
        Assert.Same(_failure, await Record.ExceptionAsync(() => waiting));
    }
}
