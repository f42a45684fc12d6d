using System.Collections.Immutable;
using Google.Protobuf;
using K8sConsul.Acl;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Server.Subscriptions;

/// <summary>The result of a feed's read on one version of the state, and the changes that led to it. Immutable.</summary>
/// <param name="Index">The read's index.</param>
/// <param name="Position">The number of changes since the feed was created.</param>
/// <param name="History">The most recent of those changes, oldest first.</param>
internal sealed record FeedVersion(ulong Index, IReadOnlyList<FeedEntry> Entries, long Position, ImmutableList<FeedChange> History)
{
    /// <summary>
    /// The history holds as many changes as there are entries, since a snapshot is cheaper than more; but at least this many.
    /// </summary>
    private const int HistoryLengthMin = 16;

    public static FeedVersion Empty { get; } = new(0, [], 0, []);

    public FeedVersion Next(ulong index, List<FeedEntry> entries, List<FeedChange> changes)
    {
        ImmutableList<FeedChange> history = History.AddRange(changes);
        int excess = history.Count - Math.Max(entries.Count, HistoryLengthMin);
        return new FeedVersion(index, entries, Position + changes.Count, excess > 0 ? history.RemoveRange(0, excess) : history);
    }

    /// <returns>Null when the history does not go back that far.</returns>
    public IEnumerable<FeedChange>? ChangesSince(long position) =>
        Position - position is var count && count <= History.Count
            ? Enumerable.Range(History.Count - (int)count, (int)count).Select(at => History[at])
            : null;
}

/// <summary>An entry was added (no <paramref name="Before"/>), removed (no <paramref name="After"/>) or replaced.</summary>
internal sealed record FeedChange(FeedEntry? Before, FeedEntry? After);

/// <summary>One record of a feed. It is encoded once, for all subscribers.</summary>
internal abstract class FeedEntry(ByteString key)
{
    public ByteString Key => key;

    public Entry Encoded => field ??= new Entry { Key = key, Value = UnsafeByteOperations.UnsafeWrap(Encode()) };

    public abstract bool IsVisibleTo(Authorizer authorizer);

    protected abstract byte[] Encode();
}
