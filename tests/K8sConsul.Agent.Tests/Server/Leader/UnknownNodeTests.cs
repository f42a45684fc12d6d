using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Leader;

/// <summary>What a leader does with the nodes of its catalog that gossip does not know.</summary>
public sealed class UnknownNodeTests
{
    private static readonly TimeSpan _grace = TimeSpan.FromSeconds(30);
    private static readonly Member _self = Members.Server("s1", "10.0.0.1");
    private static readonly Member _client = Members.Client("c1", "10.0.1.1");

    private readonly ManualTime _time = new();
    private readonly StoreLog _log = new();
    private MemberList _members = Members.List(_self);

    private string? HealthOfClient => _log.Store.Current.Check("c1", "serfHealth")?.Status;

    [Fact]
    public async Task A_node_that_gossip_has_forgotten_is_deregistered_and_one_from_outside_is_not()
    {
        MemberReconciler server = StartServer();
        await ReconcileAsync(server, Members.Client("Gone", "10.0.1.1"), Members.Client("kept", "10.0.1.2"));
        _log.Apply(new RegisterCommand { Node = new NodeRecord { Node = "outside", Address = "192.0.2.1" } });
        _time.Advance(_grace);

        await ReconcileAsync(server, Members.Client("KEPT", "10.0.1.2", id: "id-kept2"));

        Assert.Null(_log.Store.Current.Node("Gone"));
        Assert.NotNull(_log.Store.Current.Node("kept"));
        Assert.NotNull(_log.Store.Current.Node("outside"));
    }

    [Theory]
    [InlineData(true, "passing")]
    [InlineData(false, null)]
    public async Task A_client_that_stopped_while_the_server_was_down_stays_for_30_seconds_after_its_start(bool returns, string? afterwards)
    {
        await ReconcileAsync(StartServer(), _client);
        MemberReconciler restarted = StartServer();
        _time.Advance(TimeSpan.FromSeconds(10));

        await ReconcileAsync(restarted);
        Assert.Equal("passing", HealthOfClient);
        Assert.Equal(TimeSpan.FromSeconds(20), restarted.UntilGraceEnds);

        _time.Advance(TimeSpan.FromSeconds(20));
        await ReconcileAsync(restarted, returns ? [_client] : []);
        Assert.Equal(afterwards, HealthOfClient);
        Assert.Null(restarted.UntilGraceEnds);
    }

    [Fact]
    public async Task An_unknown_server_gets_no_grace()
    {
        await ReconcileAsync(StartServer(), Members.Server("s2", "10.0.0.2"));
        Assert.NotNull(_log.Store.Current.Node("s2"));

        await ReconcileAsync(StartServer());

        Assert.Null(_log.Store.Current.Node("s2"));
    }

    [Theory]
    [InlineData(true, "passing")]
    [InlineData(false, null)]
    public async Task A_restore_ends_the_grace_unless_it_was_part_of_the_start(bool isPartOfStart, string? health)
    {
        await ReconcileAsync(StartServer(), _client);
        MemberReconciler restarted = StartServer();
        if (!isPartOfStart)
        {
            await ReconcileAsync(restarted);
        }

        _log.Store.Replace(_log.Store.Current, _log.Store.Current.AppliedIndex);
        await ReconcileAsync(restarted);

        Assert.Equal(health, HealthOfClient);
    }

    private MemberReconciler StartServer() => new(
        _log.Store,
        _log,
        new FakeMembership(new RaftServer(new ServerId("id-s1"), "10.0.0.1:8300")),
        () => _members,
        new ReconcilerIdentity("s1", "id-s1", "dc1"),
        NullLogger<MemberReconciler>.Instance,
        _time,
        TestMetrics.New().Leader);

    private Task ReconcileAsync(MemberReconciler server, params Member[] others)
    {
        _members = Members.List([_self, .. others]);
        return server.ReconcileAllAsync(TestContext.Current.CancellationToken);
    }
}
