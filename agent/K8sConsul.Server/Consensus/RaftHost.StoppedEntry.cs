using K8sConsul.Raft;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Consensus;

/// <summary>Remembers the entry that is being applied, so that an exit can name it.</summary>
public sealed partial class RaftHost
{
    // The applier writes both, and leaves them as they are when it fails. Any task that runs out of memory reads them, because the
    // applier may have taken that memory.
    private volatile RaftEntry? _entryUnderWay;

    /// <summary>While a run of entries is being published, its first entry.</summary>
    private volatile RaftEntry? _firstPublished;

    private StoppedEntry? EntryUnderWay => _entryUnderWay is { } entry ? new StoppedEntry(entry, (_firstPublished ?? entry).Index) : null;

    /// <summary>Publishing finishes the work of all entries of a run, so a failure there cannot be attributed to one of them.</summary>
    private void PublishRun(RaftEntry first)
    {
        _firstPublished = first;
        _store.Publish();
        _entryUnderWay = null;
        _firstPublished = null;
    }

    /// <summary>Names the entry before the loop ends. A lack of memory is reported first, because the logger needs memory.</summary>
    private void StopApplying(Exception failure)
    {
        try
        {
            ReportIfOutOfMemory(failure);
            if (EntryUnderWay is { } stopped)
            {
                LogStoppedAtEntry(stopped);
            }
        }
        finally
        {
            Stop(failure);
        }
    }

    [LoggerMessage(1023, LogLevel.Critical, "this server stops at a log entry: {Entry}")]
    private partial void LogStoppedAtEntry(StoppedEntry entry);
}
