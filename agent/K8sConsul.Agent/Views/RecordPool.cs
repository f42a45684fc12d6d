using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Agent.Views;

/// <summary>
/// The records of all copies, and the memory that they take. An entry is decoded and kept once, also if tokens differ in other entries,
/// if the server does not share copies, or if a new stream sends it again. A copy gets a record only for the very bytes that it was sent.
/// </summary>
internal sealed class RecordPool
{
    /// <summary>A <see cref="ViewRecord"/>, the array of its key, and its place in the pool.</summary>
    private const int RecordBytes = 176;

    /// <summary>A record's place in the tree and the list of one copy.</summary>
    private const int HolderBytes = 144;

    private readonly Dictionary<(Topic Topic, UInt128 Hash), ViewRecord> _records = [];

    public int Count => _records.Count;

    public long SizeBytes { get; private set; }

    public ViewRecord Acquire<T>(Topic<T> topic, Entry entry)
    {
        UInt128 hash = EntryHash.Of(entry);
        if (!_records.TryGetValue((topic, hash), out ViewRecord? record))
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            T value = topic.Decode(entry.Value.Span);
            long valueBytes = topic.SizeOf(value) ?? (GC.GetAllocatedBytesForCurrentThread() - before);
            record = new ViewRecord<T>(entry.Key.ToByteArray(), hash, RecordBytes + entry.Key.Length + valueBytes, value);
        }

        Retain(topic, record);
        return record;
    }

    public void Retain(Topic topic, ViewRecord record)
    {
        SizeBytes += HolderBytes;
        if (++record.Holders == 1)
        {
            SizeBytes += record.SizeBytes;
            _records.TryAdd((topic, record.Hash), record);
        }
    }

    public void Release(Topic topic, ViewRecord record)
    {
        SizeBytes -= HolderBytes;
        if (--record.Holders == 0)
        {
            SizeBytes -= record.SizeBytes;
            _records.Remove((topic, record.Hash));
        }
    }
}
