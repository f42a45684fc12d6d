using K8sConsul.Raft;

namespace K8sConsul.Storage;

/// <summary>
/// Removes the data of one entry from a log that is not open. Only the entry's segment changes: it is written again under a temporary name,
/// with the same frames, and then renamed. So a crash leaves the old or the new log, and every release can read both.
/// </summary>
public static class WalRewriter
{
    /// <summary>Empties an entry, after its data is durable in another file. The index, the term and the type of the entry stay.</summary>
    /// <param name="files">The disk.</param>
    /// <param name="directory">The folder of the segments. The caller holds the lock of the storage.</param>
    /// <param name="id">An entry of the log that has data and is no configuration.</param>
    /// <param name="copy">The file for the entry's data.</param>
    /// <exception cref="StorageFullException">The log is unchanged, and no new file is left.</exception>
    /// <exception cref="StorageException">The log is damaged, or the disk failed.</exception>
    public static void EmptyEntry(IFileSystem files, string directory, EntryId id, string copy)
    {
        ArgumentNullException.ThrowIfNull(files);

        // A server overwrites its spare file, so a file that a crash leaves under this name does not stay.
        string newSegment = Path.Combine(directory, WriteAheadLog.SpareName);
        string newCopy = copy + ".tmp";
        string segment;
        try
        {
            segment = Prepare(files, directory, id, newSegment, newCopy);
        }
        catch (StorageFullException)
        {
            DeleteIfPresent(files, newSegment);
            DeleteIfPresent(files, newCopy);
            throw;
        }

        files.Rename(newCopy, copy);
        files.FlushDirectory(Path.GetDirectoryName(copy)!);
        files.Rename(newSegment, segment);
        files.FlushDirectory(directory);
    }

    /// <summary>Writes and flushes both temporary files. It closes the log's files, because Windows does not replace an open one.</summary>
    /// <returns>The path of the entry's segment.</returns>
    private static string Prepare(IFileSystem files, string directory, EntryId id, string newSegment, string newCopy)
    {
        var recovery = new WalRecovery(new ReadOnlyFileSystem(files), directory);
        List<WalSegment> segments = recovery.Run();
        try
        {
            WalIndex index = recovery.Index;
            if (id.Index <= index.Start.Index || id.Index > index.Last.Index || index.TermAt(id.Index) != id.Term)
            {
                throw new ArgumentException($"The log does not hold the entry {id}.", nameof(id));
            }

            WalLocation location = index[id.Index];
            RaftEntry entry = ReadEntry(location);
            if (entry.Type == EntryType.Configuration || entry.Data.IsEmpty)
            {
                throw new ArgumentException($"The entry {id} is a configuration, or has no data.", nameof(id));
            }

            using (IStorageFile file = files.Create(newCopy))
            {
                file.Write(0, entry.Data.Span);
                file.Flush();
            }

            using var spare = new WalSpare(files, newSegment, location.Segment!.Size);
            using IStorageFile rewritten = spare.Take();
            CopyFrames(location.Segment, rewritten, location);
            rewritten.Flush();
            return location.Segment.File.Path;
        }
        finally
        {
            segments.ForEach(static segment => segment.Dispose());
        }
    }

    /// <summary>
    /// A checksum covers the offset of its record, so all frames are sealed again. A torn tail lies behind <see cref="WalSegment.End"/>,
    /// and is left out as at a server's start.
    /// </summary>
    private static void CopyFrames(WalSegment from, IStorageFile to, WalLocation emptied)
    {
        byte[] header = new byte[WalFormat.HeaderBytes];
        WalFormat.WriteHeader(header, from.Sequence, from.FirstFrame, from.Salt, from.Size);
        to.Write(0, header);

        var scanner = new WalScanner(from);
        var frame = new WalFrame();
        List<WalChange> changes = [];
        long read = WalFormat.HeaderBytes;
        long written = WalFormat.HeaderBytes;
        for (ulong number = from.FirstFrame; read < from.End; number++)
        {
            long bytes = scanner.ReadFrame(read, number, changes);
            if (bytes == 0)
            {
                throw new StorageDamagedException(from.File.Path, read, "a frame has changed since it was read");
            }

            frame.Clear();
            foreach (WalChange change in changes)
            {
                Add(frame, change, emptied);
            }

            to.Write(written, frame.Seal(number, from.Salt, written));
            read += bytes;
            written += frame.Bytes;
        }
    }

    private static void Add(WalFrame frame, WalChange change, WalLocation emptied)
    {
        switch (change.Type)
        {
            case WalRecordType.Entry when change.Location == emptied:
                frame.Add(new RaftEntry(change.Id.Term, change.Id.Index, change.EntryType, default));
                break;
            case WalRecordType.Entry:
                frame.Add(ReadEntry(change.Location));
                break;
            case WalRecordType.HardState:
                frame.Add(change.HardState);
                break;
            case WalRecordType.Start:
                frame.AddStart(change.Id);
                break;
            case WalRecordType.Reset:
                frame.AddReset(change.Id);
                break;
            case WalRecordType.Position:
                frame.AddPosition(change.Id, change.Second);
                break;
            case WalRecordType.Closed:
                frame.AddClosed();
                break;
            default:
                throw new System.Diagnostics.UnreachableException();
        }
    }

    private static RaftEntry ReadEntry(WalLocation location)
    {
        WalSegment segment = location.Segment!;
        byte[] record = new byte[WalFormat.RecordBytes(location.PayloadBytes)];
        int read = segment.File.Read(location.Offset, record);
        if (WalFormat.TryReadRecord(record.AsSpan(0, read), segment.Salt, location.Offset, out _, out ReadOnlySpan<byte> payload, out _)
            && WalRecord.TryReadEntry(payload, out RaftEntry? entry))
        {
            return entry;
        }

        throw new StorageDamagedException(segment.File.Path, location.Offset, "an entry has changed since it was read");
    }

    private static void DeleteIfPresent(IFileSystem files, string path)
    {
        if (files.List(Path.GetDirectoryName(path)!).Contains(Path.GetFileName(path), StringComparer.Ordinal))
        {
            files.Delete(path);
        }
    }
}
