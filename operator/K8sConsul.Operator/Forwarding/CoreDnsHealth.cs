using k8s.Models;

namespace K8sConsul.Operator.Forwarding;

/// <summary>Decides from the pods of CoreDNS whether the operator's block may have broken it.</summary>
/// <remarks>A rollback stops all Consul names, so a drain, a rollout or the loss of one of several nodes must not cause one.</remarks>
public static class CoreDnsHealth
{
    public const string PodSelector = "k8s-app in (kube-dns,coredns)";

    /// <summary>For this long after a write, any crash counts against the block.</summary>
    private static readonly TimeSpan Probation = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan StartupTime = TimeSpan.FromMinutes(1);

    /// <summary>A running CoreDNS ignores an invalid Corefile. It exits with this code at its next start, perhaps weeks later.</summary>
    private const int ConfigurationErrorExitCode = 1;

    /// <returns>Null, or a pod that was not failing before the write and fails now.</returns>
    public static V1Pod? FindBroken(IReadOnlyList<V1Pod> pods, DateTime writtenAt, DateTime now)
    {
        bool isOutage = pods.All(pod => NotReadySince(pod) is not null);
        return pods.Where(pod => NotReadySince(pod) >= writtenAt).FirstOrDefault(pod =>
        {
            int? exitCode = ExitCode(pod);
            bool isStuck = isOutage && pod.Status.Phase == "Running" && now - NotReadySince(pod) >= StartupTime;
            return exitCode == ConfigurationErrorExitCode || (now - writtenAt < Probation && (exitCode > 0 || isStuck));
        });
    }

    /// <summary>Whether the removal of the block has not helped, which shows that it was not the cause.</summary>
    public static bool FailsWithoutBlock(IReadOnlyList<V1Pod> pods, string pod, DateTime removedAt, DateTime now) =>
        now - removedAt >= Probation && pods.Any(other => other.Metadata.Name == pod && NotReadySince(other) <= removedAt);

    private static DateTime? NotReadySince(V1Pod pod) => pod.Metadata.DeletionTimestamp is not null
        ? null
        : pod.Status?.Conditions?.FirstOrDefault(condition => condition is { Type: "Ready", Status: not "True" })?.LastTransitionTime;

    /// <summary>Of a container that is not running now; the last state of a running one may be months old.</summary>
    private static int? ExitCode(V1Pod pod) => pod.Status.ContainerStatuses?
        .Where(container => container.State?.Running is null)
        .Max(container => (container.State?.Terminated ?? container.LastState?.Terminated)?.ExitCode);
}
