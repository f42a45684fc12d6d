using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Outcomes;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Reports the notice of <see cref="ServerSpread"/>.</summary>
internal sealed class SpreadReconciler(KubeApi api) : ISubReconciler
{
    private const string ZoneLabel = "topology.kubernetes.io/zone";

    private static readonly TimeSpan _zoneAgeMax = TimeSpan.FromMinutes(10);

    public string Name => "Spread";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterState state = context.State;
        List<(string, string?)> servers = [];
        if (state.ServerPods.Count >= 3 && state.ServerPods.All(static pod => !string.IsNullOrEmpty(pod.Spec.NodeName)))
        {
            foreach (V1Pod pod in state.ServerPods)
            {
                servers.Add((pod.Spec.NodeName, await ZoneAsync(pod.Spec.NodeName, state.Layout.Platform, cancellation)));
            }
        }

        context.Outcomes[JobKinds.ServerSpread] = ServerSpread.Of(servers, state.AgentPods.Count);
    }

    /// <returns>Null also with namespaced RBAC, which permits no read of a node.</returns>
    private async Task<string?> ZoneAsync(string node, Platform platform, CancellationToken cancellationToken)
    {
        if (platform.Namespaces is not null)
        {
            return null;
        }

        V1Node? found = await api.Cache.GetAsync(KubeResources.Nodes, inNamespace: null, node, _zoneAgeMax, cancellationToken);
        return found?.Metadata.Label(ZoneLabel);
    }
}
