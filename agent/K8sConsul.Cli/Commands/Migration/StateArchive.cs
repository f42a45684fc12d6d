using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>A snapshot in memory. It holds every token and private key, so a migration writes no temporary file.</summary>
/// <param name="LastIndex">No record has a higher index.</param>
internal sealed record StateArchive(ulong LastIndex, IReadOnlyList<StateRecord> Records)
{
    private const int StateBytesMax = 2_000_000_000;

    /// <exception cref="MsgPackFormatException">The archive is damaged or too large.</exception>
    public static StateArchive Read(Stream archive)
    {
        using var state = new MemoryStream();
        SnapshotMeta meta = SnapshotArchive.TryRead(archive, state, StateBytesMax, out string error)
            ?? throw new MsgPackFormatException(error);
        return Split(state, meta.Index);
    }

    public IEnumerable<Fields> All(CommandType type) => Records.Where(record => record.Type == type).Select(record => record.Decode());

    /// <summary>What this release's servers keep of it: the result of their own restore code.</summary>
    /// <exception cref="MsgPackFormatException">They would refuse it.</exception>
    public StateArchive AsRestored()
    {
        var reader = new SnapshotReader();
        foreach (ReadOnlyMemory<byte> piece in Pieces())
        {
            reader.Feed(piece.Span);
        }

        using MemoryStream state = Concatenate(SnapshotWriter.Write(reader.Finish()));
        return Split(state, LastIndex);
    }

    public void Write(Stream output, DateTimeOffset now)
    {
        using MemoryStream state = Concatenate(Pieces());

        // HashiCorp's Raft continues after this index. Ours may be far below the indexes of the records after a restore.
        var meta = new SnapshotMeta
        {
            ID = FormattableString.Invariant($"1-{LastIndex}-{now.ToUnixTimeMilliseconds()}"),
            Index = LastIndex,
            Term = 1,
            Size = state.Length,
        };
        SnapshotArchiveWriter.WriteAsync(output, meta, state, now, CancellationToken.None).AsTask().GetAwaiter().GetResult();
    }

    private IEnumerable<ReadOnlyMemory<byte>> Pieces()
    {
        yield return new Fields { ["LastIndex"] = LastIndex }.Encode();
        foreach (StateRecord record in Records)
        {
            yield return new[] { (byte)record.Type };
            yield return record.Body;
        }
    }

    private static MemoryStream Concatenate(IEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        var state = new MemoryStream();
        foreach (ReadOnlyMemory<byte> piece in pieces)
        {
            state.Write(piece.Span);
        }

        state.Position = 0;
        return state;
    }

    private static StateArchive Split(MemoryStream state, ulong raftIndex)
    {
        ReadOnlyMemory<byte> rest = state.GetBuffer().AsMemory(0, (int)state.Length);
        ulong lastIndex = Fields.Decode(TakeValue().Span)["LastIndex"] switch
        {
            ulong index => index,
            long index and >= 0 => (ulong)index,
            _ => throw new MsgPackFormatException("the state has no header"),
        };
        List<StateRecord> records = [];
        while (!rest.IsEmpty)
        {
            var type = (CommandType)rest.Span[0];
            rest = rest[1..];
            records.Add(new StateRecord(type, TakeValue()));
        }

        return new StateArchive(Math.Max(lastIndex, raftIndex), records);

        ReadOnlyMemory<byte> TakeValue()
        {
            var reader = new MsgPackReader(rest.Span);
            reader.Skip();
            ReadOnlyMemory<byte> value = rest[..reader.Position];
            rest = rest[reader.Position..];
            return value;
        }
    }
}
