using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Entities;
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

        // Only pods have what admission adds, and only templates have the ports here. With neither, the template is suspect.
        bool? templateRequestsMore = state.StoredAgentRollout is { } rollout
            ? NodeRequests.Exceed(rollout.Offered.Spec, rollout.Proven.Spec)
            : null;
        bool RequestsMore(V1Pod pod) => former is null
            ? templateRequestsMore != false
            : templateRequestsMore == true || NodeRequests.Exceed(pod.Spec, former.Spec);

        Wanted wanted = PlanInputs.WantedOf(state.Cluster);
        return new ObservedAgents
        {
            Pods = [.. state.AgentPods.Select(pod => PodOf(pod, IsOutdated(pod), RequestsMore, state.Now))],

            // A pod stays on a node that has got a taint, but the node no longer counts as desired.
            Nodes = (agents.Status?.DesiredNumberScheduled ?? 0) + (agents.Status?.NumberMisscheduled ?? 0),
            IsCurrent = isCurrent,
            HasLeader = state.Consul is not null,
            UnavailableNodes = [.. state.Cluster.Status?.UnavailableNodes ?? []],
            FailedMembers = state.Consul?.Consensus.FailedAgents ?? [],
            Rollout = state.StoredAgentRollout?.Progress,
            CanaryPeriod = wanted.CanaryPeriod,
            IsRetried = wanted.RetriesRollout,
            AwaitsImage = AwaitsImage(state),
            ServersSettledFor = ServersSettledFor(state, wanted),
        };
    }

    /// <summary>As Kubernetes computes it: a percentage of the nodes is rounded up.</summary>
    /// <returns>Zero if a user has chosen the strategy <c>OnDelete</c>. The operator's own pause does not count.</returns>
    public static int MaxUnavailableOf(V1DaemonSet agents)
    {
        if (agents.Spec.UpdateStrategy?.Type == "OnDelete" && StoredRollout.Of(agents.Metadata) is not { Progress.IsPaused: true })
        {
            return 0;
        }

        string text = agents.Spec.UpdateStrategy?.RollingUpdate?.MaxUnavailable?.Value ?? "1";
        int number = int.Parse(text.TrimEnd('%'), CultureInfo.InvariantCulture);
        return text.EndsWith('%') ? ((number * (agents.Status?.DesiredNumberScheduled ?? 0)) + 99) / 100 : number;
    }

    private static TimeSpan ServersSettledFor(ClusterState state, Wanted wanted)
    {
        ServerPod[] servers = [.. state.Observed.Pods.Where(static pod => !pod.IsLost)];
        if (state.Consul is null || servers.Length == 0)
        {
            return TimeSpan.Zero;
        }

        // While a rollout is stopped, no server may restart. Any ready one then shows how long there has been a leader.
        bool isStopped = state.StoredAgentRollout?.Progress.IsGivenUp == true
            || (state.Observed.Rollout is { } rollout && (rollout.IsGivenUp || Canary.Crashed(new(state.Observed)).Length > 0));
        return isStopped
            ? servers.Max(static pod => pod.ReadyFor)
            : servers.Min(pod => pod.IsOutdated && pod.Number >= wanted.UpdatePartition ? TimeSpan.Zero : pod.ReadyFor);
    }

    private static bool AwaitsImage(ClusterState state)
    {
        static string? ImageOf(V1PodTemplateSpec? template) => template is null ? null : PodParts.AgentOf(template.Spec).Image;

        // An only server restarts last. A partition or a podTemplate may keep every server from getting the agents' image.
        ConsulClusterSpec spec = state.Cluster.Spec;
        bool serverGoesFirst = state.Observed.Replicas > Math.Max(1, spec.Servers.UpdatePartition)
            && !SetsImage(spec.Servers.PodTemplate) && !SetsImage(spec.Agents.PodTemplate);
        V1PodTemplateSpec? proven = state.StoredServerRollout is { Progress.IsProven: false } change ? change.Proven : state.ServerTemplate;
        return serverGoesFirst && state.StoredAgentRollout is { Progress.Reach: Reach.None } agents
            && ImageOf(agents.Next) != ImageOf(agents.Proven) && ImageOf(agents.Next) != ImageOf(proven);
    }

    private static bool SetsImage(JsonObject? podTemplate) =>
        (podTemplate?["spec"] as JsonObject)?["containers"] is JsonArray containers
        && containers.OfType<JsonObject>().Any(static it => it["name"]?.ToString() == PodParts.AgentContainer && it.ContainsKey("image"));

    private static AgentPod PodOf(V1Pod pod, bool isOutdated, Func<V1Pod, bool> requestsMore, DateTime now)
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
            ReadyFor = PodTrouble.ReadyFor(pod, now),
            Age = now - pod.Metadata.CreationTimestamp ?? TimeSpan.Zero,
            HasCrashed = PodTrouble.CrashedContainerOf(pod) is not null,
            Restarts = pod.Status?.ContainerStatuses?.Sum(static container => container.RestartCount) ?? 0,
            Trouble = trouble,
            RequestsMore = trouble == AgentTrouble.NoRoom && requestsMore(pod),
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
}
