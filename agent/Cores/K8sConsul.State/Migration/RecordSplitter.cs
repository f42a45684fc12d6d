using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Migration;

/// <summary>Finds the records in a snapshot that arrives in pieces. It holds only the record that is still incomplete.</summary>
public sealed class RecordSplitter
{
    private byte[] _pending = [];
    private int _pendingBytes;
    private MsgPackProgress _progress;

    /// <summary>The header has no type byte; all records after it have one.</summary>
    private int _typeBytes;

    /// <summary>The records that this piece completes. Read them all before the next call, which may overwrite their bytes.</summary>
    /// <exception cref="MsgPackFormatException">A record is malformed or too large.</exception>
    public IEnumerable<StateRecord> Feed(ReadOnlyMemory<byte> piece)
    {
        ReadOnlyMemory<byte> rest = piece;
        if (_pendingBytes > 0)
        {
            Keep(piece.Span, _pendingBytes);
            rest = _pending.AsMemory(0, _pendingBytes);
        }

        while (rest.Length > _typeBytes && LengthOf(rest.Span[_typeBytes..]) is { } length)
        {
            if (_typeBytes > 0)
            {
                yield return new StateRecord((CommandType)rest.Span[0], rest.Slice(_typeBytes, length));
            }

            rest = rest[(_typeBytes + length)..];
            _typeBytes = 1;
        }

        if (rest.Length > SnapshotReader.RecordBytesMax)
        {
            throw new MsgPackFormatException($"a record of the snapshot exceeds {SnapshotReader.RecordBytesMax} bytes");
        }

        Keep(rest.Span, offset: 0);
    }

    /// <exception cref="MsgPackFormatException">The last record is cut off.</exception>
    public void Finish()
    {
        if (_pendingBytes > 0)
        {
            throw new MsgPackFormatException("the snapshot ends within a record");
        }
    }

    /// <returns>Null if the value is incomplete.</returns>
    private int? LengthOf(ReadOnlySpan<byte> value) => MsgPackMeasure.Measure(value, ref _progress, out long length) switch
    {
        MsgPackExtent.Incomplete => null,
        MsgPackExtent.Invalid => throw new MsgPackFormatException("a record of the snapshot is no MessagePack value"),
        _ => (int)length,
    };

    /// <summary>Replaces the pending bytes from this offset on.</summary>
    private void Keep(ReadOnlySpan<byte> bytes, int offset)
    {
        _pendingBytes = offset + bytes.Length;
        if (_pending.Length < _pendingBytes)
        {
            Array.Resize(ref _pending, Math.Max(_pending.Length * 2, _pendingBytes));
        }

        bytes.CopyTo(_pending.AsSpan(offset));
    }
}
