using System.Collections.Concurrent;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Loops;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Execution;

/// <summary>Follows the agents' pods of each cluster, so that a reconcile need not list them.</summary>
/// <remarks>
/// They are listed once after each change of what they are made from. Every later pod has the present settings, so a watch that is behind
/// can delay a step, but cannot hide a pod that the step has to wait for. Only the reconcile of a cluster may use that cluster's entry.
/// </remarks>
internal sealed class AgentWatches(KubeApi api, LoopOwner loops, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<ObjectKey, WatchedList<V1Pod>> _lists = [];

    /// <summary>Gets the cluster of each pod that changes.</summary>
    public Action<ObjectKey>? Changed { get; set; }

    /// <summary>The pods of each cluster that has a watch. Any task may read them, and they may be out of date.</summary>
    public IEnumerable<IEnumerable<V1Pod>> Latest => _lists.Values.Select(static list => list.Latest).OfType<IEnumerable<V1Pod>>();

    /// <param name="certificate">The servers' Secret, which is written after that of the agents. Null: there is none.</param>
    public Task<IReadOnlyList<V1Pod>> ReadAsync(
        ClusterLayout layout, V1DaemonSet agents, V1Secret? certificate, CancellationToken cancellationToken)
    {
        // Until its controller has observed a generation, a DaemonSet still gets pods of the one before.
        string template = $"{agents.Metadata.Uid} {agents.Metadata.Generation} {agents.Status?.ObservedGeneration}";
        string revision = $"{template} {certificate?.Metadata.ResourceVersion}";
        WatchedList<V1Pod> list = _lists.GetOrAdd(ObjectKey.Of(layout.Cluster), ListOf);
        return list.ReadAsync(AgentPodProjection.SelectionOf(layout), revision, cancellationToken);
    }

    /// <summary>Ends the cluster's watch. The next read lists its pods.</summary>
    public Task ForgetAsync(ObjectKey cluster) =>
        _lists.TryRemove(cluster, out WatchedList<V1Pod>? list) ? list.ResetAsync() : Task.CompletedTask;

    public ValueTask DisposeAsync() => new(Task.WhenAll(_lists.Keys.Select(ForgetAsync)));

    private WatchedList<V1Pod> ListOf(ObjectKey cluster) =>
        new(api, KubeResources.Pods, cluster.Namespace, AgentPodProjection.Of, () => Changed?.Invoke(cluster), loops, time, logger);
}
