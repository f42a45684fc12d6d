using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Gateways;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Carries out <see cref="Hibernate"/>, and starts the agents after it. Servers return as after any scale to zero.</summary>
/// <remarks>It only patches the workloads. They keep their stages and templates, and an invalid spec prevents neither direction.</remarks>
internal sealed class HibernationReconciler(KubeApi api, TemplateTrial trial, PodStopper pods) : ISubReconciler
{
    /// <summary>The phase, and the reason of the conditions.</summary>
    public const string Hibernated = "Hibernated";

    public const string Message = "spec.hibernated is true: clear it to start the cluster again";

    /// <summary>A DaemonSet cannot be scaled, so it selects a label that no node has.</summary>
    private const string NodeLabel = "k8sconsul.io/hibernated";

    public string Name => "Hibernation";

    /// <summary>Whether all servers and agents have stopped, except for those on nodes that do not respond.</summary>
    public static bool IsComplete(ClusterState state) =>
        state.Observed.Replicas is null or 0 && (state.Agents is null || AreAgentsStopped(state.Agents))
        && state.ServerPods.Concat(state.AgentPods)
            .All(pod => pod.Metadata.DeletionTimestamp is not null && PodTrouble.IsNodeLost(pod, state.Now));

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        if (context.Plan.HibernationRefusal is { } refusal)
        {
            context.Refusals.Add(new Problem("HibernationRefused", $"the cluster is not hibernated: {refusal}"));
        }

        ClusterLayout layout = context.Layout;
        bool stops = context.Step is Hibernate;
        if (context.State.Agents is { } agents && AreAgentsStopped(agents) != stops)
        {
            var pod = new JsonObject { ["nodeSelector"] = new JsonObject { [NodeLabel] = stops ? "true" : null } };
            var patch = new JsonObject { ["spec"] = new JsonObject { ["template"] = new JsonObject { ["spec"] = pod } } };
            context.NoteAgentsWritten(await api.MergeAsync(KubeResources.DaemonSets, layout.Namespace, agents.Name(), patch, cancellation));
        }

        if (!stops)
        {
            return;
        }

        await StopServersAsync(context, cancellation);
        await StopGatewaysAsync(context, cancellation);
        await trial.EndAsync(layout, layout.ServersName, cancellation);
        await trial.EndAsync(layout, layout.AgentsName, cancellation);
        context.IsPolling = !IsComplete(context.State);
    }

    private static bool AreAgentsStopped(V1DaemonSet agents) => agents.Spec.Template.Spec.NodeSelector?.ContainsKey(NodeLabel) == true;

    private async Task StopServersAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        if (context.State.Servers is not { } servers)
        {
            await pods.StopAsync(context, context.State.ServerPods, cancellationToken);
        }
        else if (servers.Spec.Replicas > 0)
        {
            await api.ScaleAsync(KubeResources.StatefulSets, servers, replicas: 0, cancellationToken);
            context.Record(context.Step);
        }
    }

    private async Task StopGatewaysAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        if (!GatewayReport.Concerns(context.Cluster))
        {
            return;
        }

        ClusterLayout layout = context.Layout;
        ResourceList<V1Deployment> found =
            await api.Cache.ListAsync(KubeResources.Deployments, layout.Namespace, GatewayObjects.SelectionOf(layout), cancellationToken);
        foreach (V1Deployment gateway in found.Items.Where(live => live.Spec.Replicas > 0 && Ownership.IsOwned(live, layout.Name, "")))
        {
            await api.ScaleAsync(KubeResources.Deployments, gateway, replicas: 0, cancellationToken);
        }
    }
}
