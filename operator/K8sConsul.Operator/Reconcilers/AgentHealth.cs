using k8s.Models;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Reports the <see cref="AgentRollout"/>. Pure.</summary>
/// <param name="IsReady">All agents are ready and up to date, except for those that are away. The cluster can be Ready.</param>
internal sealed record AgentHealth(bool IsReady, string Reason, string Message)
{
    private const string Updating = "AgentsUpdating";
    private const string NotReady = "AgentsNotReady";
    private const string NodesUnavailable = "NodesUnavailable";
    private const int NamedNodesMax = 5;

    /// <summary>Agents start or restart, and nothing suggests a problem.</summary>
    public bool IsUpdating => Reason == Updating;

    /// <summary>The condition AgentsReady, which excepts no node.</summary>
    public bool AreAllReady => IsReady && Reason != NodesUnavailable;

    public static AgentHealth Of(ClusterState state)
    {
        if (!state.Cluster.Spec.Agents.Enabled)
        {
            return new AgentHealth(true, "Disabled", "agents.enabled is false");
        }

        if (GivenUp(state) is { } givenUp)
        {
            return new AgentHealth(false, givenUp.Reason, givenUp.Message);
        }

        if (state.Agents?.Status is not { } status || status.ObservedGeneration != state.Agents.Metadata.Generation)
        {
            return new AgentHealth(false, Updating, "the agents' DaemonSet is being updated");
        }

        int desired = status.DesiredNumberScheduled;
        if (desired == 0)
        {
            return new AgentHealth(false, "NoAgents", "no node can run an agent; check agents.nodeSelector and agents.tolerations");
        }

        AgentRollout rollout = state.AgentRollout;
        string count = $"{rollout.Ready} of {desired + status.NumberMisscheduled} agents are ready";
        if (FailureOf(rollout) is { } failing)
        {
            bool isWidespread = rollout is { Blamed.Count: > 1, Outdated: 0 };
            string advice = isWidespread ? ". Agents fail on several nodes, so if you have changed their settings, set that back" : "";
            return new AgentHealth(false, NotReady, $"{count}: {CauseOf(failing, state)}{advice}");
        }

        Problem? unavailable = Unavailable(state);
        string exception = unavailable is null ? "" : $"; {unavailable.Message}";
        if (rollout.IsComplete)
        {
            return new AgentHealth(true, unavailable?.Reason ?? "AgentsReady", count + exception);
        }

        if (CanaryWait(state) is { } wait)
        {
            return new AgentHealth(false, Updating, $"{count}; {wait}{exception}");
        }

        if (state.AgentPods.Count < desired)
        {
            string hint = $"if pods stay missing, the Events of the DaemonSet {state.Layout.AgentsName} say why";
            return new AgentHealth(false, Updating, $"{count}; {hint}{exception}");
        }

        V1Pod? late =
            state.AgentPods.FirstOrDefault(pod => !ClusterReader.IsReady(pod) && !state.IsAbsent(pod) && pod.Spec.NodeName is not null);
        string waiting = late is null ? "" : $"; waiting for {late.Metadata.Name} on the node {late.Spec.NodeName}";
        return new AgentHealth(false, Updating, $"{count}, {status.UpdatedNumberScheduled ?? 0} are up to date{waiting}{exception}");
    }

    /// <returns>Which nodes the cluster goes on without, or null.</returns>
    public static Problem? Unavailable(ClusterState state)
    {
        if (!state.Cluster.Spec.Agents.Enabled || state.AgentRollout.Away is not [_, ..] away)
        {
            return null;
        }

        string[] nodes = [.. away.Select(static pod => pod.Node).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        string more = nodes.Length > NamedNodesMax ? $" and {nodes.Length - NamedNodesMax} more nodes" : "";
        return new Problem(
            NodesUnavailable,
            $"no agent is ready on {string.Join(", ", nodes.Take(NamedNodesMax))}{more}, so changes are not in effect there: "
            + string.Join(". ", OnePerTrouble(away).Select(pod => CauseOf(pod, state))));
    }

    /// <returns>Why working agents do not get the template, or null.</returns>
    public static Problem? Stopped(ClusterState state)
    {
        if (state.AgentRollout is not { IsStopped: true, Blamed: [var first, ..], Progress: not { IsGivenUp: true } } rollout)
        {
            return GivenUp(state);
        }

        string escape = rollout.Progress is null ? "raise agents.maxUnavailable" : "repair it";
        return new Problem(
            nameof(RolloutStopped),
            $"{rollout.Outdated} agents are not updated, because the new agent on {first.Node} does not work: {CauseOf(first, state)}. "
            + $"Set the change back, or, if that node is at fault, {escape}");
    }

    /// <summary>The planned state of the rollout. A new failure gets its cause, because the pod that shows it is replaced.</summary>
    public static Rollout? ProgressOf(ClusterState state)
    {
        Rollout? progress = state.AgentRollout.Progress;
        if (progress is not { FailedNode: { } node } || state.StoredAgentRollout?.Progress.IsGivenUp == true)
        {
            return progress;
        }

        AgentPod? failed = state.AgentRollout.Blamed.FirstOrDefault(pod => pod.Node == node);
        return failed is null ? progress : progress with { Failure = $"{progress.Failure}: {CauseOf(failed, state, keepsLog: false)}" };
    }

    private static Problem? GivenUp(ClusterState state) => ProgressOf(state)?.Failure is { } failure
        ? new Problem(nameof(RolloutStopped), Rollout.Abandonment("agents", failure))
        : null;

    private static string? CanaryWait(ClusterState state) => state.AgentRollout switch
    {
        { Progress.Reach: Reach.One, Starting: 0 } =>
            $"one agent must work with the change for {PlanInputs.WantedOf(state.Cluster).CanaryPeriod.TotalSeconds:0} s first",
        var rollout => rollout.Obstacle,
    };

    /// <summary>If most of the agents that have a node fail, they probably share a cause, and the cluster is not Ready.</summary>
    private static AgentPod? FailureOf(AgentRollout rollout)
    {
        if (rollout.Blamed is [var blamed, ..])
        {
            return blamed;
        }

        AgentPod[] failing = [.. rollout.Away.Where(static pod => pod.Trouble is AgentTrouble.Fails or AgentTrouble.NeverReady)];
        if (failing.Length > rollout.Ready)
        {
            return failing[0];
        }

        return rollout is { Ready: 0, Starting: 0, Away: [var first, ..] } ? first : null;
    }

    private static IEnumerable<AgentPod> OnePerTrouble(IEnumerable<AgentPod> pods) => pods.DistinctBy(static pod => pod.Trouble);

    private static string CauseOf(AgentPod agent, ClusterState state, bool keepsLog = true) =>
        PodDiagnosis.OfAgent(state.AgentPods.First(pod => pod.Metadata.Name == agent.Name), state, keepsLog)
        ?? $"{agent.Name} is not ready; check the node {agent.Node} and kubectl logs {agent.Name} -c consul";
}
