using K8sConsul.Loops;

namespace K8sConsul.Proxy.Control;

/// <summary>Runs one loop for each key of a changing set. For one caller at a time.</summary>
/// <param name="name">See <see cref="Loop.Name"/>.</param>
internal sealed class KeyedTasks<TKey>(LoopOwner loops, string name, Func<TKey, CancellationToken, Task> run) : IAsyncDisposable
    where TKey : notnull
{
    private readonly Dictionary<TKey, (CancellationTokenSource Stop, Task Task)> _running = [];

    /// <summary>The tasks of removed keys have ended before those of new keys start.</summary>
    public async Task SetAsync(IReadOnlyCollection<TKey> keys)
    {
        foreach (TKey key in _running.Keys.Except(keys).ToArray())
        {
            _running.Remove(key, out var removed);
            using CancellationTokenSource stop = removed.Stop;
            await stop.CancelAsync();
            await removed.Task;
        }

        foreach (TKey key in keys.Where(key => !_running.ContainsKey(key)))
        {
            var stop = new CancellationTokenSource();
            var loop = new Loop(name, cancellationToken => run(key, cancellationToken)) { Subject = key as string };
            _running.Add(key, (stop, loops.RunAsync(loop, stop.Token)));
        }
    }

    public ValueTask DisposeAsync() => new(SetAsync([]));
}
