using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Controllers.Caching;

/// <summary>Repeats the API server's responses for as long as an informer reports no change of their kind and namespace.</summary>
/// <remarks>
/// Unlike an informer's own copy, it is never behind a write of this program, which drops the same responses as a change does. It can be
/// behind the writes of others by the delay of a watch. Without a working watch, a read goes to the API server, unless it names an age.
/// </remarks>
/// <param name="time">Null: nothing is cached.</param>
public sealed class ReadCache(KubeApi api, TimeProvider? time)
{
    private const int CollectionsMax = 10_000;

    /// <summary>An informer with a label selector reports nothing about objects without the label.</summary>
    private static readonly TimeSpan _watchedAgeMax = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan _versionAgeMax = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan _discoveryAgeMax = TimeSpan.FromSeconds(30);

    /// <summary>By the path of a kind and a namespace, which is null for all.</summary>
    private readonly Dictionary<(string Kind, string? Namespace), object> _informers = [];

    /// <summary>By the path of a collection, and then by request. An entry is added before its request is sent.</summary>
    private readonly Dictionary<string, Dictionary<string, (Task Response, long SentAt)>> _collections = new(StringComparer.Ordinal);

    private readonly Lock _lock = new();
    private long _sweptAt = time?.GetTimestamp() ?? 0;

    /// <summary>Call it before other handlers are added to the informer, so that the work that they start reads the change.</summary>
    /// <param name="inNamespace">The informer's. Null: all.</param>
    /// <param name="isSame">Whether readers need not see the difference between two versions of an object.</param>
    public void Follow<T>(KubeResource<T> resource, string? inNamespace, Informer<T> informer, Func<T, T, bool>? isSame = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        informer.UnreadableChanged += key => Forget(resource.Path(key.Namespace));
        informer.Changed += change =>
        {
            if (change.Before is null || change.After is null || isSame?.Invoke(change.Before, change.After) != true)
            {
                Forget(resource.Path(change.Key.Namespace));
            }
        };
        lock (_lock)
        {
            _informers[(resource.Path(inNamespace: null), inNamespace)] = informer;
        }
    }

    /// <returns>Null unless a followed informer watches this kind and namespace now.</returns>
    public Informer<T>? InformerOf<T>(KubeResource<T> resource, string? inNamespace)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        string kind = resource.Path(inNamespace: null);
        lock (_lock)
        {
            object? found = _informers.GetValueOrDefault((kind, inNamespace)) ?? _informers.GetValueOrDefault((kind, null));
            return found is Informer<T> { IsCurrent: true } informer ? informer : null;
        }
    }

    /// <summary>For an object that the followed informer selects.</summary>
    /// <returns>Null when there is none. The caller may change it.</returns>
    public Task<T?> GetAsync<T>(KubeResource<T> resource, string? inNamespace, string name, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        GetAsync(resource, inNamespace, name, WatchedAge(resource, inNamespace), cancellationToken);

    /// <summary>For an object that no informer watches.</summary>
    public async Task<T?> GetAsync<T>(
        KubeResource<T> resource, string? inNamespace, string name, TimeSpan maxAge, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        string path = resource.Path(inNamespace, name);
        byte[]? body = await ReadAsync(resource.Path(inNamespace), path, maxAge, token => api.FindAsync(path, token), cancellationToken)
            .ConfigureAwait(false);
        return body is null ? null : KubeApi.Read(resource, body);
    }

    /// <summary>As <see cref="KubeApi.ListAsync"/>. Callers share the items, and must not change them.</summary>
    public async Task<ResourceList<T>> ListAsync<T>(
        KubeResource<T> resource, string? inNamespace, Selection selection, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        KubeApi.RequireReadable(await ListWithUnreadableAsync(resource, inNamespace, selection, cancellationToken).ConfigureAwait(false));

    /// <summary>As <see cref="KubeApi.ListWithUnreadableAsync"/>. Callers share the items, and must not change them.</summary>
    public Task<ResourceList<T>> ListWithUnreadableAsync<T>(
        KubeResource<T> resource, string? inNamespace, Selection selection, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta> => ReadAsync(
            resource.Path(inNamespace),
            "?" + selection.Query,
            WatchedAge(resource, inNamespace),
            token => api.ListWithUnreadableAsync(resource, inNamespace, selection, token),
            cancellationToken);

    /// <summary>Whether the server has a kind. All kinds of an API version share one request.</summary>
    public async Task<bool> ServesAsync<T>(KubeResource<T> resource, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        string path = resource.VersionPath;
        HashSet<string?> plurals = await ReadAsync(path, path, _discoveryAgeMax, DiscoverAsync, cancellationToken).ConfigureAwait(false);
        return plurals.Contains(resource.Plural);

        async Task<HashSet<string?>> DiscoverAsync(CancellationToken token)
        {
            byte[]? body = await api.FindAsync(path, token).ConfigureAwait(false);
            JsonArray kinds = (body is null ? null : JsonNode.Parse(body)?["resources"] as JsonArray) ?? [];
            return kinds.Select(kind => (string?)kind?["name"]).ToHashSet(StringComparer.Ordinal);
        }
    }

    public Task<string> VersionAsync(CancellationToken cancellationToken) =>
        ReadAsync("version", "", _versionAgeMax, api.VersionAsync, cancellationToken);

    /// <summary>Drops the responses that a write may have outdated, whether or not it has succeeded.</summary>
    /// <param name="path">Such as "apis/apps/v1/namespaces/shop/deployments/web/status?fieldManager=x".</param>
    internal void Wrote(string path)
    {
        string[] segments = path.Split('?')[0].Split('/');
        int plural = segments[0] == "api" ? 2 : 3;
        if (segments.Length > plural + 2 && segments[plural] == "namespaces")
        {
            plural += 2;
        }

        Forget(string.Join('/', segments.Take(plural + 1)));
    }

    /// <summary>Changes are reported by namespace, so a list across namespaces is not cached.</summary>
    private TimeSpan WatchedAge<T>(KubeResource<T> resource, string? inNamespace)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        (resource.Namespaced && inNamespace is null) || InformerOf(resource, inNamespace) is null ? TimeSpan.Zero : _watchedAgeMax;

    private void Forget(string collection)
    {
        lock (_lock)
        {
            _collections.Remove(collection);
        }
    }

    /// <summary>No informer reports that a namespace is gone, or an object that it does not select.</summary>
    private void DropExpired(TimeProvider clock)
    {
        if (clock.GetElapsedTime(_sweptAt) < _watchedAgeMax)
        {
            return;
        }

        _sweptAt = clock.GetTimestamp();
        foreach ((string collection, Dictionary<string, (Task Response, long SentAt)> responses) in _collections)
        {
            foreach ((string request, (_, long sentAt)) in responses)
            {
                if (clock.GetElapsedTime(sentAt) >= _watchedAgeMax)
                {
                    responses.Remove(request);
                }
            }

            if (responses.Count == 0)
            {
                _collections.Remove(collection);
            }
        }
    }

    private Task<TResponse> ReadAsync<TResponse>(
        string collection,
        string request,
        TimeSpan maxAge,
        Func<CancellationToken, Task<TResponse>> send,
        CancellationToken cancellationToken)
    {
        if (time is null || maxAge <= TimeSpan.Zero)
        {
            return send(cancellationToken);
        }

        lock (_lock)
        {
            DropExpired(time);
            if (!_collections.TryGetValue(collection, out Dictionary<string, (Task Response, long SentAt)>? responses))
            {
                if (_collections.Count >= CollectionsMax)
                {
                    _collections.Clear();
                }

                _collections[collection] = responses = new(StringComparer.Ordinal);
            }

            if (responses.TryGetValue(request, out (Task Response, long SentAt) known) && time.GetElapsedTime(known.SentAt) < maxAge
                && known.Response is Task<TResponse> { IsFaulted: false, IsCanceled: false } shared)
            {
                return shared.WaitAsync(cancellationToken);
            }

            // Other callers may wait for the same response, so this one cannot cancel it. The request has a timeout of its own.
            Task<TResponse> response = Task.Run(() => send(CancellationToken.None), CancellationToken.None);
            responses[request] = (response, time.GetTimestamp());
            return response.WaitAsync(cancellationToken);
        }
    }
}
