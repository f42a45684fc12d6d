namespace K8sConsul.Timing;

/// <summary>Holds background tasks while they run, so that their owner can wait for them when it stops. Thread-safe.</summary>
/// <param name="keepFailures">
/// True keeps a failed task, so that <see cref="WhenAllAsync"/> throws its exception however long ago it failed. False is for tasks
/// that report their own failures: a task is forgotten when it ends, and only a failure during the wait is thrown.
/// </param>
public sealed class TaskTracker(bool keepFailures)
{
    private readonly Lock _gate = new();
    private readonly HashSet<Task> _tasks = [];

    public void Add(Task task)
    {
        lock (_gate)
        {
            _tasks.Add(task);
        }

        _ = task.ContinueWith(OnEnded, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    /// <summary>Waits until no task is running, including tasks that are added during the wait.</summary>
    public async Task WhenAllAsync()
    {
        while (true)
        {
            Task[] tasks;
            lock (_gate)
            {
                tasks = [.. _tasks];
            }

            if (tasks.Length == 0)
            {
                return;
            }

            await Task.WhenAll(tasks).ConfigureAwait(false);
        }
    }

    private void OnEnded(Task task)
    {
        if (keepFailures && task.IsFaulted)
        {
            return;
        }

        lock (_gate)
        {
            _tasks.Remove(task);
        }
    }
}
