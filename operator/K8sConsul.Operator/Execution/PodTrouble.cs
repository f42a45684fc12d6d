using k8s.Models;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>Reads from a pod's status why it is not ready. It reads no Node, which namespaced RBAC would not permit. Pure.</summary>
internal static class PodTrouble
{
    /// <summary>Kubernetes has it since 1.29.</summary>
    public const string SandboxCondition = "PodReadyToStartContainers";

    /// <summary>Scheduling, the kubelet's first report and termination normally finish within this time.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(15);

    public static AgentTrouble Of(V1Pod pod, DateTime now)
    {
        if (ClusterReader.IsReady(pod))
        {
            return AgentTrouble.None;
        }

        if (IsNodeLost(pod, now))
        {
            return AgentTrouble.NodeLost;
        }

        if (pod.Metadata.DeletionTimestamp is null)
        {
            bool isUnscheduled = string.IsNullOrEmpty(pod.Spec.NodeName) && now - pod.Metadata.CreationTimestamp >= GracePeriod;
            if (pod.Status?.Phase == "Failed" || (isUnscheduled && ConditionOf(pod, "PodScheduled")?.Reason == "Unschedulable"))
            {
                return AgentTrouble.NoRoom;
            }

            if (isUnscheduled || ContainersOf(pod).Any(container => Fails(pod, container, now)))
            {
                return AgentTrouble.Fails;
            }
        }

        return NotReadyFor(pod, now) >= ServerPlan.LostAfter ? AgentTrouble.NeverReady : AgentTrouble.None;
    }

    /// <summary>A terminating pod counts from its deadline, so the result can be negative.</summary>
    public static TimeSpan NotReadyFor(V1Pod pod, DateTime now) =>
        ClusterReader.IsReady(pod) ? TimeSpan.Zero : now - NotReadySince(pod, now);

    public static TimeSpan ReadyFor(V1Pod pod, DateTime now) =>
        ClusterReader.IsReady(pod) && ConditionOf(pod, "Ready")!.LastTransitionTime is { } since && since < now
            ? now - since
            : TimeSpan.Zero;

    /// <summary>The exit code does not matter: a process that its liveness probe stops exits with 0.</summary>
    /// <returns>A container whose last end was not caused by its node or by the pod's end, or null. Consul's own comes first.</returns>
    public static V1ContainerStatus? CrashedContainerOf(V1Pod pod)
    {
        if (pod.Metadata.DeletionTimestamp is not null || pod.Status?.Phase is "Failed" or "Succeeded")
        {
            return null;
        }

        // The kubelet's garbage collection can remove the record of the last end, but not the count of restarts.
        return pod.Status?.ContainerStatuses?
            .Where(container => (EndOf(container) is not null || container.RestartCount > 0) && !EndedWithNode(pod, container))
            .MinBy(static container => container.Name != PodParts.AgentContainer);
    }

    /// <summary>See <see cref="ServerPod.IsLost"/>.</summary>
    public static bool IsLost(V1Pod server, DateTime now) => NotReadyFor(server, now) >= ServerPlan.LostAfter && IsNodeLost(server, now);

    public static bool IsNodeLost(V1Pod pod, DateTime now)
    {
        if (string.IsNullOrEmpty(pod.Spec.NodeName))
        {
            return false;
        }

        // A kubelet changes both conditions together. The node controller changes only Ready, when the node stops reporting.
        bool isMarked = ConditionOf(pod, "Ready")?.Status == "False" && ConditionOf(pod, "ContainersReady")?.Status == "True"
            && pod.Spec.ReadinessGates is null or [];
        DateTime? scheduled = ConditionOf(pod, "PodScheduled")?.LastTransitionTime ?? pod.Metadata.CreationTimestamp;
        bool isIgnored = pod.Status is { Phase: "Pending", StartTime: null } && !ContainersOf(pod).Any() && now - scheduled >= GracePeriod;
        bool isNotStopped = now - pod.Metadata.DeletionTimestamp >= GracePeriod && pod.Metadata.Finalizers is null or [];
        return isMarked || isIgnored || isNotStopped;
    }

    /// <summary>After a loss of power, the runtime has not seen the end. After an orderly restart, the pod has a newer sandbox.</summary>
    public static bool EndedWithNode(V1Pod pod, V1ContainerStatus container) => EndOf(container) is { } end
        && (end.Reason is "Unknown" or "ContainerStatusUnknown" || ConditionOf(pod, SandboxCondition)?.LastTransitionTime > end.FinishedAt);

    public static bool CannotPull(V1ContainerStatus container) =>
        container.State?.Waiting?.Reason is "ErrImagePull" or "ImagePullBackOff" or "ErrImageNeverPull" or "InvalidImageName";

    public static V1ContainerStateTerminated? EndOf(V1ContainerStatus container) =>
        container.State?.Terminated ?? container.LastState?.Terminated;

    public static IEnumerable<V1ContainerStatus> ContainersOf(V1Pod pod) =>
        (pod.Status?.InitContainerStatuses ?? []).Concat(pod.Status?.ContainerStatuses ?? []);

    /// <summary>A container that crashes runs again for a moment after each pause, so its last end counts too.</summary>
    private static bool Fails(V1Pod pod, V1ContainerStatus container, DateTime now)
    {
        // Only an init container is meant to end.
        bool hasCrashed = EndOf(container) is { } end && !EndedWithNode(pod, container)
            && (end.ExitCode != 0 || pod.Status.ContainerStatuses?.Contains(container) == true);
        return container.State switch
        {
            { Waiting.Reason: "CrashLoopBackOff" } => !EndedWithNode(pod, container),
            { Waiting.Reason: not ("ContainerCreating" or "PodInitializing") } => true,
            { Terminated: not null } => hasCrashed,
            { Running: not null } => hasCrashed && EndOf(container)!.FinishedAt > NotReadySince(pod, now),
            _ => false,
        };
    }

    private static DateTime NotReadySince(V1Pod pod, DateTime now) =>
        pod.Metadata.DeletionTimestamp ?? ConditionOf(pod, "Ready")?.LastTransitionTime ?? pod.Metadata.CreationTimestamp ?? now;

    private static V1PodCondition? ConditionOf(V1Pod pod, string type) =>
        pod.Status?.Conditions?.FirstOrDefault(condition => condition.Type == type);
}
