using K8sConsul.State.Records;

namespace K8sConsul.State;

/// <summary>Keeps the <see cref="KvJournal"/> of a store, within a size and an age. Only the writer of the state uses it.</summary>
public sealed class KvJournalWriter
{
    public const long DefaultBytesMax = 8 * 1024 * 1024;

    /// <summary>Whole chunks are dropped, so long names close a chunk early.</summary>
    private const int ChunksMin = 16;

    /// <summary>The deletion of a large tree must not leave a long list behind.</summary>
    private const int PendingCapacityMax = 1024;

    /// <summary>So many names exceed <see cref="DefaultBytesMax"/>, however short they are. Further ones are not collected.</summary>
    private const int PendingMax = (int)(DefaultBytesMax / KvJournalChunk.ChangeBytes) + 1;

    /// <summary>A name's place in the pending list, which grows by doubling, and in a chunk.</summary>
    private const int PendingNameBytes = 32;

    private readonly List<KvJournalChunk> _chunks = [];
    private long _bytes;
    private ulong _floor;

    /// <summary>Null after the floor or the list of chunks has changed.</summary>
    private KvJournal? _published;

    public static TimeSpan AgeMax => TimeSpan.FromMinutes(15);

    /// <summary>The present limit. It decides only how long names are kept. Set it before the first command is applied.</summary>
    public Func<long> BytesMax { get; set; } = static () => DefaultBytesMax;

    /// <summary>A monotonic time. It decides only how long names are kept. Set it before the first command is applied.</summary>
    public Func<TimeSpan> Clock { get; set; } = static () => TimeSpan.Zero;

    /// <summary>The names that the command under way has changed.</summary>
    internal List<string> Pending { get; } = [];

    /// <summary>The derivation of the table of keys, so that no kind of write can leave the journal out.</summary>
    internal static void OnKeyChanged(TableEdits edits, KvRecord? before, KvRecord? after)
    {
        if (edits.ChangedKvNames is { Count: < PendingMax } names)
        {
            names.Add((after ?? before)!.Key);
            edits.Meter.Hold(PendingNameBytes);
        }
    }

    /// <summary>The command under way has taken effect at this index.</summary>
    internal void Accept(ulong index)
    {
        if (Pending.Count == PendingMax)
        {
            Restart(index);
            Discard();
            return;
        }

        long bytesMax = BytesMax();
        foreach (string name in Pending)
        {
            if (_chunks.Count == 0 || _chunks[^1].IsFull || _chunks[^1].Bytes > bytesMax / ChunksMin)
            {
                _chunks.Add(new KvJournalChunk());
                _published = null;
            }

            _bytes += _chunks[^1].Append(index, name);
            while (_bytes > bytesMax)
            {
                DropOldest();
            }
        }

        Discard();
    }

    /// <summary>The command under way was refused.</summary>
    internal void Discard()
    {
        Pending.Clear();
        if (Pending.Capacity > PendingCapacityMax)
        {
            Pending.Capacity = 0;
        }
    }

    /// <summary>The whole state, or too much of it, was replaced at this index, so nothing is known about the changes up to it.</summary>
    internal void Restart(ulong index)
    {
        _chunks.Clear();
        _bytes = 0;
        _floor = index;
        _published = null;
    }

    /// <summary>The journal for the version of the state that is about to be published.</summary>
    internal KvJournal Publish()
    {
        if (_chunks.Count > 0)
        {
            DropOld(Clock());
        }

        return _published ??= new KvJournal(_floor, [.. _chunks]);
    }

    private void DropOld(TimeSpan now)
    {
        for (int i = _chunks.Count - 1; i >= 0 && _chunks[i].PublishedAt is null; i--)
        {
            _chunks[i].PublishedAt = now;
        }

        while (_chunks.Count > 0 && now - _chunks[0].PublishedAt > AgeMax)
        {
            DropOldest();
        }
    }

    /// <summary>Names of the chunk's last command may remain in the next chunk. They are at the floor, so nobody reads them.</summary>
    private void DropOldest()
    {
        _floor = _chunks[0].LastIndex;
        _bytes -= _chunks[0].Bytes;
        _chunks.RemoveAt(0);
        _published = null;
    }
}
