using System.Collections.Concurrent;
using K8sConsul.Raft;
using K8sConsul.Storage;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>A log in memory that remembers its commands after a snapshot has removed them, as one may after a large entry.</summary>
internal sealed class RecordingLog : IRaftLogStore
{
    private readonly MemoryLog _log = new();
    private readonly ConcurrentQueue<RaftEntry> _appended = new();

    public EntryId Start => _log.Start;

    public EntryId Last => _log.Last;

    public HardState HardState => _log.HardState;

    public IReadOnlyList<LogIndex> ConfigurationIndexes => _log.ConfigurationIndexes;

    public bool IsOutOfSpace => _log.IsOutOfSpace;

    public byte[][] CommandsAfter(ulong index) =>
    [
        .. _appended
            .Where(entry => entry.Index.Value > index && entry.Type == EntryType.Command && !entry.Data.IsEmpty)
            .Select(entry => entry.Data.ToArray()),
    ];

    public Task AppendAsync(in LogWrite write)
    {
        foreach (RaftEntry entry in write.Entries.Span)
        {
            _appended.Enqueue(entry);
        }

        return _log.AppendAsync(write);
    }

    public Term TermAt(LogIndex index) => _log.TermAt(index);

    public void Read(LogIndex from, LogIndex last, long bytesMax, List<RaftEntry> into) => _log.Read(from, last, bytesMax, into);

    public LogIndex FirstWithin(long bytes) => _log.FirstWithin(bytes);

    public Task CompactAsync(EntryId last) => _log.CompactAsync(last);

    public bool StoresEntryBefore(LogIndex index) => _log.StoresEntryBefore(index);

    public Task RollOverAsync(LogIndex index) => _log.RollOverAsync(index);

    public ValueTask DisposeAsync() => _log.DisposeAsync();
}
