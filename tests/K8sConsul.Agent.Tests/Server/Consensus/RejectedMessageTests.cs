using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Snapshots;
using K8sConsul.Storage;

namespace K8sConsul.Server.Tests.Consensus;

/// <summary>A server reports a message that cannot be right, and keeps serving.</summary>
public sealed class RejectedMessageTests
{
    private static readonly ServerId _other = new("s2");

    private readonly CollectingLogger<RaftHost> _log = new();

    [Fact]
    public async Task A_leader_logs_a_second_leader_at_a_limited_rate_and_keeps_serving()
    {
        await using var peer = new TestPeer("s1", new TestNetwork(), logger: _log);
        peer.Host.Start();
        await peer.Host.BootstrapAsync(new RaftConfiguration([peer.Server]));
        await Eventually.TrueAsync(() => peer.Host.HoldsLease(out _), "the only server leads");

        for (int i = 0; i < 100; i++)
        {
            peer.Host.Deliver(new Heartbeat(_other, peer.Id, new Term(peer.Host.View.Term), default, 0, 0));
        }

        peer.Host.Deliver(new TimeoutNow(_other, peer.Id, new Term(ulong.MaxValue)));
        await peer.Host.ApplyAsync(TestPeer.Put("a", "1")).InTimeAsync();

        Assert.Equal("1", peer.Value("a"));
        Assert.Equal(3, Lines("peer=s2 type=Heartbeat reason=second_leader"));
        Assert.Equal(1, Lines("peer=s2 type=TimeoutNow reason=malformed"));
    }

    [Theory]
    [InlineData(true, "passed its checksum and cannot be read")]
    [InlineData(false, "does not match its checksum")]
    public async Task A_snapshot_that_fails_its_checks_is_not_kept_and_the_next_one_is_installed(bool hasChecksum, string error)
    {
        using var directory = new TemporaryDirectory();
        await using var peer = new TestPeer("s1", new TestNetwork(), await RaftStorage.OpenFilesAsync(directory.Path), logger: _log);
        peer.Host.Start();
        InstallSnapshot bad = Snapshot(peer, [.. "no snapshot"u8]);

        peer.Host.Deliver(hasChecksum ? bad : bad with { Snapshot = bad.Snapshot with { Crc32C = 1 } });
        await Eventually.TrueAsync(() => Lines("failed to store snapshot from leader") == 1, "the snapshot is refused");
        Assert.NotEqual(0, Lines(error));
        Assert.Empty(peer.Storage.Snapshots.List());

        var store = new StateStore();
        store.Apply(40, TestPeer.Put("a", "1"));
        store.Publish();
        InstallSnapshot good = Snapshot(peer, [.. SnapshotWriter.Write(store.Current).SelectMany(piece => piece.ToArray())]);
        await Eventually.TrueAsync(() => Lines("cannot be stored at 0") == 1, "the core knows of the refusal");
        peer.Host.Deliver(good);
        await peer.Host.WaitAppliedAsync(40, default).InTimeAsync();
        Assert.Equal("1", peer.Value("a"));
    }

    private static InstallSnapshot Snapshot(TestPeer peer, byte[] data)
    {
        var configuration = new RaftConfiguration([peer.Server, new RaftServer(_other, "s2:8300")]);
        var last = new EntryId(new Term(2), new LogIndex(40));
        var meta = new SnapshotMeta(last, configuration, new LogIndex(1), data.Length, Crc32C.Append(0, data));
        return new InstallSnapshot(_other, peer.Id, last.Term, meta, Offset: 0, data);
    }

    private int Lines(string text) => _log.Lines.Count(line => line.Contains(text, StringComparison.Ordinal));
}
