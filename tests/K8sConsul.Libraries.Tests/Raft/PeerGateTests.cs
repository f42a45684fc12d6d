namespace K8sConsul.Raft.Tests;

/// <summary>Which messages Raft may see, and which ID a cluster has after a recovery.</summary>
public sealed class PeerGateTests
{
    private static readonly ServerId _self = new("self");
    private static readonly ServerId _member = new("member");
    private static readonly ServerId _stranger = new("stranger");
    private static readonly ClusterId _ours = new(1);
    private static readonly ClusterId _theirs = new(2);

    [Theory]
    [InlineData(1, 1, "stranger", Admission.Admitted)]
    [InlineData(1, 2, "member", Admission.OtherCluster)]
    [InlineData(1, 0, "member", Admission.Admitted)]
    [InlineData(1, 0, "stranger", Admission.UnknownSender)]
    [InlineData(0, 2, "member", Admission.Admitted)]
    [InlineData(0, 2, "stranger", Admission.UnknownSender)]
    [InlineData(0, 0, "member", Admission.Admitted)]
    [InlineData(0, 0, "stranger", Admission.UnknownSender)]
    public void Two_IDs_decide_and_otherwise_membership_does(ulong own, ulong theirs, string sender, Admission expected)
    {
        PeerGate gate = Member(own == 0 ? null : new ClusterIdentity(new ClusterId(own)));
        var history = new SenderHistory(theirs == 0 ? null : new ClusterId(theirs), default);

        Assert.Equal(expected, gate.Admit(HeartbeatFrom(new ServerId(sender)), history, default));
    }

    [Fact]
    public void A_server_that_was_removed_is_still_admitted_without_an_ID()
    {
        PeerGate gate = Member(new ClusterIdentity(_ours));
        gate.NoteConfiguration(Configuration("self"));

        Assert.Equal(Admission.Admitted, gate.Admit(HeartbeatFrom(_member), default, default));
    }

    [Fact]
    public void An_empty_server_joins_the_first_leader_that_writes_to_it_and_no_second_one()
    {
        var gate = new PeerGate(_self, identity: null);
        var theirs = new SenderHistory(_theirs, default);

        gate.Admit(new RequestVote(_stranger, _self, new Term(9), default, IsPreVote: true, IsTransfer: false), theirs, default);
        gate.Admit(HeartbeatFrom(_stranger) with { To = new ServerId("the former owner of the address") }, theirs, default);
        Assert.Null(gate.Identity);

        Assert.Equal(Admission.Admitted, gate.Admit(HeartbeatFrom(_member), new SenderHistory(_ours, default), default));
        Assert.Equal(_ours, gate.Identity?.Id);
        Assert.Equal(Admission.OtherCluster, gate.Admit(HeartbeatFrom(_stranger), theirs, default));
        Assert.Equal(Admission.UnknownSender, gate.Admit(HeartbeatFrom(_stranger), default, default));
    }

    [Fact]
    public void The_first_ID_stays()
    {
        PeerGate gate = Member(identity: null);
        gate.Adopt(_ours);
        gate.Adopt(_theirs);

        Assert.Equal(_ours, gate.Identity?.Id);
    }

    [Fact]
    public void The_list_of_former_members_is_bounded_and_keeps_the_present_ones()
    {
        PeerGate gate = Member(identity: null);
        for (int i = 0; i < PeerGate.MembersMax; i++)
        {
            gate.NoteConfiguration(Configuration("self", $"s{i}"));
        }

        Assert.True(gate.IsOrWasMember(_self));
        Assert.False(gate.IsOrWasMember(_member));
    }

    [Theory]
    [InlineData(5, 100, Admission.Admitted)]
    [InlineData(5, 101, Admission.Admitted)]
    [InlineData(5, 99, Admission.OtherRecoveryPoint)]
    [InlineData(6, 99, Admission.OtherRecoveryPoint)]
    [InlineData(6, 100, Admission.OtherRecoveryPoint)]
    public void A_survivor_follows_only_a_leader_that_has_its_log_or_will_replace_it(ulong term, ulong index, Admission expected)
    {
        EntryId recoveredAt = Entry(5, 100);
        PeerGate gate = Member(new ClusterIdentity(_ours, recoveredAt));
        var sender = new SenderHistory(_ours, Entry(term, index));
        var reply = new HeartbeatReply(_member, _self, new Term(9), 0, 0);

        Assert.Equal(expected, gate.Admit(HeartbeatFrom(_member), sender, recoveredAt));
        Assert.Equal(Admission.Admitted, gate.Admit(reply, sender, recoveredAt));
        Assert.Equal(Admission.Admitted, gate.Admit(HeartbeatFrom(_member), sender, logStart: Entry(9, 500)));
    }

    [Fact]
    public void Survivors_reach_one_new_ID_and_each_recovery_reaches_another()
    {
        var before = new ClusterIdentity(_ours);
        var a = ClusterIdentity.AfterRecovery(before, Configuration("a", "b"), Entry(5, 100));
        var b = ClusterIdentity.AfterRecovery(before, Configuration("b", "a"), Entry(4, 90));
        var otherHalf = ClusterIdentity.AfterRecovery(before, Configuration("c", "d"), Entry(5, 100));
        var later = ClusterIdentity.AfterRecovery(a, Configuration("a", "b"), Entry(7, 200));

        Assert.Equal(a.Id, b.Id);
        Assert.NotEqual(a.Id, otherHalf.Id);
        Assert.True(a.Id.Succeeds(_ours));
        Assert.True(later.Id.Succeeds(a.Id));
        Assert.False(_ours.Succeeds(a.Id));
        Assert.False(a.Id.Succeeds(_theirs));
        Assert.Equal(later.Id, ClusterId.Parse(later.Id.ToString()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("none")]
    [InlineData("1")]
    [InlineData("00000000000000AB")]
    [InlineData("0000000000000001.0.00000002")]
    [InlineData("0000000000000001.1")]
    [InlineData("0000000000000001.1.00000002.3")]
    [InlineData("0000000000000001\n")]
    public void An_ID_has_one_spelling(string text) => Assert.Null(ClusterId.Parse(text));

    private static PeerGate Member(ClusterIdentity? identity)
    {
        var gate = new PeerGate(_self, identity);
        gate.NoteConfiguration(Configuration("self", "member"));
        return gate;
    }

    private static RaftConfiguration Configuration(params string[] ids) =>
        new(ids.Select(id => new RaftServer(new ServerId(id), id + ":8300")));

    private static Heartbeat HeartbeatFrom(ServerId leader) => new(leader, _self, new Term(9), default, 0, 0);

    private static EntryId Entry(ulong term, ulong index) => new(new Term(term), new LogIndex(index));
}
