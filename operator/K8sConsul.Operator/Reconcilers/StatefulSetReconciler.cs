using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Renders the servers' StatefulSet and configuration. Writing them restarts no server.</summary>
internal sealed class StatefulSetReconciler(KubeApi api, WorkloadWriter writer) : ISubReconciler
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

        var workload = new ServerWorkload(state);
        layout = layout with { ServersConfigName = workload.ConfigMaps.NameFor(ServerObjects.Fingerprint(layout)) };
        V1StatefulSet wanted =
            ServerObjects.StatefulSet(layout, context.Image, replicas.Value, state.Servers, RecoveryOf(context), !context.IsNew).Typed;
        DesiredObject<V1ConfigMap> configuration = ServerObjects.Configuration(layout, expected: context.IsNew ? replicas : null);
        if (!await writer.AdmitsAsync(context, workload, wanted, configuration.Typed, Operations.Restart, cancellation))
        {
            // The agents would restart once without the new stages, and again with them.
            context.Block(Workloads.Agents);
            context.MarkPlanStale();
            return;
        }

        bool isEstablished = context.Plan.IsTemplateEstablished && await writer.CanFallBackAsync(workload, wanted, cancellation);
        StoredRollout? rollout = workload.RolloutOf(wanted, context.Plan.Rollout, FirstOf(context), isEstablished);
        if (context.Step is RecoverQuorum)
        {
            // The consent goes first: after a crash in between, the user is asked again rather than the recovery run twice.
            await api.RemoveAnnotationAsync(context.Cluster, Recovery.ConsentAnnotation, cancellation);
        }

        V1StatefulSet? written = await writer.WriteAsync(context, workload, wanted, configuration, rollout, cancellation);
        context.Layout = layout;
        context.Written |= Workloads.Servers;
        context.NoteServersWritten(written);
        if (context.Step is RecoverQuorum || state.Servers is null)
        {
            context.Record(context.Step);
        }

        if (state.SavedServerTemplate is not null)
        {
            await SavedTemplate.ConfigMap(layout, saved: null).DeleteAsync(api, cancellation);
        }

        RecordStage(context, Operations.ChangeAcl, "access control", state.Layout.Access, layout.Access);
        RecordStage(context, Operations.ChangeTls, "TLS", state.Layout.Tls, layout.Tls);
        RecordStage(context, Operations.ChangeGossip, "gossip encryption", state.Layout.Gossip.Stage, layout.Gossip.Stage);
    }

    /// <summary>How the rollout of a new template begins. Null: no server may return with the present one.</summary>
    private static Rollout? FirstOf(ReconcileContext context)
    {
        // The configuration from before the first election would let a server with an empty volume found another cluster.
        ClusterState state = context.State;
        bool isFormed = state.Servers?.Metadata.Annotation(ServerObjects.BootstrappedAnnotation) == "true"
            || state.SavedServerTemplate is not null;
        return isFormed && !state.Observed.IsRecovering && context.Step is not RecoverQuorum
            ? new Rollout { EarlierPods = [.. state.Observed.Pods.Select(static pod => pod.Uid)] }
            : null;
    }

    /// <summary>The recovery for the template. It makes every server outdated.</summary>
    private static Recovery? RecoveryOf(ReconcileContext context)
    {
        if (context.Step is RecoverQuorum recover)
        {
            return new Recovery(Guid.NewGuid().ToString("N")[..12], recover.Survivor);
        }

        return context.Plan.EndsRecovery ? null : Recovery.Of(context.State.ServerTemplate?.Metadata);
    }

    private static void RecordStage(ReconcileContext context, string operation, string subject, Enum before, Enum after)
    {
        if (!context.IsNew && !before.Equals(after))
        {
            context.Events.Add((operation, $"{subject} goes from {before} to {after}"));
        }
    }
}
