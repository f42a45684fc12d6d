using System.Net;
using System.Runtime.CompilerServices;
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

    /// <summary>The last version that a watch has reported since the last list.</summary>
    private string? _reached;

    /// <summary>For a program on every node: a list that follows a watch is served by the API server's cache, and is no older.</summary>
    public bool RelistsFromCache { get; init; }

    public async Task<ResourceList<T>> ListAsync(Func<T, T?> reduce, CancellationToken cancellation)
    {
        ResourceList<T>? cached = await TryListFromCacheAsync(reduce, cancellation).ConfigureAwait(false);
        _reached = null;
        return cached ?? await api.ListWithUnreadableAsync(resource, inNamespace, selection, cancellation, reduce).ConfigureAwait(false);
    }

    public async IAsyncEnumerable<WatchEvent<T>> WatchAsync(string resourceVersion, [EnumeratorCancellation] CancellationToken cancellation)
    {
        _reached = resourceVersion;
        TimeSpan duration = WatchMin * (1 + random.NextDouble());
        await foreach (WatchEvent<T> change in
            api.WatchAsync(resource, inNamespace, selection, resourceVersion, duration, cancellation).ConfigureAwait(false))
        {
            _reached = change.Object.Metadata.ResourceVersion ?? _reached;
            yield return change;
        }
    }

    private async Task<ResourceList<T>?> TryListFromCacheAsync(Func<T, T?> reduce, CancellationToken cancellationToken)
    {
        if (!RelistsFromCache || string.IsNullOrEmpty(_reached))
        {
            return null;
        }

        try
        {
            return await api.ListNotOlderThanAsync(resource, inNamespace, selection, _reached, reduce, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (KubeApiException refused) when (refused.IsGone || refused.Code == HttpStatusCode.GatewayTimeout)
        {
            // The server does not have that version, as after etcd was restored from a backup.
            return null;
        }
    }
}
