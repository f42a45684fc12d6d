using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Limits;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Snapshots;

/// <summary>
/// Rebuilds a state from the stream that <see cref="SnapshotWriter"/> makes. Feed pieces of any size, then take
/// <see cref="Finish"/>. Records keep the indexes they carry.
/// </summary>
public sealed class SnapshotReader
{
    /// <summary>The bound for code that walks whole records by recursion. It is above the deepest record that any release writes.</summary>
    public const int RecordDepthMax = 2 * MsgPackReader.DepthMax;

    /// <summary>Largest single record. Entries stay far below unless an operator raises <c>limits.kv_max_value_size</c>.</summary>
    internal const int RecordBytesMax = 64 * 1024 * 1024;

    private static readonly Dictionary<byte, SnapshotForm> _forms = Schema.SnapshotForms.ToDictionary(static form => (byte)form.Type);

    private readonly LegacyIntentions _intentions = new();
    private readonly SortedDictionary<byte, int> _skipped = [];
    private StateTransaction _tables = new(Tables.CreateEmpty());
    private byte[] _pending = [];
    private int _pendingBytes;
    private MsgPackProgress _progress;
    private bool _headerRead;
    private bool _hasMeshRecords;
    private ulong _lastIndex;

    /// <summary>Record types of a newer or fuller Consul that this version does not keep, with how many there were.</summary>
    public IReadOnlyDictionary<byte, int> Skipped => _skipped;

    /// <summary>Only checks the stream. Records are dropped after each piece, so the result of <see cref="Finish"/> lacks them.</summary>
    public bool DiscardsRecords { get; init; }

    public ReadBounds Bounds { get; init; }

    /// <exception cref="MsgPackFormatException">The stream is not a snapshot, or it needs a newer release.</exception>
    public void Feed(ReadOnlySpan<byte> piece)
    {
        if (_pending.Length < _pendingBytes + piece.Length)
        {
            Array.Resize(ref _pending, Math.Max(_pending.Length * 2, _pendingBytes + piece.Length));
        }

        piece.CopyTo(_pending.AsSpan(_pendingBytes));
        _pendingBytes += piece.Length;
        TakeWholeRecords();
        if (DiscardsRecords)
        {
            _tables = new StateTransaction(Tables.CreateEmpty());
        }

        if (_pendingBytes > RecordBytesMax)
        {
            throw new MsgPackFormatException($"a record of the snapshot exceeds {RecordBytesMax} bytes");
        }
    }

    /// <exception cref="MsgPackFormatException">The stream ends within a record.</exception>
    public StateSnapshot Finish()
    {
        if (!_headerRead || _pendingBytes > 0)
        {
            throw new MsgPackFormatException(_pendingBytes > 0 ? "the snapshot ends within a record" : "the snapshot is empty");
        }

        if (_hasMeshRecords)
        {
            CountSkipped((byte)CommandType.LegacyIntention, _intentions.Store(_tables));
            _tables.Begin(Math.Max(_lastIndex, 1));
            _tables.ImportMeshRecords();
        }

        return new StateSnapshot(_tables.Commit(), _lastIndex, new StateSnapshot.Epoch(restores: 0));
    }

    internal static bool Stores(CommandType type) => _forms.ContainsKey((byte)type);

    private void TakeWholeRecords()
    {
        int position = 0;
        while (true)
        {
            // The header stands alone; every record after it follows a byte that says what it is.
            int typeBytes = _headerRead ? 1 : 0;
            ReadOnlySpan<byte> rest = _pending.AsSpan(position, _pendingBytes - position);
            if (rest.Length <= typeBytes)
            {
                break;
            }

            MsgPackExtent extent = MsgPackMeasure.Measure(rest[typeBytes..], ref _progress, out long length);
            if (extent == MsgPackExtent.Incomplete)
            {
                break;
            }

            if (extent == MsgPackExtent.Invalid)
            {
                throw new MsgPackFormatException("a record of the snapshot is no MessagePack value");
            }

            var reader = new MsgPackReader(rest.Slice(typeBytes, (int)length)) { HasNarrowBounds = Bounds == ReadBounds.Release23 };
            if (_headerRead)
            {
                ReadRecord(rest[0], ref reader);
            }
            else
            {
                _lastIndex = SnapshotHeader.Read(ref reader).LastIndex;
                _headerRead = true;
            }

            position += typeBytes + (int)length;
        }

        _pending.AsSpan(position, _pendingBytes - position).CopyTo(_pending);
        _pendingBytes -= position;
    }

    private void ReadRecord(byte type, ref MsgPackReader reader)
    {
        _hasMeshRecords |= (CommandType)type
            is CommandType.LegacyIntention or CommandType.ConfigEntry or CommandType.ConnectCa or CommandType.ConnectCaConfig;
        if (type == (byte)CommandType.LegacyIntention)
        {
            _intentions.Read(ref reader);
        }
        else if (_forms.TryGetValue(type, out SnapshotForm? form))
        {
            form.Read(ref reader, _tables, _lastIndex);

            // Nobody watches these tables yet. This frees the rows that the record has replaced, which would wait to be notified.
            _tables.Notify();
        }
        else
        {
            reader.Skip();
            CountSkipped(type, 1);
        }
    }

    private void CountSkipped(byte type, int count)
    {
        if (count > 0)
        {
            _skipped[type] = _skipped.GetValueOrDefault(type) + count;
        }
    }
}
