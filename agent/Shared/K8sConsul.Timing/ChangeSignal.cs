namespace K8sConsul.Timing;

/// <summary>
/// Tells any number of waiters about the next change. Unlike <see cref="WakeSignal"/>, it does not remember a change that nobody waited
/// for. To miss no change, take <see cref="Next"/> before reading the state, and call <see cref="Set"/> after writing it.
/// </summary>
public sealed class ChangeSignal
{
    // Null while nobody waits, so that such a change allocates nothing.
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

    /// <summary>Waiters never continue on the calling thread, so the caller may hold a lock.</summary>
    public void Set() => Interlocked.Exchange(ref _next, null)?.SetResult();
}
