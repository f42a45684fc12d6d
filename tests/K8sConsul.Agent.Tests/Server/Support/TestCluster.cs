using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Storage;

namespace K8sConsul.Server.Tests.Support;

/// <summary>Three Raft hosts that form one cluster within the process.</summary>
internal sealed class TestCluster : IAsyncDisposable
{
    public TestNetwork Network { get; } = new();

    public List<TestPeer> Peers { get; } = [];

    public static async Task<TestCluster> StartAsync(
        int servers = 3, Func<RaftHostOptions, RaftHostOptions>? configure = null, TestDisks? disks = null)
    {
        var cluster = new TestCluster();
        cluster.Network.HasWorkingDisk = server => disks is not null && disks[server].IsWorking;
        for (int i = 1; i <= servers; i++)
        {
            RaftStorage? storage = disks is null ? null : await disks.OpenAsync($"s{i}");
            cluster.Peers.Add(new TestPeer($"s{i}", cluster.Network, storage, configure));
        }

        var configuration = new RaftConfiguration(cluster.Peers.Select(p => p.Server));
        foreach (TestPeer peer in cluster.Peers)
        {
            peer.Host.Start();
            Assert.True(await peer.Host.BootstrapAsync(configuration));
        }

        await cluster.LeaderAsync();
        return cluster;
    }

    /// <summary>The one that a majority follows and that can serve.</summary>
    public async Task<TestPeer> LeaderAsync()
    {
        TestPeer? leader = null;
        await Network.RunUntilAsync(
            () => (leader = Peers.Find(p => p.Host.HoldsLease(out _) && Peers.Count(q => q.Host.View.Leader == p.Id) > Peers.Count / 2)) is not null,
            "a leader is elected");
        return leader!;
    }

    public TestPeer Follower(TestPeer leader) => Peers.First(p => p != leader);

    /// <summary>Writes at the leader.</summary>
    public async Task PutAsync(string key, string value = "v")
    {
        TestPeer leader = await LeaderAsync();
        await leader.Host.ApplyAsync(TestPeer.Put(key, value)).InTimeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (TestPeer peer in Peers)
        {
            await peer.DisposeAsync();
        }
    }
}
