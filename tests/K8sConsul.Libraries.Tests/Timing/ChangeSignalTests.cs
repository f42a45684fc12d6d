namespace K8sConsul.Timing.Tests;

public sealed class ChangeSignalTests
{
    private readonly ChangeSignal _signal = new();

    [Fact]
    public void A_change_completes_the_task_of_every_earlier_waiter()
    {
        Task first = _signal.Next;
        Assert.Same(first, _signal.Next);
        Assert.False(first.IsCompleted);
        _signal.Set();
        Assert.True(first.IsCompletedSuccessfully);
        Assert.False(_signal.Next.IsCompleted);
    }

    [Fact]
    public void A_change_without_a_waiter_is_not_remembered()
    {
        _signal.Set();
        Assert.False(_signal.Next.IsCompleted);
    }

    [Fact]
    public async Task A_waiter_does_not_run_under_the_lock_of_the_writer()
    {
        var gate = new Lock();
        Task<bool> heldLock = _signal.Next.ContinueWith(
            _ => gate.IsHeldByCurrentThread, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        lock (gate)
        {
            _signal.Set();
        }

        Assert.False(await heldLock);
    }
}
