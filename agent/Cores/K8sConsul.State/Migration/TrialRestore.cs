using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Migration;

/// <summary>
/// Restores records in memory with the servers' own code, and compares the result with them. That finds every record and field that is
/// dropped, also those of releases of Consul that this code does not know.
/// </summary>
public static class TrialRestore
{
    private const int BatchBytes = 1024 * 1024;

    /// <returns>The state as servers of this release will have it.</returns>
    /// <exception cref="MessagePack.MsgPackFormatException">They would refuse it.</exception>
    public static Inventory Run(SnapshotHeader header, IReadOnlyList<StateRecord> records, Findings findings)
    {
        // A plain key has no field that could be dropped. It is only read, so that its value is not held three times.
        ILookup<bool, StateRecord> byPlainness = records.ToLookup(PlainKey.Is);
        Read(new SnapshotReader { DiscardsRecords = true }, header, byPlainness[true]);
        StateSnapshot state = Read(new SnapshotReader(), header, byPlainness[false]);
        IEnumerable<StateRecord> stored = RecordStream.Split(SnapshotWriter.Write(state)).Select(static record => record.Copy());
        var restored = new Inventory(stored.Concat(byPlainness[true]));
        foreach ((ItemId id, string what) in new Inventory(byPlainness[false]).NotIn(restored))
        {
            findings.Add(LossOf(id, what));
        }

        return restored;
    }

    /// <summary>The finding for a difference between a record and what servers store of it.</summary>
    public static Finding LossOf(ItemId id, string what) => Finding.About(Severity.Loss, id, $"not stored: {what}");

    /// <summary>Passes the records on, and tries them in small batches, so that no copy of the whole state is held.</summary>
    /// <exception cref="MessagePack.MsgPackFormatException">Servers would refuse a record.</exception>
    public static IEnumerable<StateRecord> InBatches(SnapshotHeader header, IEnumerable<StateRecord> records, Findings findings)
    {
        List<StateRecord> batch = [];
        long batchBytes = 0;
        foreach (StateRecord record in records)
        {
            yield return record;
            batch.Add(record.Copy());
            batchBytes += record.Body.Length;
            if (batchBytes >= BatchBytes)
            {
                Run(header, batch, findings);
                batch.Clear();
                batchBytes = 0;
            }
        }

        Run(header, batch, findings);
    }

    private static StateSnapshot Read(SnapshotReader reader, SnapshotHeader header, IEnumerable<StateRecord> records)
    {
        foreach (ReadOnlyMemory<byte> chunk in RecordStream.InChunks(header, records))
        {
            reader.Feed(chunk.Span);
        }

        return reader.Finish();
    }
}
