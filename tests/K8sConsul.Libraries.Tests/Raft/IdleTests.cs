using K8sConsul.Raft.Tests.Simulation;
using static K8sConsul.Raft.Tests.Simulation.Lone;

namespace K8sConsul.Raft.Tests;

/// <summary>A host that sleeps for <see cref="RaftNode.TicksUntilDue"/> misses nothing.</summary>
public sealed class IdleTests
{
    [Fact]
    public void A_follower_is_due_when_it_would_campaign() => AssertDue<RequestVote>(Follower());

    [Fact]
    public void A_follower_is_due_sooner_when_its_leaders_connection_ends()
    {
        Lone node = Follower();
        long before = node.Node.TicksUntilDue;
        node.Node.ConnectionLost(A);
        Assert.InRange(node.Node.TicksUntilDue, 2, before - 1);
        AssertDue<RequestVote>(node);
    }

    [Fact]
    public void A_leader_is_due_at_its_next_heartbeat() =>
        AssertDue<Heartbeat>(new Lone(options: Options with { HeartbeatIntervalTicks = 3 }).LeadAndCommit());

    private static Lone Follower()
    {
        Lone node = new(options: Options with { HeartbeatTimeoutTicks = 40, ElectionTimeoutTicks = 40 });
        node.Step(node.Append(term: 2, Id(1, 1), commit: 0));
        return node;
    }

    private static void AssertDue<T>(Lone node)
        where T : RaftMessage
    {
        node.Take<RaftMessage>();
        node.Tick((int)node.Node.TicksUntilDue - 1);
        Assert.Empty(node.Take<RaftMessage>());
        node.Tick();
        Assert.NotEmpty(node.Take<T>());
    }
}
