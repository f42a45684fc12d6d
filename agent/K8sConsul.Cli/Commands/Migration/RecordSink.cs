using K8sConsul.State.Migration;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Collects the records of a snapshot while it arrives. The first piece must contain the whole header.</summary>
/// <param name="known">An earlier state. Its keys are shared where they are equal, so further snapshots take little memory.</param>
internal sealed class RecordSink(Inventory? known)
{
    private readonly RecordSplitter _splitter = new();
    private readonly List<StateRecord> _records = [];
    private SnapshotHeader? _header;

    /// <exception cref="MessagePack.MsgPackFormatException">The snapshot is empty or cut off.</exception>
    public StateArchive Finish()
    {
        _splitter.Finish();
        return new StateArchive(_header ?? RecordStream.HeaderOf([]), _records);
    }

    /// <exception cref="MessagePack.MsgPackFormatException">A record is malformed or too large.</exception>
    public void Feed(ReadOnlyMemory<byte> piece)
    {
        _header ??= RecordStream.HeaderOf(piece.Span);
        foreach (StateRecord record in _splitter.Feed(piece))
        {
            _records.Add(FindEqual(record) ?? record.Copy());
        }
    }

    private StateRecord? FindEqual(StateRecord record)
    {
        StateRecord? earlier = known is not null && PlainKey.TryRead(record, out PlainKey key) ? known.FindKey(key.Id) : null;
        return earlier is { } same && PlainKey.AreEqual(record, same) ? same : null;
    }
}
