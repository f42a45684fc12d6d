using K8sConsul.State.Migration;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Collects the records of a snapshot while it arrives. The first write must contain the whole header.</summary>
/// <param name="known">An earlier state. Its keys are shared where they are equal, so further snapshots take little memory.</param>
internal sealed class RecordSink(Inventory? known) : Stream
{
    private readonly RecordSplitter _splitter = new();
    private readonly List<StateRecord> _records = [];
    private SnapshotHeader? _header;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <exception cref="MessagePack.MsgPackFormatException">The snapshot is empty or cut off.</exception>
    public StateArchive Finish()
    {
        _splitter.Finish();
        return new StateArchive(_header ?? RecordStream.HeaderOf([]), _records);
    }

    /// <exception cref="MessagePack.MsgPackFormatException">A record is malformed or too large.</exception>
    public override void Write(byte[] buffer, int offset, int count)
    {
        ReadOnlyMemory<byte> piece = buffer.AsMemory(offset, count);
        _header ??= RecordStream.HeaderOf(piece.Span);
        foreach (StateRecord record in _splitter.Feed(piece))
        {
            _records.Add(FindEqual(record) ?? record.Copy());
        }
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private StateRecord? FindEqual(StateRecord record)
    {
        StateRecord? earlier = known is not null && PlainKey.TryRead(record, out PlainKey key) ? known.FindKey(key.Id) : null;
        return earlier is { } same && PlainKey.AreEqual(record, same) ? same : null;
    }
}
