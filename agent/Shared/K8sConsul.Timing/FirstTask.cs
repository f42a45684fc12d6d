namespace K8sConsul.Timing;

/// <summary>
/// Waits for the first of several tasks. However the wait ends, it leaves no continuation on the tasks, no registration on the token, and
/// no timer. The tasks themselves keep running, and their exceptions are not thrown.
/// </summary>
/// <remarks>
/// Await the result directly. A wait that is abandoned has not ended, so it stays registered on all its tasks. If several things have
/// happened before the call, the earliest task in the list wins, then the token, then the timeout.
/// </remarks>
public static class FirstTask
{
    /// <param name="tasks">At least one.</param>
    /// <returns>The task that ended first.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public static Task<Task> WaitAsync(ReadOnlySpan<Task> tasks, CancellationToken cancellationToken)
    {
        if (cancellationToken.CanBeCanceled)
        {
            // Without a timeout, the result is never null.
            return WaitAsync(tasks, Timeout.InfiniteTimeSpan, StoppedClock.Instance, cancellationToken)!;
        }

        ArgumentOutOfRangeException.ThrowIfZero(tasks.Length, nameof(tasks));
        return Task.WhenAny(tasks);
    }

    /// <param name="tasks">At least one.</param>
    /// <param name="timeout">From zero to 49 days, or infinite. It is rounded up to milliseconds.</param>
    /// <returns>The task that ended first, or null after the timeout.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public static Task<Task?> WaitAsync(ReadOnlySpan<Task> tasks, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfZero(tasks.Length, nameof(tasks));
        return WaitWithLimitAsync(tasks.ToArray(), timeout, time, cancellationToken);
    }

    private static async Task<Task?> WaitWithLimitAsync(
        Task[] tasks, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        // WhenAny removes its continuations only when it completes, so the timeout and the token must be among its tasks.
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task limit = Task.Delay(TimerDelay.RoundUp(timeout), time, ended.Token);
        Task first = await Task.WhenAny([.. tasks, limit]).ConfigureAwait(false);
        if (first == limit && limit.IsCanceled)
        {
            throw new OperationCanceledException(cancellationToken);
        }

        // This only disposes the timer. CancelAsync would move the caller to another thread.
        ended.Cancel();
#pragma warning disable MA0100 // The result is a task that has ended, and does not use the token source.
        return first == limit ? null : first;
#pragma warning restore MA0100
    }
}
