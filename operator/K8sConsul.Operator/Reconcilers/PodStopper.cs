using System.Net;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>The one place at which the operator stops a server's or an agent's pod. The plans say which.</summary>
/// <remarks>It stops no successor of the same name. A pod on a node that is off ends when the node returns.</remarks>
internal sealed class PodStopper(KubeApi api, SuccessorCheck successors)
{
    /// <summary>Stops pods for which no new ones are wanted, or whose successors have been checked.</summary>
    public async Task StopAsync(ReconcileContext context, IEnumerable<V1Pod> pods, CancellationToken cancellationToken)
    {
        foreach (V1Pod pod in pods.Where(static pod => pod.Metadata.DeletionTimestamp is null))
        {
            await api.DeleteAsync(KubeResources.Pods, context.Layout.Namespace, pod.Name(), cancellationToken, pod.Uid());
        }
    }

    /// <summary>Stops pods of one workload, so that it creates new ones.</summary>
    /// <exception cref="ReconcileException">The API server would refuse those.</exception>
    public async Task ReplaceAsync(ReconcileContext context, IEnumerable<V1Pod> pods, CancellationToken cancellationToken)
    {
        V1Pod[] running = [.. pods.Where(static pod => pod.Metadata.DeletionTimestamp is null)];
        if (running.Length > 0)
        {
            await RequireSuccessorAsync(context, ClusterReader.IsServer(running[0]), running, cancellationToken);
            await StopAsync(context, running, cancellationToken);
        }
    }

    /// <summary>Stops a server through its disruption budget, so that a drain cannot stop a second one at the same moment.</summary>
    /// <returns>False: a drain was first.</returns>
    /// <exception cref="ReconcileException">The API server would refuse the server's next pod.</exception>
    public async Task<bool> RestartAsync(ReconcileContext context, V1Pod server, CancellationToken cancellationToken)
    {
        await RequireSuccessorAsync(context, isServer: true, [server], cancellationToken);
        ServersSpec spec = context.Cluster.Spec.Servers;
        if (ClusterReader.IsReady(server) && ServerObjects.NeedsDisruptionBudget(spec) && spec.MaxUnavailable != 0)
        {
            if (await TryEvictAsync(context, server, cancellationToken))
            {
                return true;
            }

            // The budget also counts a server on a lost node, and the user may have one of their own. Neither may block a rollout.
            if (await IsAnotherStoppingAsync(context.State, cancellationToken))
            {
                return false;
            }
        }

        await StopAsync(context, [server], cancellationToken);
        return true;
    }

    /// <exception cref="ReconcileException">The API server would refuse the pod that the workload creates next.</exception>
    public async Task RequireSuccessorAsync(
        ReconcileContext context, bool isServer, IReadOnlyList<V1Pod> stopping, CancellationToken cancellationToken)
    {
        Successor? successor = isServer ? Successor.Of(new ServerWorkload(context.State)) : Successor.Of(new AgentWorkload(context.State));
        if (successor is not null)
        {
            await successors.RequireAsync(context, successor.InPlaceOf(stopping), mayBeCached: false, cancellationToken);
        }
    }

    /// <summary>The budget lists an evicted pod until that is being deleted, so in this order no eviction is missed.</summary>
    public async Task<bool> IsAnotherStoppingAsync(ClusterState state, CancellationToken cancellationToken)
    {
        ClusterLayout layout = state.Layout;
        V1PodDisruptionBudget? budget =
            await api.GetAsync(KubeResources.PodDisruptionBudgets, layout.Namespace, layout.ServersName, cancellationToken);
        ResourceList<V1Pod> present =
            await api.ListAsync(KubeResources.Pods, layout.Namespace, new Selection(layout.Selector("server")), cancellationToken);
        IEnumerable<string> ready = present.Items.Where(ClusterReader.IsReady)
            .Where(pod => budget?.Status?.DisruptedPods?.ContainsKey(pod.Name()) != true)
            .Select(static pod => pod.Uid());
        return state.ServerPods.Where(ClusterReader.IsReady).Select(static pod => pod.Uid()).Except(ready, StringComparer.Ordinal).Any();
    }

    private async Task<bool> TryEvictAsync(ReconcileContext context, V1Pod server, CancellationToken cancellationToken)
    {
        try
        {
            await api.EvictAsync(context.Layout.Namespace, server.Name(), server.Uid(), cancellationToken);
            return true;
        }
        catch (KubeApiException refused)
        {
            if (refused.LacksPermission)
            {
                context.Warnings.Add(new Problem(
                    "EvictionForbidden",
                    "the operator may not evict pods, so a drain could stop a second server during a restart: upgrade its role"));
            }
            else if (refused is { IsNotFound: false, IsConflict: false, Code: not HttpStatusCode.TooManyRequests })
            {
                context.Warnings.Add(Problem.Of("Eviction", refused));
            }

            return false;
        }
    }
}
