using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Writes the agents' DaemonSet and configuration. It also carries out <see cref="RolloutPlan"/>.</summary>
internal sealed class AgentReconciler(KubeApi api, ObjectApplier objects, PodFitter fitter, TemplateTrial trial, PodStopper pods)
    : ISubReconciler
{
    public string Name => "Agents";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        if (context.IsBlocked(Workloads.Agents))
        {
            return;
        }

        V1DaemonSet? live = context.State.Agents;
        var maps = new ConfigMaps(context.Layout.AgentsName, live?.Spec.Template, context.State.AgentPods);
        ClusterLayout layout = context.Layout with { AgentsConfigName = maps.NameFor(AgentObjects.Fingerprint(context.Layout)) };
        DesiredObject<V1ConfigMap> configuration = AgentObjects.Configuration(layout);
        DesiredObject<V1DaemonSet> agents = AgentObjects.DaemonSet(layout, context.Image, live);
        if (!context.Cluster.Spec.Agents.Enabled)
        {
            await trial.EndAsync(layout, layout.AgentsName, cancellation);
            await objects.DeleteConfigMapsAsync(layout, maps.ListedIn(live?.Metadata), "client", cancellation);
            await objects.SetAsync(layout, agents, isWanted: false, cancellation);
            await objects.SetAsync(layout, configuration, isWanted: false, cancellation);
            return;
        }

        await fitter.FitAsync(agents.Typed, live, context.Cluster, cancellation);
        string hash = PodFitter.TemplateHashOf(agents.Typed.Metadata);
        string? liveHash = live is null ? null : PodFitter.TemplateHashOf(live.Metadata);
        var next = new NewTemplate(layout.AgentsName, agents.Typed.Spec.Template, configuration.Typed, hash, liveHash);
        if (!await trial.AdmitsAsync(context, next, Operations.UpdateAgents, cancellation))
        {
            Report(context);
            return;
        }

        await objects.PruneAsync(layout, maps, layout.AgentsConfigName, agents.Typed.Metadata, live?.Metadata, cancellation);
        await objects.RemoveForeignProbesAsync(agents, live, static set => set.Spec.Template, cancellation);
        await objects.ApplyWorkloadAsync(layout, configuration, agents, exists: live is not null, cancellation);

        V1DaemonSet? written = await api.Cache.GetAsync(KubeResources.DaemonSets, layout.Namespace, layout.AgentsName, cancellation);
        if (written?.Metadata.Generation != live?.Metadata.Generation)
        {
            context.NoteAgentsChanged(written);
        }

        Report(context);
        await ReplaceAsync(context, cancellation);
    }

    private static void Report(ReconcileContext context)
    {
        context.IsPolling |= AgentHealth.Of(context.State).IsUpdating;
        if (AgentHealth.Stopped(context.State) is { } stopped)
        {
            context.Refusals.Add(stopped);
        }

        if (AgentHealth.Unavailable(context.State) is { } unavailable)
        {
            context.Warnings.Add(unavailable);
        }
    }

    private async Task ReplaceAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        IReadOnlyList<AgentPod> outdated = context.State.AgentRollout.Replace;
        await pods.StopAsync(context, context.State.AgentPods.Where(pod => outdated.Any(it => it.Uid == pod.Uid())), cancellationToken);
        if (outdated.Count > 0)
        {
            context.Events.Add((Operations.UpdateAgents, "outdated agents are replaced, although some nodes are unavailable"));
        }
    }
}
