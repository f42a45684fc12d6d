using System.Text;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Server.Tests.Consensus;

/// <summary>After the CA has moved to Vault, its old key leaves the files of every server, although no snapshot is due.</summary>
public sealed class KeyErasureTests : IDisposable
{
    private const string Key = "the old private key";

    private readonly TestDisks _disks = new();

    public void Dispose() => _disks.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_server_erases_the_key_also_after_a_restart_and_keeps_its_data(bool wasRestored)
    {
        LogIndex moved;
        await using (TestPeer first = await TestPeer.AloneAsync(await _disks.OpenAsync("s1")))
        {
            if (wasRestored)
            {
                await RestoreHigherIndexesAsync(first);
            }

            await StoreKeyAsync(first);
            await first.Host.TakeSnapshotAsync(default);
            moved = await MoveToVaultAsync(first);
            await first.Host.ApplyAsync(TestPeer.Put("a")).InTimeAsync();
        }

        Assert.Equal([".snap", ".wal"], FilesWithKey().Select(Path.GetExtension).Order());

        await using (var second = new TestPeer("s1", new TestNetwork(), await _disks.OpenAsync("s1"), CheckOften))
        {
            second.Host.Start();
            await second.Network.RunUntilAsync(() => HasErased(second, moved), "the old files are deleted");
        }

        Assert.Empty(FilesWithKey());
        await using var third = new TestPeer("s1", new TestNetwork(), await _disks.OpenAsync("s1"));
        third.Host.Start();
        await Eventually.TrueAsync(() => third.Value("a") == "v", "the server has its data");
    }

    [Fact]
    public async Task A_follower_that_was_away_gets_a_snapshot_and_erases_the_key_too()
    {
        await using (TestCluster cluster = await TestCluster.StartAsync(configure: CheckOften, disks: _disks))
        {
            LogIndex stored = await StoreKeyAsync(await cluster.LeaderAsync());

            // A follower whose disk was slow has dropped the entry, and gets it again only with a heartbeat.
            await cluster.Network.RunUntilAsync(
                () => cluster.Peers.TrueForAll(peer => peer.Storage.Log.Last.Index >= stored && peer.Host.AppliedIndex >= stored.Value),
                "every server has the key");
            TestPeer leader = await cluster.LeaderAsync();
            TestPeer away = cluster.Follower(leader);
            cluster.Network.Cut(away.Id);
            LogIndex moved = await MoveToVaultAsync(leader);
            await cluster.Network.RunUntilAsync(
                () => cluster.Peers.TrueForAll(peer => peer == away || HasErased(peer, moved)), "the others delete their old files");

            cluster.Network.Heal();
            await cluster.Network.RunUntilAsync(() => HasErased(away, moved), "the follower deletes its old files");
        }

        Assert.Empty(FilesWithKey());
    }

    [Fact]
    public async Task A_server_that_cannot_write_a_snapshot_keeps_its_log_and_erases_the_key_later()
    {
        await using (TestPeer peer = await TestPeer.AloneAsync(await _disks.OpenAsync("s1"), CheckOften))
        {
            await StoreKeyAsync(peer);
            LogIndex moved = await MoveToVaultAsync(peer);
            FailingFileSystem disk = _disks[peer.Id];
            disk.IsFull = true;

            // The second refusal shows that the first attempt has ended.
            await peer.Network.RunUntilAsync(() => disk.Refused.Count(IsSnapshot) >= 2, "two snapshots fail");
            Assert.Equal(default, peer.Storage.Log.Start);

            disk.Repair();
            await peer.Network.RunUntilAsync(() => HasErased(peer, moved), "the old files are deleted");
        }

        Assert.Empty(FilesWithKey());

        static bool IsSnapshot(string path) => Path.GetFileName(Path.GetDirectoryName(path)) == "snapshots";
    }

    private static RaftHostOptions CheckOften(RaftHostOptions options) => options with { SnapshotInterval = 5 * TestNetwork.Tick };

    private static bool HasErased(TestPeer peer, LogIndex moved) =>
        !peer.Storage.Log.StoresEntryBefore(moved) && peer.Storage.Snapshots.List().All(snapshot => snapshot.Last.Index >= moved);

    private static async Task RestoreHigherIndexesAsync(TestPeer peer)
    {
        var other = new StateStore();
        other.Apply(1_000_000, TestPeer.Put("restored"));
        other.Publish();
        using var state = new MemoryStream([.. SnapshotWriter.Write(other.Current).SelectMany(static piece => piece.ToArray())]);
        Assert.Null((await peer.Host.RestoreAsync(state, default).InTimeAsync()).Refused);
    }

    private static Task<LogIndex> StoreKeyAsync(TestPeer leader) => SetCaAsync(leader, "consul", new() { Id = "own", Key = Key });

    private static Task<LogIndex> MoveToVaultAsync(TestPeer leader) =>
        SetCaAsync(leader, "vault", new() { Id = AgentCaRecord.VaultPrefix + "1" });

    private static async Task<LogIndex> SetCaAsync(TestPeer leader, string provider, AgentCaRecord key)
    {
        var ca = new CaRecords(new() { Provider = provider }, [new CaRootRecord { Id = provider, Active = true }], [key]);
        ApplyOutcome outcome = await leader.Host.ApplyAsync(new CaSetCommand(ca, leader.Host.State.CaIndex())).InTimeAsync();
        Assert.True(outcome.Result.Succeeded);
        return new LogIndex(outcome.Index);
    }

    private IEnumerable<string> FilesWithKey() => Directory
        .EnumerateFiles(_disks.Directory, "*", SearchOption.AllDirectories)
        .Where(static file => File.ReadAllText(file, Encoding.Latin1).Contains(Key, StringComparison.Ordinal));
}
