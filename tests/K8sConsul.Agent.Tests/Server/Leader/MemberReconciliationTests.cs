using K8sConsul.Clustering.Members;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using static K8sConsul.Server.Tests.Leader.InstantLeader;

namespace K8sConsul.Server.Tests.Leader;

/// <summary>What gossip knows becomes what the catalog and Raft know.</summary>
public sealed class MemberReconciliationTests
{
    private static readonly Member _self = Members.Server("s1", "10.0.0.1");

    private readonly StoreLog _log = new();
    private readonly InstantLeader _leader;

    public MemberReconciliationTests() =>
        _leader = new InstantLeader(_log, Peer("s1", "10.0.0.1"), Peer("s2", "10.0.0.2"), Peer("s3", "10.0.0.3"));

    private StateSnapshot State => _log.Store.Current;

    [Fact]
    public void A_client_that_joined_has_a_node_and_a_passing_serfHealth_and_no_service()
    {
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        NodeRecord node = State.Node("c1")!;
        Assert.Equal(("id-c1", "10.0.1.1", "dc1"), (node.Id, node.Address, node.Datacenter));
        CheckRecord check = State.Check("c1", "serfHealth")!;
        Assert.Equal(
            ("Serf Health Status", "passing", "Agent alive and reachable", "", ""),
            (check.Name, check.Status, check.Output, check.ServiceId, check.Notes));
        Assert.Empty(State.ServicesOfNode("c1"));
    }

    [Theory]
    [InlineData("a", "z")]
    [InlineData("z", "a")]
    public void The_old_name_of_a_renamed_member_fails_before_the_new_one_joins(string former, string name)
    {
        _leader.See(_self, Members.Client(former, "10.0.1.1", id: "id"));
        _leader.Steps.Clear();

        _leader.See(_self, Members.Client(former, "10.0.1.1", MemberStatus.Failed, id: "id"), Members.Client(name, "10.0.1.1", id: "id"));

        Assert.Equal([NodeChange.Failed, NodeChange.Joined], _leader.Steps.OfType<WriteNode>().Select(static step => step.Reason));
        Assert.Null(State.Node(former));
    }

    [Fact]
    public void The_run_of_an_agent_that_returns_after_a_failure_is_noted_for_that_run_only()
    {
        static Member Client(string run, string address = "10.0.1.1", MemberStatus status = MemberStatus.Alive)
        {
            Member member = Members.Client("c1", address, status);
            return member with { Tags = member.Tags.SetItem(RestartTags.Run, run) };
        }

        bool ShowsFailure(string run) => MemberRecords.ShowsFailure(State.Check("c1", "serfHealth")!, run);

        Reconcile(_self, Client("first"));
        Reconcile(_self, Client("quick"));
        Assert.False(ShowsFailure("quick"));

        Reconcile(_self, Client("quick", status: MemberStatus.Failed));
        Assert.True(ShowsFailure("late"));
        Reconcile(_self, Client("late"));
        Reconcile(_self, Client("late", address: "10.0.1.2"));
        Assert.Equal("passing", State.Check("c1", "serfHealth")!.Status);
        Assert.True(ShowsFailure("late"));

        Reconcile(_self, Client("next", address: "10.0.1.2"));
        Assert.False(ShowsFailure("next"));
    }

    [Theory]
    [InlineData(MemberStatus.Alive, false)]
    [InlineData(MemberStatus.Failed, true)]
    public void A_new_node_ID_alone_does_not_count_as_a_failure(MemberStatus former, bool showsFailure)
    {
        Reconcile(_self, Members.Client("c1", "10.0.1.1", id: "old"));
        Reconcile(_self, Members.Client("c1", "10.0.1.1", former, id: "old"));
        Member member = Members.Client("c1", "10.0.1.1", id: "new");

        Reconcile(_self, member with { Tags = member.Tags.SetItem(RestartTags.Run, "next") });

        CheckRecord check = State.Check("c1", "serfHealth")!;
        Assert.Equal(("new", "passing"), (State.Node("c1")!.Id, check.Status));
        Assert.Equal(showsFailure, MemberRecords.ShowsFailure(check, "next"));
    }

    [Fact]
    public void A_server_that_joined_is_an_instance_of_consul_with_what_it_announced()
    {
        Reconcile(_self, Members.Server("s2", "10.0.0.2", port: 9300));
        ServiceRecord service = State.Service("s2", "consul")!;
        Assert.Equal(("consul", 9300, "", ServiceWeights.Default), (service.Service, service.Port, service.Address, service.Weights));
        Assert.Equal(
            ["non_voter=false", "raft_version=3", "serf_protocol_current=2", "serf_protocol_max=5", "serf_protocol_min=1", "version=1.8.7"],
            service.Meta!.Select(m => $"{m.Key}={m.Value}"));
    }

    [Fact]
    public void What_is_so_already_is_not_written_again()
    {
        Reconcile(
            _self,
            Members.Server("s2", "10.0.0.2"),
            Members.Client("c1", "10.0.1.1"),
            Members.Client("c2", "10.0.1.2", MemberStatus.Failed));
        Reconcile(_self, Members.Server("s2", "10.0.0.2"), Members.Client("c1", "10.0.1.1", MemberStatus.Failed));
        int before = _log.Applied.Count;
        Reconcile(_self, Members.Server("s2", "10.0.0.2"), Members.Client("c1", "10.0.1.1", MemberStatus.Failed));
        Assert.Equal(before, _log.Applied.Count);
    }

    [Fact]
    public void A_failed_member_is_critical_and_comes_back_passing()
    {
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        Reconcile(_self, Members.Client("c1", "10.0.1.1", MemberStatus.Failed));
        CheckRecord check = State.Check("c1", "serfHealth")!;
        Assert.Equal(("critical", "Agent not live or unreachable"), (check.Status, check.Output));
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        Assert.Equal("passing", State.Check("c1", "serfHealth")!.Status);
    }

    [Fact]
    public void A_member_that_failed_before_it_was_ever_seen_alive_is_not_registered()
    {
        Reconcile(_self, Members.Client("c1", "10.0.1.1", MemberStatus.Failed));
        Assert.Null(State.Node("c1"));
    }

    [Fact]
    public void A_member_that_is_leaving_stays_as_it_is()
    {
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        int before = _log.Applied.Count;
        Reconcile(_self, Members.Client("c1", "10.0.1.1", MemberStatus.Leaving));
        Assert.Equal(before, _log.Applied.Count);
    }

    [Fact]
    public void A_member_that_left_is_deregistered_with_all_it_had_and_removed_from_leader()
    {
        Reconcile(_self, Members.Server("s2", "10.0.0.2"), Members.Client("c1", "10.0.1.1"));
        _log.Apply(new SessionCommand(Destroy: false, new SessionRecord { Id = "lock", Node = "c1", NodeChecks = ["serfHealth"] }));
        Reconcile(_self, Members.Server("s2", "10.0.0.2", MemberStatus.Left), Members.Client("c1", "10.0.1.1", MemberStatus.Left));
        Assert.Null(State.Node("s2"));
        Assert.Null(State.Node("c1"));
        Assert.Null(State.SessionGet("lock").Session);
        Assert.Equal(["id-s1", "id-s3"], _leader.Configuration.Servers.Select(s => s.Id.Value));
    }

    /// <summary>A leader that leaves hands over first; its successor removes it.</summary>
    [Fact]
    public void The_leader_never_removes_itself()
    {
        Reconcile(_self);
        Reconcile(Members.Server("s1", "10.0.0.1", MemberStatus.Left));
        Assert.NotNull(State.Node("s1"));
        Assert.Empty(_leader.Changes);
    }

    [Fact]
    public void A_member_that_was_reaped_is_deregistered_at_once()
    {
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        _leader.Core.NoteForgotten(Members.Client("c1", "10.0.1.1", MemberStatus.Failed));
        Reconcile(_self);
        Assert.Null(State.Node("c1"));
    }

    /// <summary>The event has waited behind others, and must not turn back what gossip has said since.</summary>
    [Fact]
    public void An_old_change_does_not_undo_what_gossip_says_now()
    {
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        int before = _log.Applied.Count;
        _leader.Core.NoteForgotten(Members.Client("c1", "10.0.1.1", MemberStatus.Left));
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        Assert.Equal(before, _log.Applied.Count);
    }

    [Fact]
    public void Members_of_other_datacenters_and_strangers_are_left_alone()
    {
        Member segment = Members.Client("seg", "10.0.1.9");
        Reconcile(
            _self,
            Members.Client("far", "10.9.0.1", datacenter: "dc2"),
            Members.Server("far-s", "10.9.0.2", datacenter: "dc2"),
            Members.Foreign("serf", "10.0.3.1"),
            segment with { Tags = segment.Tags.SetItem("segment", "alpha") });
        Assert.Equal(["s1"], State.NodeList().Nodes.Select(n => n.Node));
        Assert.Empty(_leader.Changes);
    }

    /// <summary>
    /// The race of the agent's anti-entropy with the leader: its registration comes between our look and the log. With a registration
    /// that writes the node as it was seen, the tagged addresses and the metadata are lost until the agent looks again.
    /// </summary>
    [Fact]
    public void What_an_agent_says_of_its_node_between_look_and_log_survives_a_join()
    {
        BetweenLookAndLog(Own("10.0.1.1"));
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        AssertOwnSurvived("10.0.1.1");
    }

    [Fact]
    public void What_an_agent_says_of_its_node_between_look_and_log_survives_a_failure()
    {
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        BetweenLookAndLog(Own("10.0.1.1"));
        Reconcile(_self, Members.Client("c1", "10.0.1.1", MemberStatus.Failed));
        AssertOwnSurvived("10.0.1.1");
        Assert.Equal("critical", State.Check("c1", "serfHealth")!.Status);
    }

    [Fact]
    public void What_an_agent_says_of_its_node_between_look_and_log_survives_a_new_address()
    {
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        BetweenLookAndLog(Own("10.0.1.1"));
        Reconcile(_self, Members.Client("c1", "10.0.1.7"));
        AssertOwnSurvived("10.0.1.7");
    }

    [Fact]
    public void A_new_address_is_taken_over_and_keeps_what_else_the_node_says()
    {
        Reconcile(_self, Members.Server("s2", "10.0.0.2"));
        _log.Apply(new RegisterCommand { Node = Own("10.0.0.2") with { Node = "s2", Id = "id-s2" } });
        Reconcile(_self, Members.Server("s2", "10.0.0.22"));
        NodeRecord node = State.Node("s2")!;
        Assert.Equal(("10.0.0.22", "10.0.1.1"), (node.Address, node.TaggedAddresses!["lan"]));
        Assert.Equal("passing", State.Check("s2", "serfHealth")!.Status);
        Assert.NotNull(State.Service("s2", "consul"));
    }

    [Fact]
    public void A_node_registered_from_outside_gets_the_id_of_the_member_that_takes_its_name()
    {
        _log.Apply(new RegisterCommand { Node = new NodeRecord { Node = "c1", Address = "10.0.1.1" } });
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        Assert.Equal("id-c1", State.Node("c1")!.Id);
        Assert.NotNull(State.Check("c1", "serfHealth"));
    }

    /// <summary>Gossip gives a name to one live member, so a member with another ID shows that the former one is gone.</summary>
    [Theory]
    [InlineData("10.0.1.1")]
    [InlineData("10.0.1.9")]
    public void A_member_that_lost_its_data_takes_the_place_of_its_former_life(string address)
    {
        Reconcile(_self, Members.Client("a", "10.0.1.1", id: "11111111-1111-1111-1111-111111111111"));
        _log.Apply(new SessionCommand(Destroy: false, new SessionRecord { Id = "lock", Node = "a", NodeChecks = ["serfHealth"] }));
        Reconcile(_self, Members.Client("a", address, id: "22222222-2222-2222-2222-222222222222"));
        Assert.Equal(("22222222-2222-2222-2222-222222222222", address), (State.Node("a")!.Id, State.Node("a")!.Address));
        Assert.Equal("passing", State.Check("a", "serfHealth")!.Status);
        Assert.Null(State.SessionGet("lock").Session);
    }

    [Fact]
    public void A_name_whose_node_is_dead_is_given_away()
    {
        Reconcile(_self, Members.Client("a", "10.0.1.1", id: "11111111-1111-1111-1111-111111111111"));
        Reconcile(_self, Members.Client("a", "10.0.1.1", MemberStatus.Failed, id: "11111111-1111-1111-1111-111111111111"));
        Reconcile(_self, Members.Client("a", "10.0.1.9", id: "22222222-2222-2222-2222-222222222222"));
        Assert.Equal(("22222222-2222-2222-2222-222222222222", "10.0.1.9"), (State.Node("a")!.Id, State.Node("a")!.Address));
        Assert.Equal("passing", State.Check("a", "serfHealth")!.Status);
    }

    [Fact]
    public void A_node_that_comes_under_a_new_name_takes_its_id_along()
    {
        Reconcile(_self, Members.Client("old", "10.0.1.1", id: "11111111-1111-1111-1111-111111111111"));
        Reconcile(_self, Members.Client("new", "10.0.1.1", id: "11111111-1111-1111-1111-111111111111"));
        Assert.Null(State.Node("old"));
        Assert.Equal("11111111-1111-1111-1111-111111111111", State.Node("new")!.Id);
    }

    [Fact]
    public void A_new_server_is_added_without_a_vote()
    {
        Reconcile(_self, Members.Server("s4", "10.0.0.4"));
        var id = new ServerId("id-s4");
        Assert.Equal(new RaftServer(id, "10.0.0.4:8300", Suffrage.Nonvoter), _leader.Configuration.Find(id));
    }

    [Fact]
    public void A_server_at_a_new_address_keeps_its_vote_and_so_does_the_leader()
    {
        Reconcile(Members.Server("s1", "10.0.0.11"), Members.Server("s2", "10.0.0.22"));
        Assert.Equal(
            [Peer("s1", "10.0.0.11"), Peer("s2", "10.0.0.22"), Peer("s3", "10.0.0.3")],
            _leader.Configuration.Servers);
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 3)]
    public void A_leave_that_a_foreign_autopilot_may_have_forced_keeps_three_voters(bool hasForeignServers, int voters)
    {
        _leader.HasForeignServers = hasForeignServers;
        Reconcile(_self, Members.Server("s2", "10.0.0.2"), Members.Server("s3", "10.0.0.3", MemberStatus.Left));
        Assert.Equal(voters, _leader.Configuration.VoterCount);
    }

    [Fact]
    public void A_new_server_is_added_once()
    {
        Reconcile(_self, Members.Server("s2", "10.0.0.2"), Members.Server("s4", "10.0.0.4"));
        _leader.AdvanceTo(MemberReconciliation.RoundInterval);
        Assert.Equal(PeerChange.Added, Assert.Single(_leader.Steps.OfType<ChangePeer>()).Reason);
    }

    [Fact]
    public void A_server_that_lives_under_another_name_is_not_removed_with_its_old_one()
    {
        Reconcile(_self, Members.Server("s3", "10.0.0.3"), Members.Server("s3-old", "10.0.0.3", MemberStatus.Left, id: "id-s3"));
        Assert.NotNull(_leader.Configuration.Find(new ServerId("id-s3")));
        Reconcile(
            _self,
            Members.Server("s3", "10.0.0.3", MemberStatus.Left),
            Members.Server("s3-old", "10.0.0.3", MemberStatus.Left, id: "id-s3"));
        Assert.Null(_leader.Configuration.Find(new ServerId("id-s3")));
    }

    /// <summary>The status is Failed after <c>reconnect_timeout</c>, and Left after <c>force-leave -prune</c>.</summary>
    [Theory]
    [InlineData(MemberStatus.Failed, 0, true)]
    [InlineData(MemberStatus.Failed, 3, true)]
    [InlineData(MemberStatus.Failed, 2, false)]
    [InlineData(MemberStatus.Left, 0, false)]
    [InlineData(MemberStatus.Left, 3, false)]
    public void A_third_voter_that_gossip_forgets_stays_unless_its_removal_was_asked_for(
        MemberStatus status, ulong minQuorum, bool stays)
    {
        _log.Apply(new AutopilotCommand(new AutopilotRecord { MinQuorum = minQuorum }, IsConditional: false));
        Reconcile(_self, Members.Server("s3", "10.0.0.3"));

        _leader.Core.NoteForgotten(Members.Server("s3", "10.0.0.3", status));
        Reconcile(_self);

        Assert.Equal(stays, _leader.Configuration.IsVoter(new ServerId("id-s3")));
        Assert.Null(State.Node("s3"));
    }

    [Fact]
    public void A_server_that_takes_the_address_of_another_takes_its_place()
    {
        Reconcile(_self, Members.Server("s9", "10.0.0.3"));
        Assert.Equal(["id-s1", "id-s2", "id-s9"], _leader.Configuration.Servers.Select(s => s.Id.Value));
        Assert.False(_leader.Configuration.IsVoter(new ServerId("id-s9")));
    }

    [Theory]
    [InlineData("10.0.0.2", MemberStatus.Alive, "10.0.0.3:8300", "10.0.0.2:8300")]
    [InlineData("10.0.0.9", MemberStatus.Alive, "10.0.0.3:8300", "10.0.0.9:8300")]
    [InlineData("10.0.0.3", MemberStatus.Failed, "10.0.0.3:8300", "10.0.0.3:0")]
    [InlineData("10.0.0.3", MemberStatus.Alive, "10.0.0.2:8300", "10.0.0.3:8300")]
    public void A_voter_keeps_its_vote_when_a_restarted_peer_gets_its_address(string ip, MemberStatus status, string s2, string s3)
    {
        Reconcile(_self, Members.Server("s2", "10.0.0.3"), Members.Server("s3", ip, status));

        Assert.Equal(["10.0.0.1:8300", s2, s3], _leader.Configuration.Servers.Select(server => server.Address));
        Assert.Equal(3, _leader.Configuration.VoterCount);
    }

    [Fact]
    public void A_voter_that_has_moved_keeps_its_vote_when_a_new_server_gets_its_address()
    {
        Reconcile(Members.Server("s0", "10.0.0.3"), _self, Members.Server("s3", "10.0.0.9"));

        Assert.Equal("[(id-s0) id-s1 id-s2 id-s3]", _leader.Configuration.ToString());
        Assert.Equal("10.0.0.9:8300", _leader.Configuration.Find(new ServerId("id-s3"))?.Address);
    }

    [Theory]
    [InlineData(MemberStatus.Failed, true, 0, "id-s3 id-s2")]
    [InlineData(MemberStatus.Failed, false, 0, "id-s2")]
    [InlineData(MemberStatus.Failed, true, 3, "id-s2")]
    [InlineData(MemberStatus.Alive, true, 0, "id-s2")]
    public void A_dead_voter_that_was_kept_goes_before_a_leave_costs_the_quorum(
        MemberStatus third, bool responds, ulong minQuorum, string removed)
    {
        _log.Apply(new AutopilotCommand(new AutopilotRecord { MinQuorum = minQuorum }, IsConditional: false));
        _leader.Responds = responds;

        Reconcile(_self, Members.Server("s2", "10.0.0.2", MemberStatus.Left), Members.Server("s3", "10.0.0.3", third));

        Assert.Equal(removed, string.Join(' ', _leader.Changes.Select(change => change.Server.Value)));
    }

    [Fact]
    public void A_leader_whose_node_id_is_in_use_adds_no_server()
    {
        _leader.Verdict = new ServerVerdict { OwnRefusal = "the node ID is in use" };
        Reconcile(_self, Members.Server("s4", "10.0.0.4"));
        Assert.Empty(_leader.Changes);
    }

    /// <summary>Of two voters both are needed: to remove one for the sake of a newcomer would stop the cluster.</summary>
    [Fact]
    public void A_voter_that_cannot_be_spared_is_not_removed_for_its_address()
    {
        var leader = new InstantLeader(_log, Peer("s1", "10.0.0.1"), Peer("s2", "10.0.0.2"));
        leader.See(_self, Members.Server("s9", "10.0.0.2"));
        Assert.Empty(leader.Changes);
    }

    [Fact]
    public void Of_two_servers_in_bootstrap_mode_the_second_is_not_added()
    {
        Reconcile(Members.Server("s1", "10.0.0.1", bootstrap: true), Members.Server("s4", "10.0.0.4", bootstrap: true));
        Assert.Empty(_leader.Changes);
        Reconcile(_self, Members.Server("s4", "10.0.0.4", bootstrap: true));
        Assert.Single(_leader.Changes);
    }

    [Theory]
    [InlineData(ConsulTags.NoCluster)]
    [InlineData("00000000000000a1")]
    public void A_second_server_in_bootstrap_mode_is_added_if_its_release_has_cluster_IDs(string cluster)
    {
        Member second = Members.Server("s4", "10.0.0.4", bootstrap: true);
        second = second with { Tags = second.Tags.SetItem(ConsulTags.ClusterTag, cluster) };
        Reconcile(Members.Server("s1", "10.0.0.1", bootstrap: true), second);
        Assert.Single(_leader.Changes);
    }

    [Fact]
    public void A_member_that_cannot_be_reconciled_does_not_keep_the_others_from_it()
    {
        _leader.Refuses = step => step.Name == "b";
        Reconcile(_self, Members.Client("a", "10.0.1.1"), Members.Client("b", "10.0.1.2"), Members.Client("c", "10.0.1.3"));
        Assert.Equal(["a", "c", "s1"], State.NodeList().Nodes.Select(node => node.Node));

        _leader.Refuses = static _ => false;
        Assert.Equal(TimeSpan.FromSeconds(1), _leader.Due);
        _leader.AdvanceTo(_leader.Due);
        Assert.NotNull(State.Node("b"));
    }

    [Fact]
    public void The_pause_grows_while_the_examination_of_a_server_fails()
    {
        _leader.Refuses = static step => step is ExamineServer;
        Reconcile(_self, Members.Server("s2", "10.0.0.2"));

        foreach (int seconds in (int[])[1, 2, 4, 8])
        {
            Assert.Equal(TimeSpan.FromSeconds(seconds), _leader.Due - _leader.Now);
            _leader.AdvanceTo(_leader.Due);
        }
    }

    [Fact]
    public void A_member_whose_leave_is_refuted_is_registered_without_a_round()
    {
        Reconcile(_self, Members.Client("c1", "10.0.1.1", MemberStatus.Leaving));
        Reconcile(_self, Members.Client("c1", "10.0.1.1"));
        Assert.Equal("passing", State.Check("c1", "serfHealth")!.Status);
    }

    [Fact]
    public void Any_number_of_members_that_fail_together_are_marked_without_a_round()
    {
        Member[] clients = [.. Enumerable.Range(0, 1600).Select(number => Members.Client($"c{number}", "10.0.1.1"))];
        Reconcile([_self, .. clients]);
        Reconcile([_self, .. clients.Select(client => client with { Status = MemberStatus.Failed })]);
        Assert.Equal(1600, State.ChecksInState("critical").Checks.Count());
    }

    [Fact]
    public void A_server_that_does_not_respond_delays_no_other_member()
    {
        var view = new ReconcileView(Members.List(Members.Server("a", "10.0.0.4")), State, _leader.Configuration);
        Assert.IsType<ExamineServer>(Assert.Single(_leader.Core.Plan(view, TimeSpan.Zero).Steps));

        view = new ReconcileView(Members.List([.. view.Members.All, Members.Client("c1", "10.0.1.1")]), State, _leader.Configuration);

        Assert.IsType<WriteNode>(Assert.Single(_leader.Core.Plan(view, TimeSpan.Zero).Steps));
    }

    [Fact]
    public void A_write_that_never_has_its_effect_is_repeated_ever_more_slowly()
    {
        var view = new ReconcileView(Members.List(Members.Client("c1", "10.0.1.1")), State, _leader.Configuration);
        TimeSpan now = TimeSpan.Zero;
        List<double> seconds = [];
        while (now < TimeSpan.FromSeconds(20))
        {
            ReconcilePlan plan = _leader.Core.Plan(view, now);
            if (plan.Steps is [ReconcileStep step])
            {
                seconds.Add(now.TotalSeconds);
                _leader.Core.Finished(step);
            }
            else
            {
                now = plan.Due;
            }
        }

        Assert.Equal([0, 0, 0, 0, 0, 0, 1, 3, 7, 15], seconds);
    }

    private static NodeRecord Own(string address) => new()
    {
        Node = "c1",
        Id = "id-c1",
        Address = address,
        Datacenter = "dc1",
        TaggedAddresses = StringMap.Of(("lan", "10.0.1.1"), ("wan", "192.0.2.1")),
        Meta = StringMap.Of(("consul-network-segment", ""), ("rack", "7")),
    };

    private void BetweenLookAndLog(NodeRecord node)
    {
        _log.Before = command =>
        {
            if (command is RegisterCommand { Node.Node: "c1" } or TxnCommand)
            {
                _log.Before = null;
                _log.Apply(new RegisterCommand { Node = node });
            }
        };
    }

    private void AssertOwnSurvived(string address)
    {
        Assert.Null(_log.Before);
        NodeRecord node = State.Node("c1")!;
        Assert.Equal(address, node.Address);
        Assert.Equal("192.0.2.1", node.TaggedAddresses?["wan"]);
        Assert.Equal("7", node.Meta?["rack"]);
        Assert.NotNull(State.Check("c1", "serfHealth"));
    }

    private void Reconcile(params Member[] members) => _leader.See(members);
}
