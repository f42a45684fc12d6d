using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Takes the agent of a cordoned or doomed node out of the Services, before that node loses its power.</summary>
/// <remarks>A drain leaves the agent running, and Kubernetes needs a minute to notice that it is gone.</remarks>
internal sealed class LeavingNodeReconciler(KubeApi api, TimeProvider time) : ISubReconciler
{
    /// <summary>The API server can select cordoned nodes, but not tainted ones. So only a small cluster is listed whole.</summary>
    private const int ListedNodesMax = 50;

    /// <summary>One of those that stay may be restarted at any time.</summary>
    private const int StayingAgentsMin = 2;

    /// <summary>Lets the API server use its cache.</summary>
    private const string AnyVersion = "0";

    /// <summary>The cluster autoscaler and Karpenter set these before they remove a node.</summary>
    private static readonly string[] _taints = ["ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted"];

    private readonly ExpiringCache _checked = new(TimeSpan.FromSeconds(15), time);

    public string Name => "LeavingNodes";

    public static bool IsLeaving(V1Node node) =>
        node is { Spec.Unschedulable: true } or { Metadata.DeletionTimestamp: not null }
        || node.Spec?.Taints?.Any(static taint => _taints.Contains(taint.Key, StringComparer.Ordinal)) == true;

    /// <summary>Whether the other agents can serve the whole cluster. An upgrade of a node pool cordons all its nodes at once.</summary>
    public static bool CanSpare(IReadOnlySet<string> leaving, IEnumerable<V1Pod> agents)
    {
        V1Pod[] ready = [.. agents.Where(ClusterReader.IsReady)];
        int staying = ready.Count(agent => !leaving.Contains(agent.Spec.NodeName));
        return staying >= Math.Max(StayingAgentsMin, ready.Length - staying);
    }

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        // Namespaced RBAC permits no read of a node.
        ClusterState state = context.State;
        if (state.Layout.Platform.Namespaces is not null || state.AgentPods.Count == 0 || _checked.Has(state.Cluster.Uid()))
        {
            return;
        }

        _checked.Set(state.Cluster.Uid());
        HashSet<string> leaving = await ListLeavingAsync(state.AgentPods.Count, cancellation);
        bool canSpare = CanSpare(leaving, state.AgentPods);
        foreach (V1Pod agent in state.AgentPods.Where(static pod => pod is { Spec.NodeName.Length: > 0, Metadata.DeletionTimestamp: null }))
        {
            string serves = canSpare && leaving.Contains(agent.Spec.NodeName) ? "false" : "true";
            if (agent.GetLabel(ClusterLayout.DnsLabel) is { } present && present != serves)
            {
                await LabelAsync(agent, serves, cancellation);
            }
        }
    }

    private async Task<HashSet<string>> ListLeavingAsync(int agents, CancellationToken cancellationToken)
    {
        Selection selection = agents <= ListedNodesMax ? Selection.All : new Selection(Fields: "spec.unschedulable=true");
        try
        {
            ResourceList<V1Node> nodes =
                await api.ListNotOlderThanAsync(KubeResources.Nodes, inNamespace: null, selection, AnyVersion, Keep, cancellationToken);
            return nodes.Items.Select(static node => node.Name()).ToHashSet(StringComparer.Ordinal);
        }
        catch (KubeApiException refused) when (refused.IsForbidden)
        {
            // Charts before 2.3 do not grant that, and all agents then stay in the Services.
            return [];
        }

        static V1Node? Keep(V1Node node) => IsLeaving(node) ? new V1Node { Metadata = new() { Name = node.Name() } } : null;
    }

    /// <summary>The status subresource accepts labels, so the operator needs no right to change the spec of every pod.</summary>
    private async Task LabelAsync(V1Pod agent, string value, CancellationToken cancellationToken)
    {
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["labels"] = new JsonObject { [ClusterLayout.DnsLabel] = value } } };
        try
        {
            await api.MergeAsync(KubeResources.Pods, agent.Namespace(), agent.Name(), patch, cancellationToken, subresource: "status");
        }
        catch (KubeApiException refused) when (refused.IsNotFound)
        {
            // The pod has gone with its node.
        }
    }
}
