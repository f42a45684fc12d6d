namespace K8sConsul.Proxy.Control;

/// <summary>Runs one task for each key of a changing set. For one caller at a time.</summary>
internal sealed class KeyedTasks<TKey>(Func<TKey, CancellationToken, Task> run) : IAsyncDisposable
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
            _running.Add(key, (stop, run(key, stop.Token)));
        }
    }

    public ValueTask DisposeAsync() => new(SetAsync([]));
}
