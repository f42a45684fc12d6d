namespace K8sConsul.Server.Subscriptions;

/// <summary>
/// Wakes any number of waiters. Take <see cref="Next"/> before reading the state that it is about, then no change is missed.
/// </summary>
public sealed class ChangeSignal
{
    private TaskCompletionSource? _next;

    /// <summary>Completes at the next <see cref="Set"/>.</summary>
    public Task Next
    {
        get
        {
            if (Volatile.Read(ref _next) is { } pending)
            {
                return pending.Task;
            }

            var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return (Interlocked.CompareExchange(ref _next, created, null) ?? created).Task;
        }
    }

    public void Set() => Interlocked.Exchange(ref _next, null)?.SetResult();
}
