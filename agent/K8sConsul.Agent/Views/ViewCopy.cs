using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.State.Radix;

namespace K8sConsul.Agent.Views;

/// <summary>The records of one subject, for all views whose tokens see the same. The server decides which views those are.</summary>
/// <param name="id">Its number on the stream that delivered it.</param>
internal abstract class ViewCopy(ulong id, Topic topic, string subject, RecordPool pool)
{
    /// <summary>The last snapshot with the parts that have arrived since. These are the records that it holds in the pool.</summary>
    private RadixTransaction<ViewRecord> _records = RadixTree<ViewRecord>.CreateEmpty().Edit();
    private long _digest;

    public ulong Id => id;

    public (Topic Topic, string Subject) Source => (topic, subject);

    /// <summary>The views that show it.</summary>
    public HashSet<View> Views { get; } = [];

    /// <summary>The subscriptions that move here at the next commit.</summary>
    public IReadOnlyList<CopyMember> Joining { get; set; } = [];

    /// <summary>Null before the first commit.</summary>
    public ViewSnapshot? Snapshot { get; private set; }

    protected RecordPool Pool => pool;

    /// <summary>Begins a new copy with the records of a snapshot, whose tree it then shares.</summary>
    public void BeginWith(ViewSnapshot origin, Func<ViewRecord, bool> isDiscarded)
    {
        _records = origin.Tree.Edit();
        _digest = origin.Digest;
        foreach (ViewRecord record in origin.Tree.All())
        {
            pool.Retain(topic, record);
            if (isDiscarded(record))
            {
                Forget(_records.Remove(record.Key));
            }
        }
    }

    public void Apply(Entry entry)
    {
        if (entry.Value.IsEmpty)
        {
            Forget(_records.Remove(entry.Key.Span));
            return;
        }

        ViewRecord record = Acquire(entry);
        _digest += (long)record.Hash;
        Forget(_records.Set(record.Key, record));
    }

    /// <returns>False if nothing has changed, so that the snapshot stays the same object.</returns>
    public bool Commit(Commit commit, long version)
    {
        if (Snapshot is { } last && !_records.HasChanges && (last.Index, last.IsFilteredByAcls) == (commit.Index, commit.FilteredByAcls))
        {
            return false;
        }

        Snapshot?.Bodies.Release();
        Snapshot = NewSnapshot(_records.Tree(), commit, version, _digest);
        _records = Snapshot.Tree.Edit();
        return true;
    }

    /// <summary>What its records take, including those that other copies have too. It visits them all.</summary>
    public long MeasureRecords() => _records.Peek.All().Sum(static record => record.SizeBytes);

    /// <summary>Gives back its memory. It is not used afterwards.</summary>
    public void Release()
    {
        Snapshot?.Bodies.Release();
        foreach (ViewRecord record in _records.Peek.All())
        {
            pool.Release(topic, record);
        }
    }

    protected abstract ViewRecord Acquire(Entry entry);

    protected abstract ViewSnapshot NewSnapshot(RadixTree<ViewRecord> tree, Commit commit, long version, long digest);

    private void Forget(ViewRecord? record)
    {
        if (record is not null)
        {
            _digest -= (long)record.Hash;
            pool.Release(topic, record);
        }
    }
}

/// <inheritdoc/>
internal sealed class ViewCopy<T>(ulong id, Topic<T> topic, string subject, RecordPool pool) : ViewCopy(id, topic, subject, pool)
{
    protected override ViewRecord Acquire(Entry entry) => Pool.Acquire((Topic<T>)Source.Topic, entry);

    protected override ViewSnapshot NewSnapshot(RadixTree<ViewRecord> tree, Commit commit, long version, long digest) =>
        new ViewSnapshot<T>(tree)
        {
            Index = commit.Index,
            IsFilteredByAcls = commit.FilteredByAcls,
            Version = version,
            Digest = digest,
        };
}
