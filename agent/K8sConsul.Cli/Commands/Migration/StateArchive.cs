using System.IO.Compression;
using K8sConsul.Cli.Commands.Snapshots;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.Server.Snapshots;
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

    /// <summary>The size of its <c>state.bin</c>.</summary>
    public long SizeBytes => Header.Encode().Length + Records.Sum(static record => 1L + record.Body.Length);

    /// <param name="known">See <see cref="RecordSink"/>.</param>
    /// <exception cref="MsgPackFormatException">The archive is damaged or too large.</exception>
    public static StateArchive Read(Stream archive, Inventory? known = null)
    {
        var sink = new RecordSink(known);
        using var state = new CallbackStream(sink.Feed);
        SnapshotMeta meta = SnapshotArchive.TryRead(archive, state, StateBytesMax, out string error)
            ?? throw new MsgPackFormatException(error);
        StateArchive read = sink.Finish();
        return read with { Header = read.Header with { LastIndex = Math.Max(read.LastIndex, meta.Index) } };
    }

    public IEnumerable<Fields> All(CommandType type) => Records.Where(record => record.Type == type).Select(record => record.Decode());

    /// <summary>Converts a snapshot of HashiCorp's Consul as a leader does. Leaders of release 2.0 do not do it themselves.</summary>
    /// <param name="target">The format version that the target uses. It is needed only if its leader will not convert again.</param>
    public StateArchive Import(Findings findings, FormatVersion target = FormatVersion.Initial) =>
        SnapshotImport.IsNeededFor(Records) ? this with { Records = [.. SnapshotImport.Convert(Records, findings, target)] } : this;

    /// <summary>This state with the records of one type from another.</summary>
    public StateArchive Taking(CommandType type, StateArchive other) =>
        this with { Records = [.. Records.Where(record => record.Type != type), .. other.Records.Where(record => record.Type == type)] };

    public Inventory ToInventory() => new(Records);

    /// <summary>The nodes, services and checks alone.</summary>
    public Inventory ToCatalog() => new(Records.Where(static record => record.Type == CommandType.Register));

    /// <summary>The keys that a session holds, or has held since their last plain write.</summary>
    public IEnumerable<Fields> Locks() => Records
        .Where(static record => record.Type == CommandType.Kv && (!PlainKey.TryRead(record, out PlainKey key) || key.IsLock))
        .Select(static record => record.Decode())
        .Where(static key => key.Has("Session") || key.Has("LockIndex"));

    public void Write(Stream output, DateTimeOffset now, CompressionLevel compression = CompressionLevel.Optimal)
    {
        using var state = new EnumeratedStream(RecordStream.InChunks(Header, Records));

        // HashiCorp's Raft continues after this index. Ours may be far below the indexes of the records after a restore.
        var meta = new SnapshotMeta
        {
            ID = FormattableString.Invariant($"1-{LastIndex}-{now.ToUnixTimeMilliseconds()}"),
            Index = LastIndex,
            Term = 1,
            Size = SizeBytes,
        };
        SnapshotArchiveWriter.WriteAsync(output, meta, state, now, compression, CancellationToken.None).AsTask().GetAwaiter().GetResult();
    }
}
