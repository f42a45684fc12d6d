using k8s.Models;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Explains why a pod does not run, and what to do about it. Pure.</summary>
internal static class PodDiagnosis
{
    private const int LogLineCharactersMax = 300;

    /// <summary>A provisioner normally creates a volume within this time. The pod has no node until then.</summary>
    private static readonly TimeSpan ProvisioningPeriod = TimeSpan.FromMinutes(2);

    /// <summary>In text logs and in JSON logs.</summary>
    private static readonly string[] _routineLevels =
        ["[INFO]", "[DEBUG]", "[TRACE]", "\"@level\":\"info\"", "\"@level\":\"debug\"", "\"@level\":\"trace\""];

    /// <returns>Null: no server has a known problem.</returns>
    public static string? OfServers(ClusterState state)
    {
        // A server that does not join needs the user, so another one's node must not hide it.
        string? problem = state.ServerPods.Where(pod => Of(pod, state) is null).Select(pod => NotJoining(pod, state))
            .FirstOrDefault(found => found is not null) ?? OfPods(state);
        return problem is null && state is { ServerPods.Count: 0, Servers: { Spec.Replicas: not 0, Metadata: { } servers } }
            && IsOld(servers.CreationTimestamp, state)
            ? $"no pod was created; the Events of the StatefulSet {servers.Name} say why"
            : problem;
    }

    /// <returns>Null: the pod is ready, or is starting or stopping normally.</returns>
    public static string? Of(V1Pod pod, ClusterState state)
    {
        string name = pod.Metadata.Name;
        if (PodTrouble.IsNodeLost(pod, state.Now))
        {
            return $"the node {pod.Spec.NodeName} of {name} does not respond; if it is lost, delete that Node";
        }

        if (pod.Metadata.DeletionTimestamp is { } deadline)
        {
            return IsOld(deadline, state) ? $"{name} does not terminate; check its finalizers" : null;
        }

        if (string.IsNullOrEmpty(pod.Spec.NodeName))
        {
            V1PersistentVolumeClaim? claim = state.ClaimOf(name);
            return IsOld(pod.Metadata.CreationTimestamp, state) && !IsProvisioning(claim, state) ? Unscheduled(pod, claim) : null;
        }

        if (pod.Status is { Phase: "Failed", Reason: { } reason })
        {
            return $"the node {pod.Spec.NodeName} has rejected or evicted {name} ({reason})";
        }

        return ClusterReader.IsReady(pod) ? null : PodTrouble.ContainersOf(pod)
            .Select(container => OfContainer(pod, container))
            .FirstOrDefault(found => found is not null);
    }

    /// <summary>Explains a stopped rollout, also while the server that has crashed is ready again.</summary>
    public static Problem Of(RolloutStopped stopped, ClusterState state)
    {
        V1Pod pod = state.ServerPods.First(server => server.Name() == stopped.Name);
        return new Problem(nameof(RolloutStopped), $"{stopped.Reason}. The cause: {Crash(pod, PodTrouble.CrashedContainerOf(pod)!)}");
    }

    /// <summary>Explains why an agent is blamed, also while it is ready again.</summary>
    /// <param name="keepsLog">False: the pod is about to be replaced.</param>
    public static string? OfAgent(V1Pod pod, ClusterState state, bool keepsLog)
    {
        string? crash = PodTrouble.CrashedContainerOf(pod) is { } crashed ? Crash(pod, crashed, keepsLog) : null;
        return keepsLog ? Of(pod, state) ?? crash : crash ?? Of(pod, state);
    }

    /// <summary>A volume kept after a scale-down has the gossip keys of that time, which its server prefers to the Secret.</summary>
    private static string? NotJoining(V1Pod server, ClusterState state)
    {
        string name = server.Metadata.Name;
        bool isOutside = state.Observed.Consensus?.Peers.Any(peer => peer.Name == name && peer.IsHealthy) == false;
        bool runsLong = PodTrouble.ContainersOf(server).Any(it => state.Now - it.State?.Running?.StartedAt >= ServerPlan.LostAfter);
        bool waitsLong = PodTrouble.NotReadyFor(server, state.Now) >= ServerPlan.LostAfter;
        return isOutside && runsLong && waitsLong && state.ClaimOf(name) is { } claim
            ? $"{name} runs, but does not join; see kubectl logs {name}. If the gossip key or encryption has changed since its volume "
                + "was last used, replace the server with the annotation " + ReplacementPlan.RequestFor(claim.Name(), claim.Uid())
            : null;
    }

    /// <summary>The crashes of one server come and go, so they must not hide that another has no node.</summary>
    private static string? OfPods(ClusterState state)
    {
        string? FirstOf(IEnumerable<V1Pod> pods) => pods.Select(pod => Of(pod, state)).FirstOrDefault(static found => found is not null);

        string? first = FirstOf(state.ServerPods);
        string? unscheduled = FirstOf(state.ServerPods.Where(static pod => string.IsNullOrEmpty(pod.Spec.NodeName)));
        return unscheduled is null || unscheduled == first ? first : $"{first}. {unscheduled}";
    }

    private static string? OfContainer(V1Pod pod, V1ContainerStatus container) => container.State switch
    {
        { Waiting.Reason: "CrashLoopBackOff" } or { Terminated.ExitCode: not 0 } => Crash(pod, container),
        _ when PodTrouble.CannotPull(container) => $"{pod.Metadata.Name} cannot pull {container.Image}; check image and imagePullSecrets",
        { Waiting: { Reason: not ("ContainerCreating" or "PodInitializing") } waiting } =>
            $"{pod.Metadata.Name} cannot start ({waiting.Reason}): {waiting.Message}",
        _ => null,
    };

    private static string Crash(V1Pod pod, V1ContainerStatus container, bool keepsLog = true)
    {
        string name = pod.Metadata.Name;
        if (PodTrouble.EndedWithNode(pod, container))
        {
            return $"{name} starts again after a restart of the node {pod.Spec.NodeName}";
        }

        V1ContainerStateTerminated? end = PodTrouble.EndOf(container);
        if (end?.Reason == "OOMKilled")
        {
            return $"the container {container.Name} of {name} runs out of memory; raise {MemoryLimitField(pod, container.Name)}";
        }

        if (end?.ExitCode == 0)
        {
            return $"the container {container.Name} of {name} was stopped, usually because its liveness probe has failed";
        }

        string lastLine = (end?.Message ?? "").TrimEnd().Split('\n')[^1].Trim();
        string cause = MayBeCause(lastLine) ? $" ({lastLine[..Math.Min(lastLine.Length, LogLineCharactersMax)]})" : "";
        return $"{name} crashes{cause}" + (keepsLog ? $"; see kubectl logs {name} -c {container.Name} --previous" : "");
    }

    /// <summary>The log of a process that was killed ends with whatever it did last.</summary>
    private static bool MayBeCause(string line) =>
        line.Length > 0 && !Array.Exists(_routineLevels, level => line.Contains(level, StringComparison.Ordinal));

    private static string MemoryLimitField(V1Pod pod, string container)
    {
        string pods = pod.Metadata.Label(ClusterLayout.ComponentLabel) == "server" ? "servers" : "agents";
        return container switch
        {
            PodParts.AgentContainer => $"{pods}.resources.limits.memory",
            "registrator" => "registrator.resources.limits.memory",
            _ => $"its limit in {pods}.podTemplate",
        };
    }

    private static string Unscheduled(V1Pod pod, V1PersistentVolumeClaim? claim)
    {
        string? cause = pod.Status?.Conditions?.FirstOrDefault(condition => condition.Type == "PodScheduled")?.Message;
        string pending = $"{pod.Metadata.Name} is Pending" + (cause is null ? "" : $" ({cause})");
        return claim switch
        {
            null => $"{pending}; check resources, nodeSelector and tolerations",
            { Spec.VolumeName: null or "" } => $"{pending}; {claim.Metadata.Name} has no volume yet "
                + $"(StorageClass: {claim.Spec.StorageClassName ?? "none"}), check servers.storage.storageClassName",
            _ => $"{pending}; if the node with its volume is cordoned, uncordon it; "
                + "if it is lost, replace the server with the annotation "
                + ReplacementPlan.RequestFor(claim.Name(), claim.Uid()),
        };
    }

    /// <summary>Whether Kubernetes has recently passed the claim to a provisioner. A claim without a StorageClass never is.</summary>
    private static bool IsProvisioning(V1PersistentVolumeClaim? claim, ClusterState state)
    {
        if (claim is null || state.Now - claim.Metadata.CreationTimestamp >= ProvisioningPeriod)
        {
            return false;
        }

        // The scheduler selects a node only if the pod fits there, and assigns the pod a moment after the claim is bound.
        bool hasNode = claim.Metadata.Annotation("volume.kubernetes.io/selected-node") is not null;
        bool hasProvisioner = claim.Metadata.Annotation("volume.kubernetes.io/storage-provisioner") is not null;
        return hasNode || (hasProvisioner && string.IsNullOrEmpty(claim.Spec.VolumeName));
    }

    private static bool IsOld(DateTime? since, ClusterState state) => state.Now - since >= PodTrouble.GracePeriod;
}
