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
        ILookup<bool, StateRecord> byPlainness = records.ToLookup(PlainKey.Is);
        var restored = new Inventory(Store(header, byPlainness).Concat(byPlainness[true]));
        ReportLosses(byPlainness[false], restored, findings);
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
                Check(header, batch, findings);
                batch.Clear();
                batchBytes = 0;
            }
        }

        Check(header, batch, findings);
    }

    private static void Check(SnapshotHeader header, List<StateRecord> batch, Findings findings)
    {
        ILookup<bool, StateRecord> byPlainness = batch.ToLookup(PlainKey.Is);
        List<StateRecord> stored = [.. Store(header, byPlainness)];

        // Our own snapshots may lack a mark too. Their records are stored byte for byte, and need not be decoded to be compared.
        if (byPlainness[false].Where(static record => !Inventory.IsDerived(record.Type)).Except(stored, new SameBytes()).Any())
        {
            ReportLosses(byPlainness[false], new Inventory(stored.Concat(byPlainness[true])), findings);
        }
    }

    /// <returns>What servers store of the records that are not plain keys.</returns>
    private static IEnumerable<StateRecord> Store(SnapshotHeader header, ILookup<bool, StateRecord> byPlainness)
    {
        // A plain key has no field that could be dropped. It is only read, so that its value is not held three times.
        Read(new SnapshotReader { DiscardsRecords = true }, header, byPlainness[true]);
        StateSnapshot state = Read(new SnapshotReader(), header, byPlainness[false]);
        return RecordStream.Split(SnapshotWriter.Write(state)).Select(static record => record.Copy());
    }

    private static void ReportLosses(IEnumerable<StateRecord> records, Inventory restored, Findings findings)
    {
        foreach ((ItemId id, string what) in new Inventory(records).NotIn(restored))
        {
            findings.Add(LossOf(id, what));
        }
    }

    private static StateSnapshot Read(SnapshotReader reader, SnapshotHeader header, IEnumerable<StateRecord> records)
    {
        foreach (ReadOnlyMemory<byte> chunk in RecordStream.InChunks(header, records))
        {
            reader.Feed(chunk.Span);
        }

        return reader.Finish();
    }

    private sealed class SameBytes : IEqualityComparer<StateRecord>
    {
        public bool Equals(StateRecord x, StateRecord y) => x.Type == y.Type && x.Body.Span.SequenceEqual(y.Body.Span);

        public int GetHashCode(StateRecord obj)
        {
            var hash = new HashCode();
            hash.AddBytes(obj.Body.Span);
            return hash.ToHashCode();
        }
    }
}
