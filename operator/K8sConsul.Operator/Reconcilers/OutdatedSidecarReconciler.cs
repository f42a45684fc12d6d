using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Counts the pods whose sidecar has another image than the cluster. A pod keeps its sidecar until it is replaced.</summary>
internal sealed class OutdatedSidecarReconciler(KubeApi api, TimeProvider time) : ISubReconciler
{
    private static readonly Selection Running =
        new($"{MeshAnnotations.Status}={MeshAnnotations.Injected}", "status.phase!=Succeeded,status.phase!=Failed");

    private readonly PodCensus _census = new(api, Running, LifetimeOf, time);

    public string Name => "Sidecars";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        if (context.Layout.Mesh is not { } mesh)
        {
            context.Reports.OutdatedSidecars = null;
            return;
        }

        string image = context.Image;
        PodCount? outdated = await _census.CountAsync(
            context.Layout, image, pod => MeshPod.ClusterOf(pod) == mesh.Cluster && IsOutdated(pod, image), cancellationToken);

        // Until there is a count, that of the status stays.
        context.Reports.OutdatedSidecars = outdated?.Count ?? context.Reports.OutdatedSidecars;
    }

    private static bool IsOutdated(V1Pod pod, string image) =>
        MeshPod.ContainersOf(pod).Any(container => container.Name == MeshPod.ProxyContainer && container.Image != image);

    /// <summary>New pods get the present image, so a count of zero stays true until the image changes.</summary>
    private static TimeSpan LifetimeOf(PodCount outdated) => outdated.Count == 0 ? TimeSpan.FromMinutes(10) : TimeSpan.FromSeconds(30);
}
