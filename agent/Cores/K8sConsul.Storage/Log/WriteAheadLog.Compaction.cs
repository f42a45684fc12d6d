using K8sConsul.Raft;

namespace K8sConsul.Storage;

public sealed partial class WriteAheadLog
{
    /// <inheritdoc/>
    public bool StoresEntryBefore(LogIndex index)
    {
        lock (_gate)
        {
            return _segments.Exists(segment => segment.StoresEntryBefore(index));
        }
    }

    /// <inheritdoc/>
    public Task RollOverAsync(LogIndex index) => Enqueue(new WalOperation(default, CompactTo: null) { RollOverBefore = index });

    private void RollOver(LogIndex index)
    {
        if (Active.StoresEntryBefore(index))
        {
            try
            {
                AddSegment(_options.SegmentBytes, minimumBytes: 0);
                _isClosedOnDisk = false;
            }
            catch (StorageFullException)
            {
                // Writes go on in the active segment. StoresEntryBefore tells the caller that it has to try again.
            }
        }

        DropSegments();
    }

    /// <summary>
    /// On a full disk, carries out a queued compaction ahead of the writes that wait for room, since it may be what makes that room. The
    /// operation stays queued, and finds nothing left to do when its turn comes.
    /// </summary>
    /// <exception cref="StorageFullException">There is no room even for the record of the compaction.</exception>
    private void CompactAhead()
    {
        if (FindCompactionAhead() is not { } last)
        {
            return;
        }

        _frame.Clear();
        _frame.AddStart(last);
        bool fits = _frame.Bytes <= Active.Size - Active.End;
        if (!fits || last == _index.Last)
        {
            try
            {
                // The record must be durable before any file is deleted. A tiny segment takes it, and lets the active one go too.
                AddSegment(WriteAheadLogOptions.SegmentBytesMin, _frame.Bytes);
            }
            catch (StorageFullException) when (fits)
            {
                // The active segment takes the record, and only the older ones go.
            }
        }

        WriteFrame();
        lock (_gate)
        {
            if (_index.DropTo(last) is { } problem)
            {
                throw new InvalidOperationException(problem);
            }
        }

        DropSegments();
    }

    /// <summary>The furthest queued compaction that concerns only durable entries, none of which an earlier write replaces.</summary>
    private EntryId? FindCompactionAhead()
    {
        lock (_gate)
        {
            EntryId? found = null;
            LogIndex firstUnsettled = _index.Last.Index.Next;
            foreach (WalOperation operation in _group.Concat(_queue).TakeWhile(static operation => operation.Write.Reset is null))
            {
                if (!operation.Write.Entries.IsEmpty)
                {
                    firstUnsettled = LogIndex.Min(firstUnsettled, operation.Write.Entries.Span[0].Index);
                }

                if (operation.CompactTo is { } last && last.Index > (found ?? _index.Start).Index && last.Index < firstUnsettled)
                {
                    found = last;
                }
            }

            return found;
        }
    }

    /// <summary>Deletes the segments that hold no entry of the log any more.</summary>
    private void DropSegments()
    {
        WalSegment oldest = _index.OldestSegment ?? Active;
        while (_segments[0] != oldest)
        {
            WalSegment segment = _segments[0];
            lock (_gate)
            {
                _segments.RemoveAt(0);
            }

            segment.Dispose();
            _files.Delete(segment.File.Path);
            // One by one: a crash must leave the newest ones, without a gap.
            _files.FlushDirectory(_directory);
        }
    }
}
