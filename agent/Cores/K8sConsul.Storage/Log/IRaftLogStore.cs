using K8sConsul.Raft;

namespace K8sConsul.Storage;

/// <summary>One save of a <see cref="Ready"/>: all of it becomes durable, or none.</summary>
/// <param name="Reset">First empty the log, so that it starts after this entry (an installed snapshot).</param>
/// <param name="HardState">Then remember this, when not null.</param>
/// <param name="Entries">Then append these; a first index inside of the log replaces the suffix from there on.</param>
public readonly record struct LogWrite(EntryId? Reset, HardState? HardState, ReadOnlyMemory<RaftEntry> Entries)
{
    public static LogWrite From(Ready ready)
    {
        ArgumentNullException.ThrowIfNull(ready);
        return new LogWrite(ready.Snapshot?.Last, ready.HardState, ready.Entries);
    }
}

/// <summary>
/// The Raft log and hard state. Writes are made by one thread (the Raft loop) and become durable in their order; reads are of what is
/// durable and may come from any thread.
/// </summary>
public interface IRaftLogStore : IRaftLogReader, IAsyncDisposable
{
    /// <summary>As of the last durable write, with a commit index no larger than the last entry.</summary>
    HardState HardState { get; }

    /// <summary>
    /// The disk is full, and writes wait until there is room: their tasks do not complete meanwhile. What is durable can be read. Nobody should add
    /// more than must be.
    /// </summary>
    bool IsOutOfSpace { get; }

    /// <summary>The first entry of those at the end of the log that take no more than <paramref name="bytes"/> together; the next index when not even one does.</summary>
    LogIndex FirstWithin(long bytes);

    /// <summary>
    /// Enqueues and returns at once; the task completes when this write and all earlier ones are durable. An empty write completes after
    /// the earlier ones.
    /// </summary>
    /// <exception cref="StorageException">In the task: the disk failed, now or before. The store accepts nothing more; the server must stop.</exception>
    Task AppendAsync(in LogWrite write);

    /// <summary>
    /// Entries up to <paramref name="last"/> may go. Takes effect after all earlier writes; space is given back in whole segments.
    /// On a full disk it takes effect before the writes that wait, but its task still completes after them.
    /// </summary>
    Task CompactAsync(EntryId last);

    /// <summary>Whether the bytes of an entry before <paramref name="index"/> are still stored, even if it has been compacted.</summary>
    bool StoresEntryBefore(LogIndex index);

    /// <summary>
    /// Begins a new segment if the active one stores an entry before <paramref name="index"/>, so that a compaction can delete that
    /// entry. Deletes the segments that are already compacted. The log's content does not change, and a full disk gets no new segment.
    /// </summary>
    Task RollOverAsync(LogIndex index);
}
