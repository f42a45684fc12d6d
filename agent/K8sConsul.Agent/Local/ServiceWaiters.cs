using K8sConsul.Clustering.Sync;

namespace K8sConsul.Agent.Local;

/// <summary>Those who wait for a change of one local service.</summary>
internal sealed class ServiceWaiters(LocalState state)
{
    private readonly Lock _lock = new();

    // By service ID. A waiter that gave up leaves its entry, which the next one uses or the next change removes.
    private readonly Dictionary<string, TaskCompletionSource> _waiters = new(StringComparer.Ordinal);

    /// <summary>Take it before reading the service, then no change is missed. Already complete if there is no such service.</summary>
    public Task NextChange(string id)
    {
        lock (_lock)
        {
            if (!state.Current.Services.ContainsKey(id))
            {
                return Task.CompletedTask;
            }

            if (!_waiters.TryGetValue(id, out TaskCompletionSource? waiter))
            {
                // Continuations run elsewhere: the writer that wakes must not run readers' code.
                waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _waiters.Add(id, waiter);
            }

            return waiter.Task;
        }
    }

    /// <summary>Call it after the change is in the state.</summary>
    public void Wake(string id)
    {
        lock (_lock)
        {
            if (_waiters.Remove(id, out TaskCompletionSource? waiter))
            {
                waiter.SetResult();
            }
        }
    }
}
