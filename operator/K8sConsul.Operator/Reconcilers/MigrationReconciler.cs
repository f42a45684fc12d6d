using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Reports a migration from HashiCorp's Consul, and refuses the changes of its field that the servers cannot follow.</summary>
internal sealed class MigrationReconciler : ISubReconciler
{
    public string Name => "Migration";

    /// <summary>Whether the servers have the setting. The status remembers that while there is no StatefulSet.</summary>
    public static bool IsConfigured(ClusterState state) => state.ServerTemplate is { } servers
        ? servers.Metadata.Annotation(MigrationSettings.Annotation) is not null
        : state.Cluster.Status?.Conditions?.Any(static condition => condition.Type == MigrationReport.Condition) == true;

    /// <summary>
    /// Runs before all reconcilers, and a failure stops them all. They would take HashiCorp's datacenter for their own, and could replace
    /// its gossip key or its mesh's CA, for example after a Helm upgrade without the values.
    /// </summary>
    /// <exception cref="ReconcileException">The spec does not describe a part of that datacenter.</exception>
    public static void ProtectSource(ClusterState state)
    {
        if (state.Cluster.Spec.Paused)
        {
            return;
        }

        ValidateCombination(state.Cluster.Spec);
        bool isOver = state.Observed is { Migration.Phase: MigrationPhase.NeverRelayed }
            or { Migration.Phase: MigrationPhase.Switched, Consensus.HasForeignServers: false };
        if (state.Cluster.Spec.Migration is null && IsConfigured(state) && !isOver)
        {
            throw new ReconcileException(
                "ImmutableField",
                "migration cannot be removed until the servers report that they have the data, and that HashiCorp's servers have "
                + "stopped: set it back");
        }
    }

    /// <summary>Repeats the rules of the CRD.</summary>
    public static void ValidateCombination(ConsulClusterSpec spec)
    {
        string? broken = spec switch
        {
            { Migration: null } => null,
            { Gossip: { Encryption: true, SecretName: null or "" } } => MigrationSpec.NeedsGossipKey,
            { Acl: { Enabled: true, SecretName: null or "" } } => MigrationSpec.NeedsToken,
            { Tls.Mode: "auto" } => MigrationSpec.NeedsCa,
            { Federation: not null } or { Mesh.Enabled: true } or { Mesh.Ca: not null } => MigrationSpec.ExcludesFeatures,
            _ => null,
        };
        if (broken is not null)
        {
            throw ReconcileException.InvalidSpec(broken);
        }
    }

    public Workloads BlockedByFailure(ReconcileContext context) => Workloads.Servers | context.AllIfNew;

    public Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        MigrationSpec? wanted = context.Cluster.Spec.Migration;
        MigrationPhase? phase = context.State.Observed.Migration?.Phase;
        bool isConfigured = IsConfigured(context.State);
        context.Reports.Migration = isConfigured ? MigrationReport.Of(context.State.Observed, context.Cluster.Spec.Acl.Enabled) : null;
        if (wanted is null)
        {
            return Task.CompletedTask;
        }

        if (wanted.Source.Count == 0 || !wanted.Source.All(MigrationSettings.IsOrigin))
        {
            throw ReconcileException.InvalidSpec("migration.source must list URLs without a path, such as https://10.0.0.1:8501");
        }

        // A cluster that has relayed needs the field again for the way back.
        if (!isConfigured && !context.IsNew && phase is not (MigrationPhase.Switched or MigrationPhase.Relaying))
        {
            throw new ReconcileException(
                "ImmutableField", "migration cannot be added, unless the servers report that they have relayed before: remove it");
        }

        // This blocks no workload, because the remedy may be a change of the servers.
        if (context.Reports.Migration is { IsFailure: true } report)
        {
            context.Failures.Add(new Problem(report.Reason, report.Message));
        }

        return Task.CompletedTask;
    }
}
