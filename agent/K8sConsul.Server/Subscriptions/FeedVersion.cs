using System.Collections.Immutable;
using Google.Protobuf;
using K8sConsul.Acl;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Server.Subscriptions;

/// <summary>The result of a feed's read on one version of the state, and the changes that led to it. Immutable.</summary>
/// <param name="Index">The read's index.</param>
/// <param name="Position">The number of changes since the first read.</param>
/// <param name="History">The most recent of those changes, oldest first.</param>
/// <param name="SizeBytes">The memory of the entries and the history, without what the state holds anyway.</param>
internal sealed record FeedVersion(
    ulong Index, IReadOnlyList<FeedEntry> Entries, long Position, ImmutableList<FeedChange> History, long SizeBytes)
{
    /// <summary>
    /// The history holds as many changes as there are entries, since a snapshot is cheaper than more; but at least this many.
    /// </summary>
    private const int HistoryLengthMin = 16;

    public static FeedVersion First(ulong index, List<FeedEntry> entries) =>
        new(index, entries, Position: 0, [], entries.Sum(static entry => entry.SizeBytes));

    public FeedVersion Next(ulong index, List<FeedEntry> entries, List<FeedChange> changes)
    {
        ImmutableList<FeedChange> history = History.AddRange(changes);
        long sizeBytes = SizeBytes;
        foreach (FeedChange change in changes)
        {
            sizeBytes += (change.After?.SizeBytes ?? 0) - (change.Before?.SizeBytes ?? 0) + change.SizeBytes;
        }

        int excess = Math.Max(history.Count - Math.Max(entries.Count, HistoryLengthMin), 0);
        for (int at = 0; at < excess; at++)
        {
            sizeBytes -= history[at].SizeBytes;
        }

        return new FeedVersion(index, entries, Position + changes.Count, history.RemoveRange(0, excess), sizeBytes);
    }

    /// <returns>Null when the history does not go back that far.</returns>
    public IEnumerable<FeedChange>? ChangesSince(long position) =>
        Position - position is var count && count <= History.Count
            ? Enumerable.Range(History.Count - (int)count, (int)count).Select(at => History[at])
            : null;
}

/// <summary>An entry was added (no <paramref name="Before"/>), removed (no <paramref name="After"/>) or replaced.</summary>
internal sealed record FeedChange(FeedEntry? Before, FeedEntry? After)
{
    private const int OwnBytes = 80;

    /// <summary>What it keeps alive: the former entry, and its record, which the state no longer holds.</summary>
    public long SizeBytes => OwnBytes + (Before is null ? 0 : Before.SizeBytes + Before.Encoded.Value.Length);
}

/// <summary>One record of a feed. It is encoded once, for all subscribers.</summary>
internal abstract class FeedEntry(ByteString key, byte[] value)
{
    /// <summary>This object, the message with its two byte strings, and a record that refers to the state.</summary>
    private const int OwnBytes = 320;

    // Threads that compute the hash at once write the same value.
    private UInt128 _hash;
    private volatile bool _hasHash;

    public Entry Encoded { get; } = new() { Key = key, Value = UnsafeByteOperations.UnsafeWrap(value) };

    public ByteString Key => Encoded.Key;

    public long SizeBytes => OwnBytes + Key.Length + Encoded.Value.Length;

    public UInt128 Hash
    {
        get
        {
            if (!_hasHash)
            {
                _hash = EntryHash.Of(Encoded);
                _hasHash = true;
            }

            return _hash;
        }
    }

    public abstract bool IsVisibleTo(Authorizer authorizer);
}
