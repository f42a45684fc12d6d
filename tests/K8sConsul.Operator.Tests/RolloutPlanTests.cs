using System.Diagnostics;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

/// <summary>
/// Each letter is the pod of one node, in upper case if it is outdated: ready, starting, lost with its node, without room (n), too big,
/// failing, or unready without a cause. A dash is a node without a pod. Nodes are named by their position.
/// </summary>
public sealed class RolloutPlanTests
{
    [Theory]
    [InlineData("RRR", "", 1, "")]
    [InlineData("LRR", "", 1, "1")]
    [InlineData("lrR", "", 1, "2")]
    [InlineData("LsR", "", 1, "")]
    [InlineData("LSR", "", 1, "")]
    [InlineData("L-R", "", 1, "")]
    [InlineData("LFR", "", 1, "")]
    [InlineData("LRR", "", 0, "")]
    [InlineData("LRRR", "", 2, "")]
    [InlineData("LLRRR", "", 2, "23")]
    [InlineData("LLsRR", "", 2, "3")]
    [InlineData("fRR", "0", 1, "1")]
    [InlineData("ubRR", "01", 1, "2")]
    [InlineData("sRR", "0", 1, "")]
    [InlineData("nRR", "", 1, "1")]
    [InlineData("rfR", "", 1, "2")]
    public void The_operator_keeps_the_pace_only_while_unavailable_nodes_stop_Kubernetes(
        string pods, string unavailable, int pace, string replaced)
    {
        AgentRollout rollout = RolloutPlan.Next(pace, Observe(pods, unavailable));
        Assert.Equal((replaced, false), (string.Concat(rollout.Replace.Select(pod => pod.Node)), rollout.IsStopped));
    }

    [Theory]
    [InlineData("fRR", "")]
    [InlineData("uRR", "")]
    [InlineData("bRR", "")]
    [InlineData("nnR", "")]
    [InlineData("LfR", "")]
    [InlineData("ffR", "0")]
    [InlineData("rrffR", "")]
    public void A_template_that_may_be_bad_stops_the_rollout(string pods, string unavailable)
    {
        AgentRollout rollout = RolloutPlan.Next(1, Observe(pods, unavailable));
        Assert.True(rollout.IsStopped);
        Assert.Empty(rollout.Replace);
    }

    [Theory]
    [InlineData("rrf", "2", 0)]
    [InlineData("rff", "12", 2)]
    [InlineData("fff", "012", 3)]
    [InlineData("rnn", "12", 0)]
    public void Failures_on_several_nodes_blame_a_template_that_has_reached_all(string pods, string unavailable, int blamed) =>
        Assert.Equal(blamed, RolloutPlan.Next(1, Observe(pods, unavailable)).Blamed.Count);

    [Theory]
    [InlineData("LRR", "", Reach.One, "1")]
    [InlineData("LrR", "", Reach.One, "")]
    [InlineData("fRR", "0", Reach.One, "1")]
    [InlineData("nRR", "", Reach.One, "1")]
    [InlineData("uRR", "", Reach.One, "")]
    [InlineData("fRR", "", Reach.None, "")]
    [InlineData("frR", "", Reach.None, "")]
    [InlineData("frL", "", Reach.None, "")]
    [InlineData("bRR", "", Reach.None, "")]
    public void One_agent_is_the_canary_and_only_a_fault_of_the_template_takes_it_back(
        string pods, string unavailable, Reach next, string replaced)
    {
        ObservedAgents observed =
            Observe(pods, unavailable) with { Rollout = new Rollout { Reach = Reach.One }, CanaryPeriod = TimeSpan.FromMinutes(1) };

        AgentRollout rollout = RolloutPlan.Next(1, observed);

        Assert.Equal((next, replaced), (rollout.Progress!.Reach, string.Concat(rollout.Replace.Select(pod => pod.Node))));
    }

    [Fact]
    public void No_agent_is_stopped_without_a_leader() =>
        Assert.Empty(RolloutPlan.Next(1, Observe("LRR") with { HasLeader = false }).Replace);

    [Theory]
    [InlineData("rrL", true)]
    [InlineData("rnf", true)]
    [InlineData("rRL", false)]
    [InlineData("rsL", false)]
    [InlineData("r-L", false)]
    [InlineData("ff", false)]
    [InlineData("ll", false)]
    public void A_rollout_is_complete_when_every_working_agent_has_the_template(string pods, bool isComplete) =>
        Assert.Equal(isComplete, RolloutPlan.Next(1, Observe(pods)).IsComplete);

    [Theory]
    [InlineData("rrf", "", "2")]
    [InlineData("rrs", "", "")]
    [InlineData("RRs", "", "")]
    [InlineData("RRf", "", "")]
    [InlineData("fff", "", "")]
    [InlineData("RRs", "2", "2")]
    [InlineData("RR-", "2", "2")]
    [InlineData("RRr", "2", "")]
    [InlineData("rr", "2", "")]
    public void A_node_is_remembered_from_a_failure_outside_a_rollout_until_it_works_or_is_gone(string pods, string before, string after) =>
        Assert.Equal(after, string.Concat(RolloutPlan.Next(1, Observe(pods, before)).UnavailableNodes));

    [Theory]
    [InlineData("rfR", "1")]
    [InlineData("fRR", "")]
    public void A_tolerated_failure_is_not_blamed_on_the_next_template(string pods, string remembered) =>
        Assert.Equal(remembered, string.Concat(RolloutPlan.Next(1, Observe(pods)).BeforeNewTemplate().UnavailableNodes));

    [Fact]
    public void The_list_of_nodes_is_bounded()
    {
        AgentRollout rollout = RolloutPlan.Next(1, Observe("r" + new string('l', 4998) + "f"));
        Assert.Equal((4999, AgentRollout.UnavailableNodesMax), (rollout.Away.Count, rollout.UnavailableNodes.Count));
        Assert.Contains("4999", rollout.UnavailableNodes);
    }

    [Theory]
    [InlineData("rR", 0, true)]
    [InlineData("rs", 0, true)]
    [InlineData("-", 0, true)]
    [InlineData("fR", 0, true)]
    [InlineData("rL", 0, false)]
    [InlineData("uR", 0, false)]
    [InlineData("-R", 2, false)]
    public void An_only_server_waits_for_the_agents_unless_they_may_wait_for_it(string pods, int minutes, bool waits) =>
        Assert.Equal(waits, RolloutPlan.Next(1, Observe(pods) with { MissingFor = TimeSpan.FromMinutes(minutes) }).HoldsOnlyServer);

    [Theory]
    [InlineData("rRR", "", "", Reach.All, null)]
    [InlineData("rRR", "0", "", Reach.None, "0")]
    [InlineData("rRR", "0", "0", Reach.One, null)]
    [InlineData("rrR", "0", "", Reach.All, null)]
    [InlineData("rrR", "01", "0", Reach.None, "1")]
    public void A_canary_that_fails_in_gossip_proves_nothing_and_is_blamed_unless_its_node_failed_before(
        string pods, string failed, string failedBefore, Reach reach, string? blamed)
    {
        var rollout = new Rollout { Reach = Reach.One, FailedMembers = NodesOf(failedBefore) };

        Rollout next = RolloutPlan.Next(1, Observe(pods, rollout, failed)).Progress!;

        Assert.Equal((reach, blamed), (next.Reach, next.FailedNode));
    }

    [Theory]
    [InlineData("rrr", "", false)]
    [InlineData("rr-", "2", false)]
    [InlineData("rrs", "2", false)]
    [InlineData("rrR", "2", false)]
    [InlineData("rrr", "2", true)]
    [InlineData("rrL", "2", true)]
    [InlineData("rr", "2", true)]
    public void A_failed_change_begins_again_only_if_the_node_of_its_canary_was_at_fault(string pods, string failed, bool begins)
    {
        var held = new Rollout { Failure = "it has failed", FailedNode = "2" };

        Rollout next = RolloutPlan.Next(1, Observe(pods, held, failed)).Progress!;

        Assert.Equal(begins ? Reach.One : Reach.None, next.Reach);
        Assert.Equal(begins && pods.Length > 2, next.FailedMembers.Contains("2"));
    }

    private static string[] NodesOf(string digits) => [.. digits.Select(node => $"{node}")];

    /// <summary>Its ready pods are older than the canary's period.</summary>
    private static ObservedAgents Observe(string pods, Rollout rollout, string failedInGossip) => Observe(pods) with
    {
        Pods = [.. Observe(pods).Pods.Select(pod => pod.IsReady ? pod with { ReadyFor = TimeSpan.FromHours(1) } : pod)],
        Rollout = rollout,
        CanaryPeriod = TimeSpan.FromMinutes(1),
        FailedMembers = NodesOf(failedInGossip),
    };

    private static ObservedAgents Observe(string pods, string unavailable = "") => new()
    {
        Pods = [.. pods.Index().Where(it => it.Item != '-').Select(it => PodOf(it.Item, $"{it.Index}"))],
        Nodes = pods.Length,
        IsCurrent = true,
        HasLeader = true,
        UnavailableNodes = NodesOf(unavailable),
    };

    private static AgentPod PodOf(char letter, string node) => new()
    {
        Name = "agent-" + node,
        Node = node,
        IsReady = letter is 'r' or 'R',
        IsOutdated = char.IsUpper(letter),
        HasCrashed = letter == 'f',
        RequestsMore = letter == 'b',
        Trouble = char.ToLowerInvariant(letter) switch
        {
            'r' or 's' => AgentTrouble.None,
            'l' => AgentTrouble.NodeLost,
            'n' or 'b' => AgentTrouble.NoRoom,
            'f' => AgentTrouble.Fails,
            'u' => AgentTrouble.NeverReady,
            _ => throw new UnreachableException(),
        },
    };
}
