using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Controllers.Caching;

/// <summary>The objects of one kind that an API server has.</summary>
/// <param name="inNamespace">Null: of all namespaces.</param>
/// <param name="random">Spreads the ends of watches, so that a restarted API server is not asked by everybody at once.</param>
public sealed class KubeSource<T>(KubeApi api, KubeResource<T> resource, string? inNamespace, Selection selection, Random random) : IResourceSource<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private static readonly TimeSpan WatchMin = TimeSpan.FromMinutes(5);

    public Task<ResourceList<T>> ListAsync(CancellationToken cancellation) =>
        api.ListWithUnreadableAsync(resource, inNamespace, selection, cancellation);

    public IAsyncEnumerable<WatchEvent<T>> WatchAsync(string resourceVersion, CancellationToken cancellation) =>
        api.WatchAsync(resource, inNamespace, selection, resourceVersion, WatchMin * (1 + random.NextDouble()), cancellation);
}
