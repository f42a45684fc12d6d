using K8sConsul.Raft;
using K8sConsul.Simulation.World;
using static K8sConsul.Simulation.Tests.CalmCluster;

namespace K8sConsul.Simulation.Tests;

public sealed class RaftLoopTests
{
    [Fact]
    public void A_change_that_changes_nothing_ends_at_once()
    {
        var cluster = new CalmCluster();
        string? outcome = "pending";
        var change = new ConfigurationChange(ConfigurationChangeKind.Promote, cluster.Followers[0].Id);
        cluster.Leader.ChangeConfiguration(change, failure => outcome = failure);
        Assert.Null(outcome);
    }

    [Fact]
    public void The_lease_is_withdrawn_before_the_target_of_a_transfer_is_asked_to_campaign()
    {
        var cluster = new CalmCluster();
        SimulatedHost leader = cluster.Leader;
        List<bool> leases = [];
        cluster.Drops = message =>
        {
            if (message is TimeoutNow)
            {
                leases.Add(leader.HoldsLease(out _));
            }

            return false;
        };
        Assert.True(leader.HoldsLease(out _));
        leader.TransferLeadership(ServerId.None, static failure => Assert.Null(failure));
        cluster.Run(Second);
        Assert.False(Assert.Single(leases));
    }
}
