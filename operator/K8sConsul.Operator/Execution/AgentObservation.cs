using System.Globalization;
using k8s.Models;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>Turns the agents' DaemonSet and pods into the input of <see cref="RolloutPlan"/>. Pure.</summary>
internal static class AgentObservation
{
    private const string RevisionLabel = "controller-revision-hash";
    private const string GenerationLabel = "pod-template-generation";
    private const string GenerationAnnotation = "deprecated.daemonset.template.generation";

    public static ObservedAgents Of(V1DaemonSet agents, ClusterState state)
    {
        bool isCurrent = agents.Status is { } status && status.ObservedGeneration == agents.Metadata.Generation;
        string? revision = isCurrent ? RevisionOf(agents, state.AgentPods) : null;
        bool IsOutdated(V1Pod pod) => isCurrent && pod.Metadata.Label(RevisionLabel) != revision;

        V1Pod? former = state.AgentPods.FirstOrDefault(pod => IsOutdated(pod) && ClusterReader.IsReady(pod));
        return new ObservedAgents
        {
            Pods = [.. state.AgentPods.Select(pod => PodOf(pod, IsOutdated(pod), former, state.Now))],

            // A pod stays on a node that has got a taint, but the node no longer counts as desired.
            Nodes = (agents.Status?.DesiredNumberScheduled ?? 0) + (agents.Status?.NumberMisscheduled ?? 0),
            IsCurrent = isCurrent,
            HasLeader = state.Consul is not null,
            UnavailableNodes = [.. state.Cluster.Status?.UnavailableNodes ?? []],
        };
    }

    /// <summary>As Kubernetes computes it: a percentage of the nodes is rounded up.</summary>
    public static int MaxUnavailableOf(V1DaemonSet agents)
    {
        if (agents.Spec.UpdateStrategy?.Type == "OnDelete")
        {
            return 0;
        }

        string text = agents.Spec.UpdateStrategy?.RollingUpdate?.MaxUnavailable?.Value ?? "1";
        int number = int.Parse(text.TrimEnd('%'), CultureInfo.InvariantCulture);
        return text.EndsWith('%') ? ((number * (agents.Status?.DesiredNumberScheduled ?? 0)) + 99) / 100 : number;
    }

    private static AgentPod PodOf(V1Pod pod, bool isOutdated, V1Pod? former, DateTime now)
    {
        AgentTrouble trouble = PodTrouble.Of(pod, now);
        return new AgentPod
        {
            Name = pod.Metadata.Name,
            Uid = pod.Metadata.Uid,
            Node = NodeOf(pod),
            IsReady = ClusterReader.IsReady(pod),
            IsOutdated = isOutdated,
            NotReadyFor = PodTrouble.NotReadyFor(pod, now),
            Trouble = trouble,
            RequestsMore = trouble == AgentTrouble.NoRoom && (former is null || RequestsMore(pod, former)),
        };
    }

    /// <summary>Finds the hash of the present template without the right to list ControllerRevisions.</summary>
    /// <returns>Null: no pod has it.</returns>
    private static string? RevisionOf(V1DaemonSet agents, IReadOnlyList<V1Pod> pods)
    {
        if (agents.Metadata.Annotation(GenerationAnnotation) is { } generation
            && pods.FirstOrDefault(pod => pod.Metadata.Label(GenerationLabel) == generation) is { } made)
        {
            return made.Metadata.Label(RevisionLabel);
        }

        // After a change was set back, pods of an earlier generation are up to date. Only their number is reported. If that fits
        // two revisions, a working pod is rather taken for outdated: its successor has the present generation, which ends the doubt.
        int updated = agents.Status.UpdatedNumberScheduled ?? 0;
        return updated == 0 ? null : pods.GroupBy(static pod => pod.Metadata.Label(RevisionLabel), StringComparer.Ordinal)
            .OrderBy(group => Math.Abs(group.Count() - updated))
            .ThenBy(static group => group.Count(ClusterReader.IsReady))
            .FirstOrDefault()?.Key;
    }

    /// <summary>Until the pod is scheduled, only the affinity that the DaemonSet's controller gave it names its node.</summary>
    private static string NodeOf(V1Pod pod)
    {
        if (!string.IsNullOrEmpty(pod.Spec.NodeName))
        {
            return pod.Spec.NodeName;
        }

        V1NodeSelector? required = pod.Spec.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution;
        return required?.NodeSelectorTerms?.SelectMany(static term => term.MatchFields ?? [])
            .FirstOrDefault(static field => field.Key == "metadata.name")?.Values?.FirstOrDefault() ?? pod.Metadata.Name;
    }

    private static bool RequestsMore(V1Pod pod, V1Pod former)
    {
        Dictionary<string, decimal> before = RequestsOf(former);
        return RequestsOf(pod).Any(request => request.Value > before.GetValueOrDefault(request.Key));
    }

    private static Dictionary<string, decimal> RequestsOf(V1Pod pod) => pod.Spec.Containers
        .SelectMany(static container => container.Resources?.Requests ?? Enumerable.Empty<KeyValuePair<string, ResourceQuantity>>())
        .GroupBy(static request => request.Key, static request => request.Value.ToDecimal(), StringComparer.Ordinal)
        .ToDictionary(static amounts => amounts.Key, static amounts => amounts.Sum(), StringComparer.Ordinal);
}
