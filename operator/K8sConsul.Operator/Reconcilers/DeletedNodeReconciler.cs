using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Timing;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Removes the agents of deleted nodes from gossip and the catalog, where they would stay as failed for 72 hours.</summary>
/// <remarks>It looks at pods, which Kubernetes deletes with their node, and so needs no cluster-wide permission.</remarks>
internal sealed class DeletedNodeReconciler(IConsulGateway consul, TimeProvider time) : ISubReconciler
{
    /// <summary>Longer than the DaemonSet needs to replace a pod.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(15);

    /// <summary>By cluster and node: since when a failed agent has had no pod.</summary>
    private readonly RecentMap<string, Dictionary<string, long>> _missingSince = new(TimeSpan.FromHours(1), time, StringComparer.Ordinal);

    public string Name => "DeletedNodes";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        string uid = context.Cluster.Metadata.Uid;
        ConsensusView? view = context.State.Consul;
        IEnumerable<string> withPod = context.State.AgentPods.Select(pod => pod.Spec.NodeName);
        string[] missing = [.. view?.Consensus.FailedAgents.Except(withPod, StringComparer.Ordinal) ?? []];
        _missingSince.TryRemove(uid, out Dictionary<string, long>? before);
        if (view is null || missing.Length == 0)
        {
            return;
        }

        long now = time.GetTimestamp();
        var since = missing.ToDictionary(node => node, node => before?.GetValueOrDefault(node, now) ?? now, StringComparer.Ordinal);
        _missingSince.Set(uid, since);
        string[] due = [.. missing.Where(node => time.GetElapsedTime(since[node]) >= GracePeriod)];
        if (due.Length == 0)
        {
            return;
        }

        // Members on virtual machines or in another Kubernetes cluster never have a pod here.
        IReadOnlyList<string> own = await consul.NodesAsync(view.Address, AgentConfiguration.ClusterMetaKey, uid, cancellation);
        foreach (string node in due.Intersect(own, StringComparer.Ordinal))
        {
            await consul.ForgetAsync(view.Address, node, cancellation);
            context.Events.Add(("ForgetMember", $"the node {node} has failed and no longer has an agent pod"));
        }
    }
}
