using K8sConsul.MessagePack;
using K8sConsul.Server.Snapshots;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Limits;
using K8sConsul.State.Migration;
using K8sConsul.State.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>What must hold for each entry of the log, and for each state.</summary>
internal static class StateChecks
{
    /// <summary>An entry above this size may need much memory because of its own size.</summary>
    private const int SmallEntryBytesMax = 128 * 1024;

    /// <summary>Release 2.3 converts no record that nests deeper.</summary>
    private const int ConvertedDepthMax = 64;

    /// <summary>Applies the entry as a follower would, to a store of its own.</summary>
    /// <param name="start">An earlier state, whose objects need not be searched again.</param>
    /// <returns>The state after the entry.</returns>
    public static StateSnapshot AssertAppliesWithinPrediction(StateSnapshot state, byte[] entry, StartingState start)
    {
        // Even a full server has a sixteenth of its heap for applying an entry.
        long bytesMax = LoneServer.HeapBytes / (entry.Length <= SmallEntryBytesMax ? 16 : 2);
        var store = new StateStore();
        store.Replace(state, state.AppliedIndex);
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        CommandResult result = store.Apply(state.AppliedIndex + 1, StateCommand.Decode(entry, ReadBounds.Release23));
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;

        long predicted = Rehearsal.Run(state, entry, LoneServer.HeapBytes).Cost.Bytes;
        if (allocated > Math.Min(predicted, bytesMax))
        {
            long kept = start.Objects.With([state]).With([store, result], bytesMax).AddedBytes;
            Assert.True(kept <= bytesMax, $"applying an entry of {entry.Length} bytes keeps more than {bytesMax} bytes alive");
            Assert.True(kept <= predicted, $"applying keeps {kept} bytes alive, but the leader predicts {predicted}");
        }

        store.Publish();
        return store.Current;
    }

    /// <summary>Takes the steps of <c>PUT /v1/snapshot</c> that read the records, with the bounds of release 2.3.</summary>
    public static void AssertRestores(StateSnapshot state)
    {
        using var snapshot = new MemoryStream();
        foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(state))
        {
            snapshot.Write(piece.Span);
        }

        AssertRelease23Converts(snapshot.GetBuffer().AsMemory(0, (int)snapshot.Length));
        using var scratch = new MemoryStream();
        var import = new ArchiveImport(NullLogger<ArchiveImport>.Instance);
        Assert.Empty(import.Convert(snapshot, scratch, Mesh.FormatVersions.Current, CancellationToken.None));
        var reader = new SnapshotReader { Bounds = ReadBounds.Release23 };
        for (int start = 0; start < snapshot.Length; start += RestoreCommand.PieceBytes)
        {
            reader.Feed(snapshot.GetBuffer().AsSpan(start, Math.Min(RestoreCommand.PieceBytes, (int)snapshot.Length - start)));
        }

        AssertSame(state, reader.Finish(), "a restore");
    }

    public static void AssertSame(StateSnapshot expected, StateSnapshot actual, string cause)
    {
        string[] tables = [.. HashesOf(expected).Except(HashesOf(actual)).Select(table => table.Key)];
        Assert.True(tables.Length == 0, $"{cause} has changed these tables: {string.Join(", ", tables)}");
    }

    private static void AssertRelease23Converts(ReadOnlyMemory<byte> snapshot)
    {
        ReadOnlyMemory<byte>[] pieces = [snapshot];
        foreach (StateRecord record in SnapshotImport.IsNeededFor(RecordStream.Split(pieces)) ? RecordStream.Split(pieces) : [])
        {
            var reader = new MsgPackReader(record.Body.Span);
            int depth = DepthOf(ref reader);
            Assert.True(depth <= ConvertedDepthMax, $"release 2.3 cannot restore a record of type {record.Type} with {depth} levels");
        }
    }

    private static int DepthOf(ref MsgPackReader reader)
    {
        MsgPackKind kind = reader.PeekKind();
        if (kind is not (MsgPackKind.Map or MsgPackKind.List))
        {
            reader.Skip();
            return 1;
        }

        int deepest = 0;
        for (int left = kind == MsgPackKind.Map ? 2 * reader.ReadMapHeader() : reader.ReadListHeader(); left > 0; left--)
        {
            deepest = Math.Max(deepest, DepthOf(ref reader));
        }

        return 1 + deepest;
    }

    private static IReadOnlyDictionary<string, string> HashesOf(StateSnapshot state)
    {
        using var hasher = new StateHasher(state);
        while (hasher.Step())
        {
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
        }

        return hasher.Hashes;
    }
}
