using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>The one place at which the operator stops a server's or an agent's pod. The plans say which.</summary>
internal sealed class PodStopper(KubeApi api)
{
    /// <summary>Stops these pods, and no successor of the same name. A pod on a node that is off ends when the node returns.</summary>
    public async Task StopAsync(ReconcileContext context, IEnumerable<V1Pod> pods, CancellationToken cancellationToken)
    {
        foreach (V1Pod pod in pods.Where(static pod => pod.Metadata.DeletionTimestamp is null))
        {
            await api.DeleteAsync(KubeResources.Pods, context.Layout.Namespace, pod.Name(), cancellationToken, pod.Uid());
        }
    }
}
