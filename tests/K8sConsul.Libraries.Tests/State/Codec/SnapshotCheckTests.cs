using K8sConsul.MessagePack;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Tests.Codec;

/// <summary>A server checks a received snapshot while it still holds its own state, so the check must not build a second one.</summary>
public sealed class SnapshotCheckTests
{
    [Theory]
    [InlineData("consul-1.8.7/state.bin")]
    [InlineData("consul-1.8.7/mesh.bin")]
    [InlineData("format-1/state.bin")]
    public void A_check_accepts_only_a_whole_snapshot_and_keeps_no_records(string file)
    {
        byte[] snapshot = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "State", "Testdata", file));

        Assert.NotEmpty(Read(snapshot, new SnapshotReader()).Tables.All(Schema.Nodes));
        Assert.Empty(Read(snapshot, new SnapshotReader { DiscardsRecords = true }).Tables.All(Schema.Nodes));
        Assert.Throws<MsgPackFormatException>(() => Read(snapshot[..^1], new SnapshotReader { DiscardsRecords = true }));
    }

    private static StateSnapshot Read(byte[] snapshot, SnapshotReader reader)
    {
        foreach (byte[] piece in snapshot.Chunk(100))
        {
            reader.Feed(piece);
        }

        return reader.Finish();
    }
}
