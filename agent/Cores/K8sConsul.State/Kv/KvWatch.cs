using K8sConsul.State.Watching;

namespace K8sConsul.State;

/// <summary>
/// Waits for a change of the keys under a prefix, and knows up to which index there was none. So a reader of a quiet prefix keeps up with
/// a busy store without waking, however far the journal's floor rises meanwhile. It keeps no version of the state.
/// </summary>
public sealed class KvWatch : IDisposable
{
    private readonly TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly StateStore _store;
    private readonly WatchSet _watches;

    /// <summary>Until this is set, a signal may report a change that was published long ago.</summary>
    private volatile bool _isAttached;

    /// <summary>Final once <see cref="Changed"/> has completed.</summary>
    private ulong _unchangedUpTo;

    /// <summary>Begins at the current version of the store.</summary>
    public KvWatch(StateStore store, string prefix)
    {
        StateSnapshot state = store.Current;
        _store = store;
        _unchangedUpTo = state.AppliedIndex;
        _watches = new WatchSet(OnSignal);
        _ = state.Tables.Prefix(Schema.Kv, TableKey.Exact(prefix), _watches);
        state.WatchRestore(_watches);
        _isAttached = true;
    }

    /// <summary>Completes after a change or a restore, and sometimes after the change of a neighbouring key.</summary>
    public Task Changed => _changed.Task;

    /// <summary>No key under the prefix has changed between the beginning of the watch and this index.</summary>
    public ulong UnchangedUpTo
    {
        get
        {
            // In this order: any change up to this index has completed the task already.
            ulong notified = _store.NotifiedIndex;
            return Changed.IsCompleted ? _unchangedUpTo : Math.Max(_unchangedUpTo, notified);
        }
    }

    public void Dispose() => _watches.Dispose();

    /// <summary>The writer calls it while it publishes the change, so the notified index is still that of the version before.</summary>
    private void OnSignal()
    {
        if (_isAttached)
        {
            _unchangedUpTo = Math.Max(_unchangedUpTo, _store.NotifiedIndex);
        }

        _changed.SetResult();
    }
}
