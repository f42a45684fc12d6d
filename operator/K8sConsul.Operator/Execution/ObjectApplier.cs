using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Execution;

/// <summary>Applies and deletes the objects of clusters. An unchanged object is written again only to repair drift.</summary>
/// <param name="isAtRest">A cluster that is not may be waiting for a repair, so its objects are checked every 30 seconds.</param>
internal sealed class ObjectApplier(KubeApi api, Func<ClusterLayout, bool> isAtRest, TimeProvider time)
{
    private readonly WrittenObjects _written = new(TimeSpan.FromSeconds(30), time);

    public Task SetAsync(ClusterLayout layout, DesiredObject subject, bool isWanted, CancellationToken cancellation) =>
        _written.SetAsync(api, KeyOf(layout, subject), subject, isWanted, isUrgent: !isAtRest(layout), cancellation);

    /// <summary>Applies a workload and its ConfigMap. If the workload is invalid, its pods keep their configuration too.</summary>
    public async Task ApplyWorkloadAsync(
        ClusterLayout layout, DesiredObject configuration, DesiredObject workload, bool exists, CancellationToken cancellation)
    {
        if (!exists)
        {
            _written.Remove(KeyOf(layout, workload));
        }

        if (!_written.Has(KeyOf(layout, workload), workload.Hash()))
        {
            await workload.ApplyAsync(api, cancellation, dryRun: true);
        }

        await SetAsync(layout, configuration, isWanted: true, cancellation);
        await SetAsync(layout, workload, isWanted: true, cancellation);
    }

    /// <summary>Deletes the ConfigMaps that nothing mounts any more, and lists the others in the workload that is applied next.</summary>
    /// <param name="next">The name of the ConfigMap that the wanted workload mounts.</param>
    public async Task PruneAsync(
        ClusterLayout layout, ConfigMaps maps, string next, V1ObjectMeta wanted, V1ObjectMeta? live, CancellationToken cancellationToken)
    {
        await DeleteConfigMapsAsync(layout, maps.Unused(live, next), wanted.Labels[ClusterLayout.ComponentLabel], cancellationToken);
        wanted.Annotations[ConfigMaps.Annotation] = string.Join(' ', maps.InUse(next));
    }

    public async Task DeleteConfigMapsAsync(
        ClusterLayout layout, IEnumerable<string> names, string component, CancellationToken cancellationToken)
    {
        foreach (string name in names)
        {
            var unused = new DesiredObject<V1ConfigMap>(KubeResources.ConfigMaps, new() { Metadata = layout.Metadata(name, component) });
            _written.Remove(KeyOf(layout, unused));
            await unused.DeleteAsync(api, cancellationToken);
        }
    }

    /// <summary>
    /// Removes TCP probes that another field manager has set, such as the chart that created the workload before there was an operator.
    /// An apply would keep them beside the new handlers, and a probe with two handlers is invalid.
    /// </summary>
    public async Task RemoveForeignProbesAsync<T>(
        DesiredObject<T> workload, T? live, Func<T, V1PodTemplateSpec> templateOf, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (live?.Metadata.ManagedFields?.Any(it => it.Manager != api.FieldManager && string.IsNullOrEmpty(it.Subresource)) != true)
        {
            return;
        }

        V1Container wanted = PodParts.AgentOf(templateOf(workload.Typed).Spec);
        V1Container present = PodParts.AgentOf(templateOf(live).Spec);
        bool isStartupReplaced = present.StartupProbe?.TcpSocket is not null && wanted.StartupProbe is { TcpSocket: null };
        bool isLivenessReplaced = present.LivenessProbe?.TcpSocket is not null && wanted.LivenessProbe is { TcpSocket: null };
        if (isStartupReplaced || isLivenessReplaced)
        {
            present.StartupProbe = isStartupReplaced ? null : present.StartupProbe;
            present.LivenessProbe = isLivenessReplaced ? null : present.LivenessProbe;

            // The operator may patch workloads, but not update them. A merge patch replaces whole lists, hence the precondition.
            var patch = new JsonObject
            {
                ["metadata"] = new JsonObject { ["resourceVersion"] = live.Metadata.ResourceVersion },
                ["spec"] = new JsonObject { ["template"] = JsonNode.Parse(KubeJson.Serialize(templateOf(live))) },
            };
            await api.MergeAsync(workload.Resource, live.Metadata.NamespaceProperty, live.Metadata.Name, patch, cancellationToken);
        }
    }

    private static string KeyOf(ClusterLayout layout, DesiredObject subject) =>
        $"{layout.Cluster.Metadata.Uid}/{subject.Content.Metadata.NamespaceProperty}/{subject.Name}";
}
