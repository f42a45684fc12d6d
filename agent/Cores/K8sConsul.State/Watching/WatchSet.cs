namespace K8sConsul.State.Watching;

/// <summary>
/// What one run of a query depends on. The query adds the parts of the state that it read; <see cref="Signalled"/>
/// completes when any of them is replaced. Over-notification is legal, a missed one is not.
/// </summary>
/// <remarks>Dispose it when the wait ends, or a watch on a part that never changes would keep every past waiter.</remarks>
/// <param name="onSignal">Runs once, on the thread that signals, which is usually the writer. It must be short and take no lock.</param>
public sealed class WatchSet(Action? onSignal = null) : IDisposable
{
    private readonly TaskCompletionSource _signal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<WatchLink> _links = [];
    private HashSet<int>? _keys;

    public Task Signalled => _signal.Task;

    /// <summary>The number of parts that it waits for.</summary>
    public int Count => _links.Count;

    public void Dispose()
    {
        foreach (WatchLink link in _links)
        {
            link.Watch.Unlink(link);
        }

        _links.Clear();
        _keys = null;
    }

    internal void Add(Watch watch)
    {
        var link = new WatchLink(this, watch);
        if (watch.TryLink(link))
        {
            _links.Add(link);
        }
        else
        {
            Signal();
        }
    }

    /// <returns>False if the set has this key of <see cref="KeyWatches"/> already.</returns>
    internal bool AddKey(int key) => (_keys ??= []).Add(key);

    internal void Signal()
    {
        if (_signal.TrySetResult())
        {
            onSignal?.Invoke();
        }
    }
}
