using K8sConsul.Raft;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Consensus;

/// <summary>After entries that release 2.3 could not replay, a server takes a snapshot, although none is due.</summary>
public sealed class CostlyEntryTests : IDisposable
{
    private const long RoomBytes = 10_000_000;

    private readonly TestDisks _disks = new();

    public void Dispose() => _disks.Dispose();

    [Fact]
    public async Task Entries_that_fit_only_one_by_one_leave_the_log()
    {
        await using TestPeer peer = await StartAsync();
        for (int i = 0; i < 60; i++)
        {
            await peer.Host.ApplyAsync(ReadTrees(1)).InTimeAsync();
        }

        await peer.Host.BarrierAsync().InTimeAsync();
        Assert.Empty(peer.Storage.Snapshots.List());

        var costly = new LogIndex((await peer.Host.ApplyAsync(ReadTrees(60)).InTimeAsync()).Index);

        await Eventually.TrueAsync(() => peer.Storage.Log.Start.Index >= costly, "the log begins after the entry");
        Assert.Contains(peer.Storage.Snapshots.List(), snapshot => snapshot.Last.Index >= costly);
    }

    [Fact]
    public async Task A_server_that_stops_at_once_has_the_snapshot_too()
    {
        ulong costly;
        await using (TestPeer peer = await StartAsync())
        {
            costly = (await peer.Host.ApplyAsync(ReadTrees(127)).InTimeAsync()).Index;
        }

        await using var storage = await _disks.OpenAsync("s1");
        Assert.Contains(storage.Snapshots.List(), snapshot => snapshot.Last.Index.Value >= costly);
    }

    /// <summary>Release 2.3 needs about 100 kB for each tree.</summary>
    private static TxnCommand ReadTrees(int count) =>
        new([.. Enumerable.Repeat(new TxnKvOperation(KvVerb.GetTree, new KvRecord { Key = "k" }), count)]);

    private async Task<TestPeer> StartAsync()
    {
        TestPeer peer = await TestPeer.AloneAsync(
            await _disks.OpenAsync("s1"), options => options with { RoomForEntries = () => RoomBytes });
        TxnOperation[] keys =
            [.. Enumerable.Range(0, 1000).Select(static n => new TxnKvOperation(KvVerb.Set, new KvRecord { Key = $"k{n}" }))];
        await peer.Host.ApplyAsync(new TxnCommand(keys)).InTimeAsync();
        return peer;
    }
}
