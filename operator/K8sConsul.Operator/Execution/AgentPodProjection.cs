using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Execution;

/// <summary>What the operator keeps of an agent's pod, of which each node has one. Reconcilers see no other fields.</summary>
internal static class AgentPodProjection
{
    private const int MessageCharactersMax = 512;

    private static readonly Interner<V1PodTemplateSpec> _templates = new();
    private static readonly Interner<string> _words = new();

    /// <summary>For a reader without <see cref="AgentWatches"/>.</summary>
    public static async Task<IReadOnlyList<V1Pod>> ListAsync(KubeApi api, ClusterLayout layout, CancellationToken cancellationToken) =>
        KubeApi.RequireReadable(
            await api.ListWithUnreadableAsync(KubeResources.Pods, layout.Namespace, SelectionOf(layout), cancellationToken, Of)).Items;

    public static Selection SelectionOf(ClusterLayout layout) => new(layout.Selector("client"));

    public static V1Pod Of(V1Pod pod)
    {
        V1PodTemplateSpec template = TemplateOf(pod);
        V1ObjectMeta metadata = Projections.Identity(pod.Metadata);
        metadata.Labels = template.Metadata.Labels;
        metadata.Annotations = template.Metadata.Annotations;
        metadata.Finalizers = pod.Metadata.Finalizers;
        return new V1Pod
        {
            Metadata = metadata,
            Spec = new V1PodSpec
            {
                NodeName = pod.Spec.NodeName,
                Affinity = string.IsNullOrEmpty(pod.Spec.NodeName) ? pod.Spec.Affinity : null,
                Containers = template.Spec.Containers,
                PriorityClassName = template.Spec.PriorityClassName,
                ReadinessGates = template.Spec.ReadinessGates,
                Volumes = template.Spec.Volumes,
            },
            Status = pod.Status is { } status ? StatusOf(status, isWell: ClusterReader.IsReady(pod) && !HasRestarted(status)) : null,
        };
    }

    /// <summary>The parts that are the same in all pods of a revision.</summary>
    private static V1PodTemplateSpec TemplateOf(V1Pod pod)
    {
        var template = new V1PodTemplateSpec
        {
            Metadata = new V1ObjectMeta
            {
                Labels = pod.Metadata.Labels,
                Annotations = pod.Metadata.Annotations
                    ?.Where(static annotation => annotation.Key.StartsWith(OperatorIdentity.AnnotationPrefix, StringComparison.Ordinal))
                    .ToDictionary(StringComparer.Ordinal),
            },
            Spec = new V1PodSpec
            {
                Containers = [.. pod.Spec.Containers.Select(ContainerOf)],
                PriorityClassName = pod.Spec.PriorityClassName,
                ReadinessGates = pod.Spec.ReadinessGates,
                Volumes = pod.Spec.Volumes?.Where(static volume => volume.ConfigMap is not null).ToArray(),
            },
        };
        return _templates.Share(KubeJson.Serialize(template), template);
    }

    private static V1Container ContainerOf(V1Container container) => new()
    {
        Name = container.Name,
        Resources = container.Resources,
        Env = container.Env?.Where(static variable => variable.Name is PodParts.LocalConfigVariable or PodGossip.KeyVariable).ToArray(),
    };

    private static bool HasRestarted(V1PodStatus status) =>
        status.ContainerStatuses?.Any(static container => container.LastState?.Terminated is not null) == true;

    /// <summary>The containers' statuses only explain why a pod is not ready, or has restarted.</summary>
    private static V1PodStatus StatusOf(V1PodStatus status, bool isWell) => new()
    {
        Phase = Shared(status.Phase),
        Reason = status.Reason,
        PodIP = status.PodIP,
        StartTime = status.StartTime,
        Conditions = status.Conditions
            ?.Where(condition => condition.Type is "Ready" or "ContainersReady" or "PodScheduled"
                || (condition.Type == PodTrouble.SandboxCondition && !isWell))
            .Select(ConditionOf).ToArray(),
        InitContainerStatuses = isWell ? null : status.InitContainerStatuses?.Select(ContainerStatusOf).ToArray(),
        ContainerStatuses = isWell ? null : status.ContainerStatuses?.Select(ContainerStatusOf).ToArray(),
    };

    private static V1PodCondition ConditionOf(V1PodCondition condition) => new()
    {
        Type = Shared(condition.Type),
        Status = Shared(condition.Status),
        Reason = Shared(condition.Reason),
        Message = condition.Type == "PodScheduled" ? Shared(Shortened(condition.Message)) : null,
        LastTransitionTime = condition.LastTransitionTime,
    };

    private static V1ContainerStatus ContainerStatusOf(V1ContainerStatus container) => new()
    {
        Name = Shared(container.Name),
        Image = Shared(container.Image),
        RestartCount = container.RestartCount,
        State = StateOf(container.State),
        LastState = StateOf(container.LastState),
    };

    private static V1ContainerState? StateOf(V1ContainerState? state) => state is null ? null : new V1ContainerState
    {
        Running = state.Running,
        Waiting = state.Waiting is { } waiting ? new() { Reason = Shared(waiting.Reason), Message = Shortened(waiting.Message) } : null,
        Terminated = state.Terminated is { } end ? EndOf(end) : null,
    };

    /// <summary>The message is the end of the log, of which a diagnosis quotes the last line.</summary>
    private static V1ContainerStateTerminated EndOf(V1ContainerStateTerminated end) => new()
    {
        ExitCode = end.ExitCode,
        Reason = Shared(end.Reason),
        FinishedAt = end.FinishedAt,
        Message = Shortened(end.Message?.TrimEnd().Split('\n')[^1]),
    };

    private static string? Shortened(string? text) => text is { Length: > MessageCharactersMax } ? text[..MessageCharactersMax] : text;

    private static string? Shared(string? word) => word is null ? null : _words.Share(word, word);
}
