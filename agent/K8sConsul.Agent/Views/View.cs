using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.State.Radix;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Views;

/// <summary>Tokens never share a view.</summary>
internal readonly record struct ViewKey(Topic Topic, string Subject, string Token)
{
    /// <summary>Without the token's secret.</summary>
    public override string ToString() => $"{Topic.Name} {Subject}";
}

/// <summary>The local copy of one subscription. <see cref="ViewStore"/> writes it under its lock; readers take no lock.</summary>
internal abstract class View(ulong id, ViewKey key)
{
    private volatile ServerContact? _contact;
    private volatile bool _isClosed;

    public ulong Id => id;

    public ViewKey Key => key;

    public ChangeSignal Changed { get; } = new();

    /// <summary>The stream that delivered the content; null before the first snapshot.</summary>
    public ServerContact? Contact { get => _contact; protected set => _contact = value; }

    public bool IsClosed => _isClosed;

    /// <summary>The encoded size of the content.</summary>
    public long SizeBytes { get; protected set; }

    /// <summary>Timestamp of the last read.</summary>
    public long LastUsed { get; set; }

    /// <summary>Time since the store was created at which the token expires.</summary>
    public TimeSpan TokenExpiry { get; set; } = TimeSpan.MaxValue;

    /// <summary>Applies one part of an update. Readers see the former content until the part with the commit.</summary>
    public abstract void Apply(Update update, ServerContact contact);

    public virtual void Close()
    {
        _isClosed = true;
        Changed.Set();
    }
}

/// <inheritdoc/>
internal sealed class View<T>(ulong id, ViewKey key, Topic<T> topic) : View(id, key)
{
    private RadixTransaction<ViewRecord> _records = RadixTree<ViewRecord>.CreateEmpty().Edit();
    private volatile ViewSnapshot<T>? _current;
    private long _sizeBytes;
    private long _digest;
    private long _version;

    /// <summary>Null before the first snapshot and after <see cref="Close"/>.</summary>
    public ViewSnapshot<T>? Current => _current;

    public override void Apply(Update update, ServerContact contact)
    {
        if (update.Reset)
        {
            _records = RadixTree<ViewRecord>.CreateEmpty().Edit();
            (_sizeBytes, _digest) = (0, 0);
        }

        foreach (Entry entry in update.Entries)
        {
            Apply(entry);
        }

        if (update.Commit is { } commit)
        {
            _current = new ViewSnapshot<T>(_records.Tree())
            {
                Index = commit.Index,
                IsFilteredByAcls = commit.FilteredByAcls,
                Version = ++_version,
                Digest = _digest,
            };
            _records = _current.Tree.Edit();
            SizeBytes = _sizeBytes;
            Contact = contact;
            Changed.Set();
        }
    }

    /// <summary>Releases the content, since cached DNS answers may still refer to the view.</summary>
    public override void Close()
    {
        _current = null;
        _records = RadixTree<ViewRecord>.CreateEmpty().Edit();
        base.Close();
    }

    private void Apply(Entry entry)
    {
        if (_records.Remove(entry.Key.Span) is { } former)
        {
            _sizeBytes -= former.SizeBytes;
            _digest -= (long)former.Hash;
        }

        if (!entry.Value.IsEmpty)
        {
            int sizeBytes = entry.Key.Length + entry.Value.Length;
            var record = new ViewRecord<T>(entry.Key.ToByteArray(), EntryHash.Of(entry), sizeBytes, topic.Decode(entry.Value.Span));
            _records.Set(record.Key, record);
            _sizeBytes += sizeBytes;
            _digest += (long)record.Hash;
        }
    }
}
