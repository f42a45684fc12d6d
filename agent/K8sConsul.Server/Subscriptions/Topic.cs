using Google.Protobuf;
using K8sConsul.Acl;
using K8sConsul.State;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Subscriptions;

/// <summary>A kind of read that agents can subscribe to. The subject, such as a service name, is its argument.</summary>
public abstract class Topic(string name)
{
    /// <summary>The name on the wire.</summary>
    public string Name => name;

    public virtual int SubjectLengthMax => SubscriptionLimits.TextLengthMax;

    /// <summary>How long a feed rests after a read, for a topic that most writes concern. Its content can be that much older.</summary>
    public virtual TimeSpan RefreshInterval => TimeSpan.Zero;

    /// <summary>Whether a reader costs its agent far more memory without a view. Other views then give way first.</summary>
    public virtual bool IsCostlyToForward => false;

    /// <summary>The spelling under which equivalent subjects share a view.</summary>
    public virtual string Normalize(string subject) => subject.ToLowerInvariant();

    /// <summary>Reads the entries that follow <paramref name="previous"/>. Unchanged entries are reused, with their encoding.</summary>
    internal abstract (ulong Index, List<FeedEntry> Entries, List<FeedChange> Changes) Diff(
        StateSnapshot state, string subject, IReadOnlyList<FeedEntry> previous, WatchSet watches);
}

/// <inheritdoc/>
/// <typeparam name="T">The immutable records that the read returns.</typeparam>
public abstract class Topic<T>(string name) : Topic(name)
{
    /// <exception cref="MessagePack.MsgPackFormatException">The bytes are not a record of this topic.</exception>
    public abstract T Decode(ReadOnlySpan<byte> value);

    /// <summary>The memory that a decoded record takes. With null, all that <see cref="Decode"/> has allocated counts.</summary>
    public virtual long? SizeOf(T record) => null;

    internal sealed override (ulong Index, List<FeedEntry> Entries, List<FeedChange> Changes) Diff(
        StateSnapshot state, string subject, IReadOnlyList<FeedEntry> previous, WatchSet watches)
    {
        (ulong index, IReadOnlyList<T> records) = Read(state, subject, watches);
        var entries = new List<FeedEntry>(records.Count);
        var changes = new List<FeedChange>();
        int next = 0;
        foreach (T record in records)
        {
            if (IsNext(record))
            {
                entries.Add(previous[next++]);
                continue;
            }

            ByteString key = ByteString.CopyFromUtf8(KeyOf(record));
            while (next < previous.Count && previous[next].Key.Span.SequenceCompareTo(key.Span) < 0)
            {
                changes.Add(new FeedChange(previous[next++], After: null));
            }

            if (IsNext(record))
            {
                entries.Add(previous[next++]);
                continue;
            }

            FeedEntry? replaced = next < previous.Count && previous[next].Key == key ? previous[next++] : null;
            entries.Add(new RecordEntry(this, key, record));
            changes.Add(new FeedChange(replaced, entries[^1]));
        }

        changes.AddRange(previous.Skip(next).Select(static removed => new FeedChange(removed, After: null)));
        return (index, entries, changes);

        bool IsNext(T record) => next < previous.Count && IsUnchanged(((RecordEntry)previous[next]).Record, record);
    }

    /// <returns>The records in ascending order of their keys' UTF-8 bytes, without ACL filtering.</returns>
    protected abstract (ulong Index, IReadOnlyList<T> Records) Read(StateSnapshot state, string subject, WatchSet watches);

    protected abstract string KeyOf(T record);

    /// <summary>Runs for every record at every change, so it compares references: the state shares what a write did not touch.</summary>
    protected abstract bool IsUnchanged(T before, T after);

    protected abstract bool IsVisible(T record, Authorizer authorizer);

    protected abstract byte[] Encode(T record);

    private sealed class RecordEntry(Topic<T> topic, ByteString key, T record) : FeedEntry(key, topic.Encode(record))
    {
        public T Record => record;

        public override bool IsVisibleTo(Authorizer authorizer) => topic.IsVisible(record, authorizer);
    }
}
