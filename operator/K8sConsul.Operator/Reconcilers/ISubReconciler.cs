using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>One concern of a ConsulCluster. It is idempotent, and throws when it fails.</summary>
internal interface ISubReconciler
{
    /// <summary>A failure is reported with this name and "Failed" as its reason.</summary>
    string Name { get; }

    Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation);

    /// <summary>The workloads whose pod templates must not be written after a failure.</summary>
    Workloads BlockedByFailure(ReconcileContext context) => Workloads.None;
}
