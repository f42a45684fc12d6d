using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>Fits every workload that the operator builds to the cluster's nodes, and to the quotas and limits of its namespace.</summary>
/// <remarks>
/// A changed template replaces running pods, and a new quota may have no room for the new ones. So a workload keeps its amounts until its
/// template changes anyway, or until it lacks a pod.
/// </remarks>
internal sealed class PodFitter(KubeApi api, EventRecorder events)
{
    /// <param name="wanted">A StatefulSet, DaemonSet, Deployment or Job. It is changed in place.</param>
    /// <param name="live">Null if it does not exist yet.</param>
    /// <param name="owner">Gets a Warning for new changes.</param>
    public async Task FitAsync<T>(T wanted, T? live, IKubernetesObject<V1ObjectMeta> owner, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        V1ObjectMeta metadata = wanted.Metadata;
        V1PodTemplateSpec template = TemplateOf(wanted);
        PodPlacement.AddTo(template);
        var amounts = new FittedAmounts(template);
        string? recorded = live?.Metadata.Annotation(FittedResources.Annotation);
        bool lacksPod = !HasAllPods(live);
        if (!amounts.Restore(recorded, onlyAdded: lacksPod) || lacksPod)
        {
            amounts.Fit(await NamespacePolicies.ReadAsync(api, metadata.NamespaceProperty, cancellationToken));
        }

        Dictionary<string, string> annotations = metadata.Annotations?.ToDictionary(StringComparer.Ordinal) ?? [];
        annotations[FittedResources.Annotation] = amounts.ToString();
        metadata.Annotations = annotations;
        if (amounts.Overrides.Count > 0 && annotations[FittedResources.Annotation] != recorded)
        {
            string message = $"to fit the namespace's quotas and limits, in {metadata.Name} {string.Join(", and ", amounts.Overrides)}";
            await events.RecordAsync(owner, "ResourcesChanged", message, isWarning: true, cancellationToken);
        }
    }

    private static V1PodTemplateSpec TemplateOf(object workload) => workload switch
    {
        V1StatefulSet set => set.Spec.Template,
        V1DaemonSet set => set.Spec.Template,
        V1Deployment deployment => deployment.Spec.Template,
        V1Job job => job.Spec.Template,
        _ => throw new ArgumentException("it has no pod template", nameof(workload)),
    };

    private static bool HasAllPods(object? workload) => workload switch
    {
        V1StatefulSet { Status: { } status } set => status.Replicas >= set.Spec.Replicas,
        V1DaemonSet { Status: { } status } => status.CurrentNumberScheduled >= status.DesiredNumberScheduled,
        V1Deployment { Status: { } status } deployment => (status.Replicas ?? 0) >= deployment.Spec?.Replicas
            && status.Conditions?.Any(condition => condition is { Type: "ReplicaFailure", Status: "True" }) != true,
        _ => false,
    };
}
