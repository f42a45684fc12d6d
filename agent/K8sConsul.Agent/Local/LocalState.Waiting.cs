namespace K8sConsul.Agent.Local;

public sealed partial class LocalState
{
    // Waiters for a change of one service. Touched only under the lock; a waiter that gave up is replaced or woken later.
    private readonly Dictionary<string, TaskCompletionSource> _waiters = new(StringComparer.Ordinal);

    /// <summary>Take it before reading the service, then no change is missed. Already complete if there is no such service.</summary>
    internal Task NextServiceChange(string id)
    {
        lock (_lock)
        {
            if (!_current.Services.ContainsKey(id))
            {
                return Task.CompletedTask;
            }

            if (!_waiters.TryGetValue(id, out TaskCompletionSource? waiter))
            {
                // Continuations run elsewhere: the writer that wakes must not run readers' code.
                _waiters.Add(id, waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            }

            return waiter.Task;
        }
    }

    internal void WakeWaiters(string id)
    {
        List<TaskCompletionSource>? woken = null;
        lock (_lock)
        {
            TakeWaiters(id, ref woken);
        }

        Wake(woken);
    }

    private void TakeWaiters(string id, ref List<TaskCompletionSource>? woken)
    {
        if (_waiters.Remove(id, out TaskCompletionSource? waiter))
        {
            (woken ??= []).Add(waiter);
        }
    }

    private static void Wake(List<TaskCompletionSource>? woken)
    {
        foreach (TaskCompletionSource waiter in woken ?? [])
        {
            waiter.TrySetResult();
        }
    }
}
