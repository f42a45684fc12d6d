using System.Collections.Concurrent;
using K8sConsul.Clustering.Identity;
using K8sConsul.Clustering.Members;
using K8sConsul.Gossip;
using K8sConsul.Loops;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Snapshots;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Leader;

/// <summary>The work that a server starts when it is elected, does while it leads, and stops when it steps down.</summary>
public sealed class LeaderLoopTests
{
    private static readonly Member _self = Members.Client("s1", "10.0.0.1");

    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<string> _events = new();
    private readonly ChangeSignal _membersChanged = new();
    private readonly CollectingLogger<MemberReconciler> _log = new();
    private Task<JoinObstacle?> _examination = Task.FromResult<JoinObstacle?>(null);
    private volatile MemberList _members = Members.List(_self);

    [Fact]
    public async Task The_election_is_announced_then_the_log_caught_up_with_then_the_duties_begin()
    {
        await using TestPeer peer = await TestPeer.AloneAsync();
        await peer.Host.ApplyAsync(TestPeer.Put("a"));
        using var stop = new CancellationTokenSource();
        Task running = Loop(peer, (_, token) => Record(peer, "duty begins", token)).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => _events.Contains("duty begins at a"), "the duty runs");
        Assert.Equal(["elected", "duty begins at a"], _events);
        await stop.EndAsync(running);
        Assert.Equal("duty ended", _events.Last());
    }

    [Fact]
    public async Task Duties_end_with_leadership_and_are_awaited_before_others_begin()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        using var stop = new CancellationTokenSource();
        List<Task> loops = [.. cluster.Peers.Select(peer => Loop(peer, (_, token) => Record(peer, peer.Id.Value!, token)).RunAsync(stop.Token))];
        for (int i = 0; i < 3; i++)
        {
            TestPeer leader = await cluster.LeaderAsync();
            await Eventually.TrueAsync(() => _events.Count(e => e.StartsWith('s')) == i + 1, "the leader's duty runs");
            Assert.Null(await leader.Host.TransferLeadershipAsync(cluster.Follower(leader).Id, default).InTimeAsync());
            await Eventually.TrueAsync(() => _events.Count(e => e == "duty ended") == i + 1, "its duty ends");
        }

        await stop.CancelAsync();
        await Task.WhenAll(loops).InTimeAsync();
        Assert.Equal(_events.Count(e => e.StartsWith('s')), _events.Count(e => e == "duty ended"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_duty_that_fails_is_begun_again_and_the_others_go_on(bool expected)
    {
        await using TestPeer peer = await TestPeer.AloneAsync();
        using var stop = new CancellationTokenSource();
        int attempts = 0;
        Task running = Loop(
            peer,
            (_, _) => ++attempts < 3 ? throw (expected ? ConsensusException.Of(ConsensusFailure.Overloaded) : new InvalidOperationException("broken")) : Task.CompletedTask,
            (_, token) => Record(peer, "other", token)).RunAsync(stop.Token);
        for (int i = 1; i <= 2; i++)
        {
            // The retry, and the minute of the reconcile.
            await Eventually.TrueAsync(() => attempts == i && _time.Armed == 2, "the duty has failed");
            _time.Advance(TimeSpan.FromSeconds(expected ? 1 : i));
        }

        await Eventually.TrueAsync(() => attempts == 3 && _time.Armed == 1, "it was begun a third time");
        Assert.DoesNotContain("duty ended", _events);
        await stop.EndAsync(running);
    }

    [Fact]
    public async Task An_announcement_that_fails_is_made_again_and_does_not_end_the_server()
    {
        await using TestPeer peer = await TestPeer.AloneAsync();
        using var stop = new CancellationTokenSource();
        int announced = 0;
        Task running = Loop(
            peer,
            new LeaderLoopOptions(static _ => { }, _ => ++announced == 1 ? throw new InvalidOperationException("no gossip") : Task.CompletedTask),
            (_, token) => Record(peer, "duty", token)).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => announced == 1 && _time.Armed == 1, "the announcement fails");
        _time.Advance(TimeSpan.FromSeconds(1));
        await Eventually.TrueAsync(() => !_events.IsEmpty, "the duty runs all the same");
        await stop.EndAsync(running);
    }

    [Fact]
    public async Task Everything_is_reconciled_every_minute_and_changes_at_once()
    {
        await using TestPeer peer = await TestPeer.AloneAsync();
        using var stop = new CancellationTokenSource();
        Task running = Loop(peer).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => peer.Store.Current.Node("s1") is not null, "the first round is over");
        await WriteNotedAsync(armedBefore: 0);
        long armed = _time.TimesArmed;
        See(_self, Members.Client("c1", "10.0.1.1"));
        await Eventually.TrueAsync(() => peer.Store.Current.Node("c1") is not null, "the change is reconciled");
        await WriteNotedAsync(armed);

        await peer.Host.ApplyAsync(new DeregisterCommand("c1", string.Empty, string.Empty));
        await Eventually.TrueAsync(() => _time.Armed == 1, "the reconciler waits");
        _time.Advance(MemberReconciliation.RoundInterval);

        // A late plan may have replaced its timer just after the clock has advanced.
        await _time.SkipPausesAsync(
            MemberReconciliation.RoundInterval, () => peer.Store.Current.Node("c1") is not null, "the next round finds the missing node");
        await stop.EndAsync(running);
    }

    /// <summary>Its leader died in the middle: nobody sends the rest, and while the pieces are held no snapshot can be taken.</summary>
    [Fact]
    public async Task A_new_leader_drops_a_restore_that_was_not_finished()
    {
        await using TestPeer peer = await TestPeer.AloneAsync();
        await peer.Host.ApplyAsync(new RestoreCommand("r1", RestoreStep.Begin, []));
        Assert.True(peer.Host.Applied.IsRestoring);
        using var stop = new CancellationTokenSource();
        Task running = Loop(peer, (_, token) => Record(peer, "duty", token)).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => _events.Any(e => e.StartsWith("duty", StringComparison.Ordinal)), "the duties begin");
        await Eventually.TrueAsync(() => !peer.Host.Applied.IsRestoring, "the restore is dropped");
        await stop.EndAsync(running);
    }

    [Theory]
    [InlineData(MemberStatus.Left, null)]
    [InlineData(MemberStatus.Failed, "critical")]
    public async Task A_client_that_announced_a_restart_stays_healthy_until_its_grace_ends(MemberStatus status, string? afterwards)
    {
        await using TestPeer peer = await TestPeer.AloneAsync();
        string? Health() => peer.Store.Current.Check("c1", "serfHealth")?.Status;
        using var stop = new CancellationTokenSource();
        Member client = Members.Client("c1", "10.0.1.1");
        _members = Members.List(client);
        Task running = Loop(peer).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => Health() == "passing", "the first round is over");
        await WriteNotedAsync(armedBefore: 0);

        TimeSpan grace = TimeSpan.FromSeconds(30);
        See(client with { Status = status, Tags = RestartTags.Announce(client, grace, _time.GetUtcNow()) });
        await Eventually.TrueAsync(() => _time.NextDue == grace, "the grace has begun");
        Assert.Equal("passing", Health());
        _time.Advance(grace);
        await Eventually.TrueAsync(() => Health() == afterwards, "the grace has ended");
        await stop.EndAsync(running);
    }

    [Fact]
    public async Task After_a_restore_the_members_are_reconciled_and_the_agents_are_told()
    {
        await using TestPeer peer = await TestPeer.AloneAsync();
        using var empty = new MemoryStream([.. SnapshotWriter.Write(peer.Store.Current).SelectMany(piece => piece.ToArray())]);
        using var stop = new CancellationTokenSource();
        Task running = Loop(peer).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => peer.Store.Current.Node("s1") is not null, "the first round is over");
        await peer.Host.RestoreAsync(empty, stop.Token).InTimeAsync();
        await Eventually.TrueAsync(() => _events.Count(e => e == "elected") == 2, "the leader announces itself again");
        Assert.NotNull(peer.Store.Current.Node("s1"));
        await stop.EndAsync(running);
    }

    [Fact]
    public async Task A_duty_starts_anew_after_a_restore()
    {
        await using TestPeer peer = await TestPeer.AloneAsync();
        using var empty = new MemoryStream([.. SnapshotWriter.Write(peer.Store.Current).SelectMany(piece => piece.ToArray())]);
        await peer.Host.ApplyAsync(TestPeer.Put("a"));
        using var stop = new CancellationTokenSource();
        Task running = Loop(peer, (_, token) => Record(peer, "duty begins", token)).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => _events.Contains("duty begins at a"), "the duty runs");

        await peer.Host.RestoreAsync(empty, stop.Token).InTimeAsync();

        await Eventually.TrueAsync(() => _events.Contains("duty begins"), "the duty runs on the restored state");
        Assert.Equal(["duty begins at a", "duty ended", "duty begins"], _events.Where(e => e != "elected"));
        await stop.EndAsync(running);
    }

    [Fact]
    public async Task A_server_whose_examination_throws_is_reported_and_not_added_and_other_members_are_reconciled()
    {
        await using TestPeer peer = await TestPeer.AloneAsync();
        _examination = Task.FromException<JoinObstacle?>(new InvalidDataException());
        using var stop = new CancellationTokenSource();
        Member bad = Members.Server("bad", "10.0.0.2");
        _members = Members.List(_self, bad);
        Task running = Loop(peer).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => _log.Lines.Any(line => line.Contains("kind=member item=bad")), "the server is reported");

        // The clock stands still, so a reconciler that had failed would not run again.
        See(_self, bad, Members.Client("c1", "10.0.1.1"));

        await Eventually.TrueAsync(() => peer.Store.Current.Node("c1") is not null, "the client is reconciled");
        Assert.Single(peer.Host.Configuration.Servers);
        await stop.EndAsync(running);
    }

    private LeaderLoop Loop(TestPeer peer, params Func<TestPeer, CancellationToken, Task>[] duties) => Loop(
        peer,
        new LeaderLoopOptions(static _ => { }, _ =>
        {
            _events.Enqueue("elected");
            return Task.CompletedTask;
        }),
        duties);

    private LeaderLoop Loop(TestPeer peer, LeaderLoopOptions options, params Func<TestPeer, CancellationToken, Task>[] duties)
    {
        ServerGossip gossip = Members.Gossip(_members) with
        {
            Lan = () => _members,
            NextMembersAsync = () => _membersChanged.Next,
            AnnounceLeadershipAsync = options.OnElectedAsync,
        };
        var reconciler = new MemberReconciler(
            new ReconcilerOptions("s1", "dc1", TimeSpan.FromHours(72)),
            peer.Host,
            gossip,
            _time,
            _log,
            TestMetrics.New().Leader)
        {
            RespondsAsync = static (_, _) => Task.FromResult(false),
            FindObstacleAsync = (_, _) => _examination,
        };
        return new LeaderLoop(
            peer.Host,
            reconciler,
            [.. duties.Select(duty => new LeaderDuty("duty", token => duty(peer, token)) { MayFinish = true })],
            options,
            LoopOwner.Standalone(_log, _time),
            NullLogger<LeaderLoop>.Instance);
    }

    /// <summary>A write is in the store before its end wakes the reconciler, which then replaces its timer.</summary>
    private Task WriteNotedAsync(long armedBefore) =>
        Eventually.TrueAsync(() => _time.TimesArmed >= armedBefore + 2, "the reconciler has planned again");

    private void See(params Member[] members)
    {
        _members = Members.List(members);
        _membersChanged.Set();
    }

    private async Task Record(TestPeer peer, string name, CancellationToken cancellationToken)
    {
        _events.Enqueue(peer.Value("a") is null ? name : name + " at a");
        try
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }
        finally
        {
            _events.Enqueue("duty ended");
        }
    }
}
