using k8s.Models;
using K8sConsul.Operator.Execution;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Explains why a pod does not run, and what to do about it. Pure.</summary>
internal static class PodDiagnosis
{
    /// <summary>Scheduling, provisioning and termination normally finish within this time.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(15);

    /// <returns>Null: no server has a known problem.</returns>
    public static string? OfServers(ClusterState state)
    {
        string? problem = state.ServerPods.Select(pod => Of(pod, state)).FirstOrDefault(found => found is not null);
        return problem is null && state is { ServerPods.Count: 0, Servers.Metadata: { } servers } && IsOld(servers.CreationTimestamp, state)
            ? $"no pod was created; the Events of the StatefulSet {servers.Name} say why"
            : problem;
    }

    /// <returns>Null: the pod is ready, or is starting or stopping normally.</returns>
    public static string? Of(V1Pod pod, ClusterState state)
    {
        string name = pod.Metadata.Name;
        if (pod.Metadata.DeletionTimestamp is { } deadline)
        {
            return IsOld(deadline, state) ? $"{name} does not terminate; if the node {pod.Spec.NodeName} is lost, delete that Node" : null;
        }

        if (string.IsNullOrEmpty(pod.Spec.NodeName))
        {
            return IsOld(pod.Metadata.CreationTimestamp, state) ? Unscheduled(pod, state.ClaimOf(name)) : null;
        }

        return ClusterReader.IsReady(pod) ? null : (pod.Status?.InitContainerStatuses ?? []).Concat(pod.Status?.ContainerStatuses ?? [])
            .Select(container => OfContainer(name, container))
            .FirstOrDefault(found => found is not null);
    }

    private static string? OfContainer(string pod, V1ContainerStatus container) => container.State switch
    {
        { Waiting.Reason: "CrashLoopBackOff" } or { Terminated.ExitCode: not 0 } =>
            (container.State.Terminated ?? container.LastState?.Terminated)?.Reason == "OOMKilled"
                ? $"the container {container.Name} of {pod} runs out of memory; raise its limit in resources"
                : $"{pod} crashes; see kubectl logs {pod} -c {container.Name} --previous",
        { Waiting.Reason: "ErrImagePull" or "ImagePullBackOff" or "ErrImageNeverPull" or "InvalidImageName" } =>
            $"{pod} cannot pull {container.Image}; check image and imagePullSecrets",
        { Waiting: { Reason: not ("ContainerCreating" or "PodInitializing") } waiting } =>
            $"{pod} cannot start ({waiting.Reason}): {waiting.Message}",
        _ => null,
    };

    private static string Unscheduled(V1Pod pod, V1PersistentVolumeClaim? claim)
    {
        string? cause = pod.Status?.Conditions?.FirstOrDefault(condition => condition.Type == "PodScheduled")?.Message;
        string pending = $"{pod.Metadata.Name} is Pending" + (cause is null ? "" : $" ({cause})");
        return claim switch
        {
            null => $"{pending}; check resources, nodeSelector and tolerations",
            { Spec.VolumeName: null or "" } => $"{pending}; {claim.Metadata.Name} has no volume yet "
                + $"(StorageClass: {claim.Spec.StorageClassName ?? "none"}), check servers.storage.storageClassName",
            _ => $"{pending}; if the node with its volume is lost, replace the server with the annotation "
                + ServerReplacementReconciler.RequestFor(claim),
        };
    }

    private static bool IsOld(DateTime? since, ClusterState state) => state.Now - since >= GracePeriod;
}
