using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;

namespace K8sConsul.Registrator.Sync;

/// <summary>The Kubernetes kinds and labels that only service sync uses.</summary>
internal static class SyncResources
{
    /// <summary>Holds <see cref="SyncSettings.Owner"/> on Services and EndpointSlices.</summary>
    public const string OwnerLabel = "k8sconsul.io/sync-owner";

    /// <summary>Links an EndpointSlice to its Service.</summary>
    public const string ServiceNameLabel = "kubernetes.io/service-name";

    public static KubeResource<V1Ingress> Ingresses { get; } = new("networking.k8s.io", "v1", "ingresses", "Ingress");

    /// <summary>What both directions keep of an EndpointSlice.</summary>
    public static V1EndpointSlice Reduce(V1EndpointSlice slice) => Projections.Slice(slice, OwnerLabel, ServiceNameLabel);
}
