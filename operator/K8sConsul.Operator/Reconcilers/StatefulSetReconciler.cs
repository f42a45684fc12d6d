using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Writes the servers' StatefulSet and configuration. That restarts no server.</summary>
internal sealed class StatefulSetReconciler(KubeApi api, ObjectApplier objects, PodFitter fitter, TemplateTrial trial) : ISubReconciler
{
    public string Name => "StatefulSet";

    public Workloads BlockedByFailure(ReconcileContext context) => Workloads.Servers | context.AllIfNew;

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        // New stages count for agents, Services and the status only once the servers' template has them.
        ClusterState state = context.State;
        ClusterLayout layout = context.Layout;
        context.Layout = state.Layout;
        int? replicas = (context.Step as CreateServers)?.Replicas ?? state.Observed.Replicas;
        if (context.IsBlocked(Workloads.Servers) || state.Observed.IsTerminating || replicas is null)
        {
            context.Block(context.AllIfNew);
            return;
        }

        var maps = new ConfigMaps(layout.ServersName, state.Servers?.Spec.Template, state.ServerPods);
        layout = layout with { ServersConfigName = maps.NameFor(ServerObjects.Fingerprint(layout)) };
        DesiredObject<V1StatefulSet> servers =
            ServerObjects.StatefulSet(layout, context.Image, replicas.Value, state.Servers, RecoveryOf(context), !context.IsNew);
        DesiredObject<V1ConfigMap> configuration = ServerObjects.Configuration(layout, expected: context.IsNew ? replicas : null);
        await fitter.FitAsync(servers.Typed, state.Servers, context.Cluster, cancellation);
        string? liveHash = state.Servers is null ? null : HashOf(state.Servers);
        var next = new NewTemplate(layout.ServersName, servers.Typed.Spec.Template, configuration.Typed, HashOf(servers.Typed), liveHash);
        if (!await trial.AdmitsAsync(context, next, Operations.Restart, cancellation))
        {
            // The agents would restart once without the new stages, and again with them.
            context.Block(Workloads.Agents);
            return;
        }

        if (context.Step is RecoverQuorum)
        {
            // The consent goes first: after a crash in between, the user is asked again rather than the recovery run twice.
            await api.RemoveAnnotationAsync(context.Cluster, Recovery.ConsentAnnotation, cancellation);
        }

        await objects.PruneAsync(layout, maps, layout.ServersConfigName, servers.Typed.Metadata, state.Servers?.Metadata, cancellation);
        await objects.RemoveForeignProbesAsync(servers, state.Servers, static set => set.Spec.Template, cancellation);
        await objects.ApplyWorkloadAsync(layout, configuration, servers, exists: state.Servers is not null, cancellation);
        context.Layout = layout;

        if (context.Step is RecoverQuorum || state.Servers is null)
        {
            context.Record(context.Step);
        }

        RecordStage(context, Operations.ChangeAcl, "access control", state.Layout.Access, layout.Access);
        RecordStage(context, Operations.ChangeTls, "TLS", state.Layout.Tls, layout.Tls);
        RecordStage(context, Operations.ChangeGossip, "gossip encryption", state.Layout.Gossip.Stage, layout.Gossip.Stage);
        if (state.Servers is { } before && (before.Status?.ObservedGeneration != before.Metadata.Generation || liveHash != next.Hash))
        {
            context.WaitFor(new Wait(Operations.Restart, "the servers' StatefulSet has changed"));
            context.MarkPlanStale();
        }
    }

    /// <summary>The recovery for the template. It makes every server outdated, and ends when all of them have run it.</summary>
    private static Recovery? RecoveryOf(ReconcileContext context)
    {
        if (context.Step is RecoverQuorum recover)
        {
            return new Recovery(Guid.NewGuid().ToString("N")[..12], recover.Survivor);
        }

        ClusterState state = context.State;
        var running = Recovery.Of(state.Servers?.Spec.Template.Metadata);
        int recovered = state.ServerPods.Count(pod => ClusterReader.IsReady(pod) && Recovery.Of(pod.Metadata) == running);
        return state.Consul is not null && recovered == state.Observed.Replicas ? null : running;
    }

    private static string HashOf(V1StatefulSet servers) => servers.Metadata.Annotation(Recovery.BaseTemplateAnnotation) ?? "";

    private static void RecordStage(ReconcileContext context, string operation, string subject, Enum before, Enum after)
    {
        if (!context.IsNew && !before.Equals(after))
        {
            context.Events.Add((operation, $"{subject} goes from {before} to {after}"));
        }
    }
}
