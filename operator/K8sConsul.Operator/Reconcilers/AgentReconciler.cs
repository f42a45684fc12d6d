using k8s.Models;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Renders the agents' DaemonSet and configuration. It also carries out <see cref="RolloutPlan"/>.</summary>
internal sealed class AgentReconciler(ObjectApplier objects, WorkloadWriter writer, TemplateTrial trial, PodStopper pods) : ISubReconciler
{
    public string Name => "Agents";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        if (context.IsBlocked(Workloads.Agents))
        {
            return;
        }

        ClusterState state = context.State;
        var workload = new AgentWorkload(state);
        ConfigMaps maps = workload.ConfigMaps;
        ClusterLayout layout = context.Layout with { AgentsConfigName = maps.NameFor(AgentObjects.Fingerprint(context.Layout)) };
        DesiredObject<V1ConfigMap> configuration = AgentObjects.Configuration(layout);
        DesiredObject<V1DaemonSet> agents = AgentObjects.DaemonSet(layout, context.Image, state.Agents);
        if (!context.Cluster.Spec.Agents.Enabled)
        {
            context.Written |= Workloads.Agents;
            await trial.EndAsync(layout, layout.AgentsName, cancellation);
            await objects.DeleteConfigMapsAsync(layout, maps.ListedIn(state.Agents?.Metadata), "client", cancellation);
            await objects.SetAsync(layout, agents, isWanted: false, cancellation);
            await objects.SetAsync(layout, configuration, isWanted: false, cancellation);
            return;
        }

        if (!await writer.AdmitsAsync(context, workload, agents.Typed, configuration.Typed, Operations.UpdateAgents, cancellation))
        {
            // An only server restarts after the agents.
            if (context.Plan.Servers.Voters <= 1)
            {
                context.MarkPlanStale();
            }

            Report(context);
            return;
        }

        StoredRollout? rollout =
            workload.RolloutOf(agents.Typed, AgentHealth.ProgressOf(state), FirstOf(context), state.AgentRollout.IsEstablished);
        V1DaemonSet? written = await writer.WriteAsync(context, workload, agents.Typed, configuration, rollout, cancellation);
        context.Written |= Workloads.Agents;
        context.NoteAgentsWritten(written);
        Report(context);
        await ReplaceAsync(context, cancellation);
    }

    /// <summary>How the rollout of a new template begins. Null: it has no canary.</summary>
    private static Rollout? FirstOf(ReconcileContext context)
    {
        bool isRolled = new AgentWorkload(context.State).IsRolledByKubernetes;
        return isRolled && !context.IsNew && context.Wanted.CanaryPeriod > TimeSpan.Zero ? new Rollout() : null;
    }

    private static void Report(ReconcileContext context)
    {
        context.IsPolling |= AgentHealth.Of(context.State).IsUpdating || context.State.AgentRollout.Progress is { IsGivenUp: false };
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
        var outdated = context.State.AgentRollout.Replace.Select(static pod => pod.Uid).ToHashSet(StringComparer.Ordinal);
        if (outdated.Count > 0)
        {
            await pods.ReplaceAsync(context, context.State.AgentPods.Where(pod => outdated.Contains(pod.Uid())), cancellationToken);
            context.Events.Add((Operations.UpdateAgents, "outdated agents are replaced, although some nodes are unavailable"));
        }
    }
}
