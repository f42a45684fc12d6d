using System.Net;
using System.Runtime.CompilerServices;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;

namespace K8sConsul.Operator.GatewayApi;

/// <summary>The objects of a kind in all namespaces, in the first version that is served. Without the kind there are none.</summary>
/// <remarks>A missing permission is an error. If it looked like an empty list, running gateways would lose their routes.</remarks>
internal sealed class DiscoveredSource<T>(KubeApi api, IReadOnlyList<KubeResource<T>> versions, Selection selection, TimeProvider time)
    : IResourceSource<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    /// <summary>Most polls are answered by the cache.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    private volatile KubeResource<T>? _served;

    /// <summary>Null while the API server does not have the kind.</summary>
    public KubeResource<T>? Served => _served;

    /// <summary>Without the kind, a watch reports nothing, so only a list shows that the API server is back.</summary>
    public bool CanResume => _served is not null;

    public async Task<ResourceList<T>> ListAsync(Func<T, T?> reduce, CancellationToken cancellation)
    {
        KubeResource<T>? served = await DiscoverAsync(api.ServesAsync, cancellation);
        ResourceList<T> list = served is null
            ? new ResourceList<T>([], ResourceVersion: "")
            : await api.ListWithUnreadableAsync(served, inNamespace: null, selection, cancellation, reduce);
        _served = served;
        return list;
    }

    public async IAsyncEnumerable<WatchEvent<T>> WatchAsync(string resourceVersion, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (_served is not { } served)
        {
            do
            {
                await Task.Delay(PollInterval, time, cancellation);
            }
            while (await DiscoverAsync(api.Cache.ServesAsync, cancellation) is null);

            // This makes the informer list again.
            throw new KubeApiException("watch " + versions[0].Plural, HttpStatusCode.Gone, status: null, "the kind has been installed");
        }

        var source = new KubeSource<T>(api, served, inNamespace: null, selection, Random.Shared);
        await foreach (WatchEvent<T> change in source.WatchAsync(resourceVersion, cancellation))
        {
            yield return change;
        }
    }

    private async Task<KubeResource<T>?> DiscoverAsync(
        Func<KubeResource<T>, CancellationToken, Task<bool>> serves, CancellationToken cancellationToken)
    {
        foreach (KubeResource<T> version in versions)
        {
            if (await serves(version, cancellationToken))
            {
                return version;
            }
        }

        return null;
    }
}
