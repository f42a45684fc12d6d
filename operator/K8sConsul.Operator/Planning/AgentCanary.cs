namespace K8sConsul.Operator.Planning;

/// <summary>The first agent proves a template before the second gets it, and its failure restores the proven one. Pure.</summary>
/// <remarks>
/// Kubernetes chooses the canary. Until the proof, the DaemonSet replaces one pod at a time, and its <c>minReadySeconds</c> keeps it from
/// going on. It also replaces at once every old pod that has been ready for less than that, so the canary waits until there is none.
/// </remarks>
public static class AgentCanary
{
    /// <summary>The longest wait for young pods. With a longer period, <c>minReadySeconds</c> grows as they age.</summary>
    private const int SettlingSecondsMax = 60;

    /// <summary>Each change of the DaemonSet makes the operator list the pods.</summary>
    private const int GrowthSeconds = 30;

    /// <summary>The clocks of the nodes, of Kubernetes and of the operator may differ by this much.</summary>
    private const int SkewSeconds = 5;

    /// <summary>The failure of a pod's predecessor may be listed for this long.</summary>
    private const int JoiningSeconds = 15;

    /// <summary>In a large cluster, some node is always new.</summary>
    private const int NodesPerYoungPod = 100;

    /// <param name="agents">What <see cref="RolloutPlan"/> has found about the template that the DaemonSet has now.</param>
    /// <returns>Null: there is no change, or it has reached all agents.</returns>
    public static Rollout? Next(ObservedAgents observed, AgentRollout agents)
    {
        if (observed.Rollout is not { } rollout || observed.CanaryPeriod == TimeSpan.Zero)
        {
            return null;
        }

        if (rollout.Reach == Reach.None)
        {
            return Begin(observed, agents, rollout);
        }

        if (!observed.IsCurrent)
        {
            return rollout;
        }

        if (agents.Blamed.FirstOrDefault(pod => IsFaultOfTemplate(pod, observed)) is { } failed)
        {
            return new Rollout { Failure = $"the new agent on {failed.Node} has failed", FailedNode = failed.Node };
        }

        if (observed.LacksPods && !rollout.LackedPods)
        {
            return new Rollout { Failure = "Kubernetes has created no pod with it, and the Events of the DaemonSet say why" };
        }

        if (rollout.Reach == Reach.All || observed.Pods.Any(pod => Proves(pod, observed)))
        {
            return agents.IsRolledOut ? null : rollout with { Reach = Reach.All, MinReadySeconds = 0 };
        }

        // Kubernetes would take it for available, and go on.
        if (observed.Pods.FirstOrDefault(pod => !pod.IsOutdated && OnlySeemsReady(pod, observed)
            && !rollout.FailedMembers.Contains(pod.Node, StringComparer.Ordinal)) is { } silent)
        {
            return new Rollout { Failure = $"the new agent on {silent.Node} has failed in gossip", FailedNode = silent.Node };
        }

        int settled = SettledSeconds(observed.Pods.Where(static pod => pod.IsOutdated), exceptions: 0);
        return rollout with { MinReadySeconds = Math.Max(rollout.MinReadySeconds, MinReadySeconds(observed, settled)) };
    }

    /// <returns>What the first agent has to wait for, or null.</returns>
    public static string? Obstacle(ObservedAgents observed)
    {
        if (observed.AwaitsImage && observed.Pods.Any(static pod => pod.IsReady))
        {
            return "the agents get the new image when a server has proven it";
        }

        int needed = Math.Min((int)observed.CanaryPeriod.TotalSeconds, SettlingSecondsMax);
        return SettledSeconds(observed) < needed ? $"the change begins when the agents have been ready for {needed} s" : null;
    }

    /// <summary>Whether the pod has worked with the present template for the canary's period.</summary>
    public static bool Proves(AgentPod pod, ObservedAgents observed) =>
        pod is { IsReady: true, IsOutdated: false, HasCrashed: false } && pod.ReadyFor >= observed.CanaryPeriod
        && !HasFailedInGossip(pod, observed);

    private static Rollout Begin(ObservedAgents observed, AgentRollout agents, Rollout held)
    {
        if (held.IsGivenUp && !observed.IsRetried && !IsAtFault(held.FailedNode, observed, agents))
        {
            return held;
        }

        if (Obstacle(observed) is not null)
        {
            return new Rollout();
        }

        return new Rollout
        {
            Reach = Reach.One,
            MinReadySeconds = MinReadySeconds(observed, SettledSeconds(observed)),
            LackedPods = observed.Missing > 0,
            FailedMembers =
            [
                .. observed.Pods.Where(pod => HasFailedInGossip(pod, observed))
                    .OrderByDescending(static pod => pod.IsReady)
                    .Select(static pod => pod.Node)
                    .Take(AgentRollout.UnavailableNodesMax),
            ],
        };
    }

    /// <summary>Whether the node of a failed agent is lost or gone, or the proven template does not work there either.</summary>
    private static bool IsAtFault(string? node, ObservedAgents observed, AgentRollout agents)
    {
        if (node is null || !observed.IsCurrent)
        {
            return false;
        }

        if (observed.Pods.FirstOrDefault(pod => pod.Node == node) is not { } there)
        {
            return observed.Missing == 0;
        }

        bool isAway = agents.Away.Contains(there) && !MayLackServer(there, observed);
        return there.Trouble == AgentTrouble.NodeLost || (!there.IsOutdated && (isAway || OnlySeemsReady(there, observed)));
    }

    /// <summary>No new agent becomes ready without a leader, whatever its template and its node are.</summary>
    private static bool MayLackServer(AgentPod pod, ObservedAgents observed) =>
        pod.Trouble == AgentTrouble.NeverReady && observed.ServersSettledFor < ServerPlan.LostAfter;

    private static bool OnlySeemsReady(AgentPod pod, ObservedAgents observed) =>
        pod.IsReady && pod.ReadyFor.TotalSeconds >= JoiningSeconds && HasFailedInGossip(pod, observed);

    private static bool HasFailedInGossip(AgentPod pod, ObservedAgents observed) =>
        observed.FailedMembers.Contains(pod.Node, StringComparer.OrdinalIgnoreCase);

    /// <summary>Other failures stop the rollout too, but the proven template would not end them, or they may end by themselves.</summary>
    private static bool IsFaultOfTemplate(AgentPod pod, ObservedAgents observed)
    {
        if (observed.UnavailableNodes.Contains(pod.Node, StringComparer.Ordinal))
        {
            return false;
        }

        return pod.HasCrashed || pod.Trouble switch
        {
            AgentTrouble.NoRoom => pod.RequestsMore,
            AgentTrouble.NeverReady => !MayLackServer(pod, observed),

            // One pull of an image can fail, as at a registry's rate limit.
            AgentTrouble.Fails => pod.NotReadyFor >= ServerPlan.LostAfter,
            _ => false,
        };
    }

    /// <summary>One young pod is no obstacle, because it becomes the canary, unless Kubernetes is replacing another one.</summary>
    private static int SettledSeconds(ObservedAgents observed)
    {
        bool isReplacing = !observed.IsCurrent || observed.Missing > 0
            || observed.Pods.Any(static pod => pod.Trouble == AgentTrouble.None && (!pod.IsReady || pod.IsOutdated));
        return SettledSeconds(observed.Pods, exceptions: Math.Max(isReplacing ? 0 : 1, observed.Nodes / NodesPerYoungPod));
    }

    /// <summary>How long these pods have been ready. One that has crashed does not count, because the change may repair it.</summary>
    private static int SettledSeconds(IEnumerable<AgentPod> pods, int exceptions) => pods
        .Where(static pod => pod is { IsReady: true, HasCrashed: false })
        .Select(static pod => (int)Math.Min(pod.ReadyFor.TotalSeconds, int.MaxValue) - SkewSeconds)
        .Order()
        .Skip(exceptions)
        .FirstOrDefault(int.MaxValue);

    private static int MinReadySeconds(ObservedAgents observed, int settled) =>
        Math.Min((int)observed.CanaryPeriod.TotalSeconds, Math.Max(SettlingSecondsMax, settled / GrowthSeconds * GrowthSeconds));
}
