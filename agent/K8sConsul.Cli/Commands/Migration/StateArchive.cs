using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>A snapshot in memory. It holds every token and private key, so a migration writes no temporary file.</summary>
internal sealed record StateArchive(SnapshotHeader Header, IReadOnlyList<StateRecord> Records)
{
    private const int StateBytesMax = 2_000_000_000;

    /// <summary>No record has a higher index.</summary>
    public ulong LastIndex => Header.LastIndex;

    /// <exception cref="MsgPackFormatException">The archive is damaged or too large.</exception>
    public static StateArchive Read(Stream archive)
    {
        using var state = new MemoryStream();
        SnapshotMeta meta = SnapshotArchive.TryRead(archive, state, StateBytesMax, out string error)
            ?? throw new MsgPackFormatException(error);
        ReadOnlyMemory<byte> bytes = state.GetBuffer().AsMemory(0, (int)state.Length);
        SnapshotHeader header = RecordStream.HeaderOf(bytes.Span);
        return new StateArchive(header with { LastIndex = Math.Max(header.LastIndex, meta.Index) }, [.. RecordStream.Split([bytes])]);
    }

    public IEnumerable<Fields> All(CommandType type) => Records.Where(record => record.Type == type).Select(record => record.Decode());

    /// <summary>Converts a snapshot of HashiCorp's Consul as a leader does. Leaders of release 2.0 do not do it themselves.</summary>
    public StateArchive Import(Findings findings) =>
        SnapshotImport.IsNeededFor(Records) ? this with { Records = [.. SnapshotImport.Convert(Records, findings)] } : this;

    /// <summary>This state with the records of one type from another.</summary>
    public StateArchive Taking(CommandType type, StateArchive other) =>
        this with { Records = [.. Records.Where(record => record.Type != type), .. other.Records.Where(record => record.Type == type)] };

    public Inventory ToInventory() => new(Records);

    public void Write(Stream output, DateTimeOffset now)
    {
        using var state = new MemoryStream();
        foreach (ReadOnlyMemory<byte> piece in RecordStream.Join(Header, Records))
        {
            state.Write(piece.Span);
        }

        state.Position = 0;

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
}
