namespace K8sConsul.Operator.Planning;

/// <summary>Tells a node's trouble from a bad template, and continues a rollout of agents that such nodes have frozen. Pure.</summary>
/// <remarks>
/// Kubernetes rolls the DaemonSet, and counts every unready pod against <c>maxUnavailable</c>. The operator deletes pods only while pods
/// that are away use all of it up, so the two do not act at once.
/// </remarks>
public static class RolloutPlan
{
    /// <summary>A template may work on some nodes only. It is trusted with one failure for every so many agents that it runs.</summary>
    private const int ReadyPerFailure = 10;

    /// <param name="maxUnavailable">That of the DaemonSet. Zero: it does not replace pods by stopping them.</param>
    public static AgentRollout Next(int maxUnavailable, ObservedAgents observed)
    {
        HashSet<string> unavailable = new(observed.UnavailableNodes, StringComparer.Ordinal);
        bool isChanging = observed.Rollout is { Reach: not Reach.None };

        // During a change, every pod that has it is new, so any crash counts.
        bool Fails(AgentPod pod) => pod.Trouble != AgentTrouble.None || (isChanging && pod is { HasCrashed: true, IsOutdated: false });
        bool FailedBefore(AgentPod pod) => pod.Trouble == AgentTrouble.NodeLost || (Fails(pod) && unavailable.Contains(pod.Node));

        AgentPod[] pods = [.. observed.Pods.OrderBy(static pod => pod.Node, StringComparer.Ordinal)];
        AgentPod[] working = Array.FindAll(pods, pod => observed.IsCurrent && pod is { IsReady: true, IsOutdated: false } && !Fails(pod));
        int outdated = pods.Count(pod => pod.IsOutdated && !FailedBefore(pod));
        bool isRolledOut = working.Length > 0 && outdated == 0;

        // A node that returns gets the canary's template too. Until one of the two has proven it, neither excuses the other's failure.
        bool hasCanary = observed.Rollout is { Reach: Reach.One };
        int proven = working.Count(pod => !hasCanary || AgentCanary.Proves(pod, observed));
        bool blamesNodes = isRolledOut && proven > 0;

        // Kubernetes replaces an outdated pod that is not ready, and such a pod says nothing about the template.
        AgentPod[] suspects = [.. pods.Where(pod => !pod.IsOutdated && Fails(pod) && !FailedBefore(pod))];
        bool isTolerated = blamesNodes || (observed.IsCurrent && suspects.Length <= Tolerance(suspects, proven));
        AgentPod[] blamed = [.. isTolerated ? [] : suspects];
        if (outdated == 0 && observed.IsCurrent)
        {
            blamed = [.. blamed.Union(FailingOnSeveralNodes(pods))];
        }

        AgentPod[] excused = [.. pods.Where(FailedBefore).Concat(isTolerated ? suspects : []).Except(blamed)];
        AgentPod[] away = Array.FindAll(excused, static pod => !pod.IsReady);
        int ready = pods.Count(static pod => pod.IsReady);
        int starting = observed.Missing + pods.Length - ready - away.Length - blamed.Count(static pod => !pod.IsReady);

        // A canary that has crashed on an excused node is unavailable for Kubernetes, although it is ready.
        bool isFrozen = maxUnavailable > 0 && (hasCanary ? excused : away).Length >= maxUnavailable;
        bool mayReplace = isFrozen && observed.HasLeader && blamed.Length == 0 && !(hasCanary && working.Length > 0);
        int places = mayReplace ? maxUnavailable - starting : 0;
        var found = new AgentRollout
        {
            Replace = [.. pods.Where(static pod => pod is { IsReady: true, IsOutdated: true }).Take(places)],
            Away = away,
            Blamed = blamed,
            Absent = away.Concat(pods.Where(static pod => pod.NotReadyFor >= ServerPlan.LostAfter))
                .Select(static pod => pod.Name).ToHashSet(StringComparer.Ordinal),
            Ready = ready,
            Outdated = outdated,
            Starting = starting,
            IsRolledOut = isRolledOut,
            LacksPods = observed.LacksPods,
            UnavailableNodes = UnavailableNodes(observed, pods, unavailable, blamesNodes),
        };
        return WithCanary(found, maxUnavailable, observed);
    }

    private static AgentRollout WithCanary(AgentRollout found, int maxUnavailable, ObservedAgents observed)
    {
        Rollout? progress = AgentCanary.Next(observed, found);

        // An agent that runs without becoming ready may need the new server, and a missing or refused one its share of a quota.
        bool mayNeedServer = found.Blamed.Any(static pod => pod.Trouble == AgentTrouble.NeverReady)
            || observed.MissingFor >= ServerPlan.LostAfter || observed.AwaitsImage || progress is { IsPaused: true, Reach: Reach.All };
        bool isHeld = observed.Rollout is { Reach: Reach.None } || progress is { Reach: Reach.None };
        bool isRolling = !observed.IsCurrent || found.Starting > 0 || found.Outdated > 0 || isHeld;
        bool works = found.Ready - found.Blamed.Count(static pod => pod.IsReady) > found.Blamed.Count;
        return found with
        {
            Progress = progress,
            Obstacle = progress is { Reach: Reach.None, IsGivenUp: false } ? AgentCanary.Obstacle(observed) : null,
            IsEstablished = works && !isHeld && progress is not ({ Reach: Reach.One } or { IsPaused: true }),
            HoldsOnlyServer = isRolling && maxUnavailable > 0 && !mayNeedServer,
        };
    }

    /// <summary>One node may be at fault. Several that fail in the same way share the template, whatever was known about them.</summary>
    private static AgentPod[] FailingOnSeveralNodes(AgentPod[] pods)
    {
        AgentPod[] failing = Array.FindAll(pods, static pod =>
            pod is { IsOutdated: false } and ({ Trouble: AgentTrouble.Fails } or { Trouble: AgentTrouble.None, IsCrashLooping: true }));
        return failing.Length > Math.Max(1, pods.Length / ReadyPerFailure) ? failing : [];
    }

    /// <summary>Another pod can take the place of a deleted agent. That is no fault of a template which requests no more.</summary>
    private static int Tolerance(AgentPod[] suspects, int proven)
    {
        bool isDisplaced = suspects.Any(static pod => pod is { Trouble: AgentTrouble.NoRoom, RequestsMore: false });
        return ((proven + ReadyPerFailure - 1) / ReadyPerFailure) + (isDisplaced ? 1 : 0);
    }

    /// <summary>Kubernetes replaces a failing pod as soon as the template changes, so only this list shows that it failed before.</summary>
    private static string[] UnavailableNodes(ObservedAgents observed, AgentPod[] pods, HashSet<string> before, bool blamesNodes)
    {
        // A pod that is only starting, as the last ones of a rollout are, would excuse the first failures of the next template.
        bool IsAdded(AgentPod pod) =>
            pod.Trouble == AgentTrouble.NodeLost || (pod.Trouble != AgentTrouble.None && blamesNodes && observed.HasLeader);

        // A node that kills its agents after a while has a ready one most of the time, and would fail every canary.
        bool HasRecovered(AgentPod pod) => pod.IsReady
            && !(pod.HasCrashed && pod.ReadyFor < ServerPlan.LostAfter)
            && !(observed.Rollout is { Reach: Reach.One } && !pod.IsOutdated);

        // A lost node is recognized without the list, so it is the first to be left out.
        IEnumerable<string> unready = pods
            .Where(pod => (!pod.IsReady && IsAdded(pod)) || (before.Contains(pod.Node) && !HasRecovered(pod)))
            .OrderBy(static pod => pod.Trouble == AgentTrouble.NodeLost)
            .Select(static pod => pod.Node);

        // A node without a pod is either deleted, or between two pods.
        IEnumerable<string> between = observed.Missing > 0 || !observed.IsCurrent
            ? observed.UnavailableNodes.Except(pods.Select(static pod => pod.Node), StringComparer.Ordinal)
            : [];
        return [.. unready.Union(between, StringComparer.Ordinal).Take(AgentRollout.UnavailableNodesMax).Order(StringComparer.Ordinal)];
    }
}
