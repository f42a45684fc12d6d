using K8sConsul.Clustering.Replicas;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Consensus;

public sealed class QuarantinedHostTests
{
    private static readonly QuarantineMark _mark = new(1, "kvs");

    [Fact]
    public async Task A_quarantined_leader_sends_no_snapshot()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(
            configure: static options => options with { Raft = options.Raft with { TrailingEntries = 0, CacheEntries = 0 } });
        TestPeer leader = await cluster.LeaderAsync();
        TestPeer late = cluster.Follower(leader);
        cluster.Network.Cut(late.Id);
        await cluster.PutAsync("key");
        await leader.Host.TakeSnapshotAsync(TestContext.Current.CancellationToken).InTimeAsync();
        await cluster.Network.RunUntilAsync(() => leader.Storage.Log.Start.Index.Value >= leader.Host.AppliedIndex, "the log is compacted");
        int heartbeats = 0;
        cluster.Network.Rewrite = message =>
        {
            if (message is Heartbeat && message.To == late.Id)
            {
                Interlocked.Increment(ref heartbeats);
            }

            return message;
        };

        leader.Host.Quarantine.Set(_mark);
        cluster.Network.Heal();
        await cluster.Network.RunUntilAsync(() => Volatile.Read(ref heartbeats) > 100, "several election timeouts have passed");

        Assert.Null(late.Value("key"));
        leader.Host.Quarantine.Set(mark: null);
        await cluster.Network.RunUntilAsync(() => late.Value("key") is not null, "the snapshot is sent after the quarantine");
    }

    [Fact]
    public async Task A_duty_is_cancelled_by_a_quarantine_and_starts_anew_after_it()
    {
        var quarantine = new Quarantine();
        int starts = 0;
        int running = 0;
        using var term = new CancellationTokenSource();
        quarantine.Set(_mark);
        Task duty = quarantine.Suspending(RunAsync)(term.Token);
        Assert.Equal(0, starts);

        quarantine.Set(mark: null);
        await Eventually.TrueAsync(() => Volatile.Read(ref running) == 1, "the duty runs");
        quarantine.Set(_mark);
        await Eventually.TrueAsync(() => Volatile.Read(ref running) == 0, "the duty is cancelled");
        quarantine.Set(mark: null);
        await Eventually.TrueAsync(() => Volatile.Read(ref running) == 1, "the duty runs again");
        await term.EndAsync(duty);

        Assert.Equal((2, 0), (starts, running));

        async Task RunAsync(CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref starts);
            Interlocked.Increment(ref running);
            try
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken);
            }
            finally
            {
                Interlocked.Decrement(ref running);
            }
        }
    }

    [Fact]
    public async Task A_duty_that_ends_or_fails_by_itself_is_not_started_again()
    {
        var quarantine = new Quarantine();

        await quarantine.Suspending(static _ => Task.CompletedTask)(CancellationToken.None).InTimeAsync();
        await Assert.ThrowsAsync<IOException>(
            () => quarantine.Suspending(static _ => Task.FromException(new IOException()))(CancellationToken.None).InTimeAsync());
    }
}
