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
        var reader = new SnapshotReader();
        foreach (ReadOnlyMemory<byte> piece in RecordStream.Join(header, records))
        {
            reader.Feed(piece.Span);
        }

        var restored = new Inventory(RecordStream.Split(SnapshotWriter.Write(reader.Finish())).Select(static record => record.Copy()));
        foreach ((ItemId id, string what) in new Inventory(records).NotIn(restored))
        {
            findings.Add(Severity.Loss, id, $"not stored: {what}");
        }

        return restored;
    }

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
}
