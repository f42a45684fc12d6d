using k8s.Models;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>Reads from a pod's status why it is not ready. It reads no Node, which namespaced RBAC would not permit. Pure.</summary>
internal static class PodTrouble
{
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

            if (isUnscheduled || ContainersOf(pod).Any(container => Fails(container, NotReadySince(pod, now))))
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

    /// <returns>Consul's container if it has last ended with an error of its own, or null.</returns>
    public static V1ContainerStatus? CrashedAgentOf(V1Pod pod) => ContainersOf(pod).FirstOrDefault(container =>
        container.Name == PodParts.AgentContainer && EndOf(container) is { ExitCode: not 0 } && !EndedWithNode(container));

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

    /// <summary>Whether the container ended without its runtime seeing how, as it does when the node loses power.</summary>
    public static bool EndedWithNode(V1ContainerStatus container) => EndOf(container)?.Reason is "Unknown" or "ContainerStatusUnknown";

    public static bool CannotPull(V1ContainerStatus container) =>
        container.State?.Waiting?.Reason is "ErrImagePull" or "ImagePullBackOff" or "ErrImageNeverPull" or "InvalidImageName";

    public static V1ContainerStateTerminated? EndOf(V1ContainerStatus container) =>
        container.State?.Terminated ?? container.LastState?.Terminated;

    public static IEnumerable<V1ContainerStatus> ContainersOf(V1Pod pod) =>
        (pod.Status?.InitContainerStatuses ?? []).Concat(pod.Status?.ContainerStatuses ?? []);

    /// <summary>A container that crashes runs again for a moment after each pause, so its last end counts too.</summary>
    private static bool Fails(V1ContainerStatus container, DateTime notReadySince) => container.State switch
    {
        { Waiting.Reason: "CrashLoopBackOff" } or { Terminated.ExitCode: not 0 } => !EndedWithNode(container),
        { Waiting.Reason: not ("ContainerCreating" or "PodInitializing") } => true,
        { Running: not null } => !EndedWithNode(container) && EndOf(container) is { ExitCode: not 0 } end && end.FinishedAt > notReadySince,
        _ => false,
    };

    private static DateTime NotReadySince(V1Pod pod, DateTime now) =>
        pod.Metadata.DeletionTimestamp ?? ConditionOf(pod, "Ready")?.LastTransitionTime ?? pod.Metadata.CreationTimestamp ?? now;

    private static V1PodCondition? ConditionOf(V1Pod pod, string type) =>
        pod.Status?.Conditions?.FirstOrDefault(condition => condition.Type == type);
}
