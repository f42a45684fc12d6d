using System.Net;
using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Authentication;
using k8s.Models;
using K8sConsul.Controllers.Caching;
using K8sConsul.Timing;

namespace K8sConsul.Controllers.Api;

/// <summary>The verbs of the Kubernetes API for any kind, those of custom resources included.</summary>
/// <remarks>
/// KubernetesClient.Aot brings the models, the kubeconfig, the credentials and TLS. It has no watch, and a method of its own for each kind; a
/// reconciler wants one method for all.
/// </remarks>
public sealed class KubeApi : IDisposable
{
    /// <summary>Objects of one page of a list, as kubectl asks.</summary>
    private const int PageSize = 500;

    /// <summary>How much of an answer that is no Status (a proxy's page, say) goes into an error.</summary>
    private const int ErrorTextCharactersMax = 1024;

    private const string KeySetPath = "openid/v1/jwks";

    /// <summary>The API server itself gives up after a minute.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(60);

    private readonly TimeProvider _time;
    private readonly HttpClient _http;
    private readonly ServiceClientCredentials? _credentials;

    /// <param name="caches">Whether <see cref="Cache"/> keeps anything.</param>
    public KubeApi(KubernetesClientConfiguration configuration, string fieldManager, TimeProvider time, bool caches = false)
        : this(new KubeAccess(configuration, AuthorityFile: null), fieldManager, time, caches)
    {
    }

    internal KubeApi(KubeAccess access, string fieldManager, TimeProvider time, bool caches)
    {
        KubernetesClientConfiguration configuration = access.Configuration;
        _time = time;
        Cache = new ReadCache(this, caches ? time : null);
        _http = KubeConnection.Open(configuration, access.AuthorityFile);
        _credentials = configuration.TokenProvider is { } tokens
            ? new TokenCredentials(new SharedTokenProvider(tokens))
            : Kubernetes.CreateCredentials(configuration);
        FieldManager = fieldManager;
        Namespace = string.IsNullOrEmpty(configuration.Namespace) ? "default" : configuration.Namespace;
    }

    /// <summary>For a simulated API server, which needs no connection, no credentials and no timeouts.</summary>
    internal KubeApi(HttpClient http, string fieldManager)
    {
        _time = StoppedClock.Instance;
        Cache = new ReadCache(this, time: null);
        _http = http;
        FieldManager = fieldManager;
        Namespace = "default";
    }

#pragma warning disable MA0046 // Handlers need no sender. It is an event because tasks subscribe concurrently.
    /// <summary>Raised with an object's path when a request to delete it has ended, whether or not it has succeeded.</summary>
    internal event Action<string>? DeletionSent;
#pragma warning restore MA0046

    /// <summary>For reads that repeat. The methods of this class always ask the API server.</summary>
    public ReadCache Cache { get; }

    /// <summary>Who owns the fields that <see cref="ApplyAsync"/> writes.</summary>
    public string FieldManager { get; }

    /// <summary>Where this program runs, or what the kubeconfig's context names.</summary>
    public string Namespace { get; }

    /// <summary>Inside of a cluster its service account, elsewhere the kubeconfig that kubectl would use.</summary>
    /// <param name="kubeconfig">A file that comes before all others; null or "": none.</param>
    public static KubeApi Connect(string fieldManager, string? kubeconfig, TimeProvider time, bool caches = false) =>
        new(KubeAccess.Find(kubeconfig), fieldManager, time, caches);

    /// <returns>Null when there is none.</returns>
    public async Task<T?> GetAsync<T>(KubeResource<T> resource, string? inNamespace, string name, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        return await FindAsync(resource.Path(inNamespace, name), cancellation).ConfigureAwait(false) is { } body
            ? Read(resource, body)
            : null;
    }

    /// <summary>Reads an object without decoding it, so it also works for an unreadable one.</summary>
    /// <returns>Null when there is none.</returns>
    public async Task<JsonNode?> GetJsonAsync<T>(
        KubeResource<T> resource, string? inNamespace, string name, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            return await GetJsonAsync(resource.Path(inNamespace, name), cancellationToken).ConfigureAwait(false);
        }
        catch (KubeApiException refused) when (refused.IsNotFound)
        {
            return null;
        }
    }

    /// <summary>Whether the server has this kind. One that has not answers a list with 404.</summary>
    public async Task<bool> ServesAsync<T>(KubeResource<T> resource, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            await SendAsync(HttpMethod.Get, resource.Path(Namespace) + "?limit=1", null, null, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (KubeApiException refused) when (refused.IsNotFound)
        {
            return false;
        }
    }

    /// <summary>Counts the objects of all namespaces, and reads only one of them.</summary>
    /// <returns>Null if the server does not tell.</returns>
    public async Task<long?> CountAsync<T>(KubeResource<T> resource, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        JsonNode page = await GetJsonAsync(resource.Path(null) + "?limit=1", cancellationToken).ConfigureAwait(false);
        long listed = page["items"]?.AsArray().Count ?? 0;
        JsonNode? metadata = page["metadata"];
        return string.IsNullOrEmpty((string?)metadata?["continue"]) ? listed : listed + (long?)metadata?["remainingItemCount"];
    }

    /// <exception cref="InvalidDataException">An object cannot be decoded; the caller must not take it for absent.</exception>
    public async Task<ResourceList<T>> ListAsync<T>(
        KubeResource<T> resource,
        string? inNamespace,
        Selection selection,
        CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        return RequireReadable(await ListWithUnreadableAsync(resource, inNamespace, selection, cancellation).ConfigureAwait(false));
    }

    /// <summary>Lists objects, and reports those that cannot be decoded in <see cref="ResourceList{T}.Unreadable"/>.</summary>
    /// <param name="reduce">Returns what to keep of an object, or null, so that a long list is never in memory whole.</param>
    public Task<ResourceList<T>> ListWithUnreadableAsync<T>(
        KubeResource<T> resource,
        string? inNamespace,
        Selection selection,
        CancellationToken cancellation,
        Func<T, T?>? reduce = null)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        ReadListAsync(resource, $"{resource.Path(inNamespace)}?limit={PageSize}{selection.Query}", reduce, cancellation);

    /// <summary>Lists objects as of a resource version or later, which lets the API server use its own cache instead of etcd.</summary>
    /// <remarks>It asks for no pages, because the caches of many releases cannot serve them.</remarks>
    /// <exception cref="KubeApiException">504: the server has not reached that version.</exception>
    public Task<ResourceList<T>> ListNotOlderThanAsync<T>(
        KubeResource<T> resource,
        string? inNamespace,
        Selection selection,
        string resourceVersion,
        Func<T, T?> reduce,
        CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        string query = $"?resourceVersionMatch=NotOlderThan&resourceVersion={Uri.EscapeDataString(resourceVersion)}{selection.Query}";
        return ReadListAsync(resource, resource.Path(inNamespace) + query, reduce, cancellationToken);
    }

    /// <summary>Changes after a resource version, until the server ends the watch, which it does after <paramref name="duration"/>.</summary>
    /// <exception cref="KubeApiException"><see cref="KubeApiException.IsGone"/>: the version is too old, list again.</exception>
    public async IAsyncEnumerable<WatchEvent<T>> WatchAsync<T>(
        KubeResource<T> resource,
        string? inNamespace,
        Selection selection,
        string resourceVersion,
        TimeSpan duration,
        [EnumeratorCancellation] CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        string path = $"{resource.Path(inNamespace)}?watch=1&allowWatchBookmarks=true&timeoutSeconds={(int)duration.TotalSeconds}" +
            $"&resourceVersion={Uri.EscapeDataString(resourceVersion)}{selection.Query}";

        // The server ends the watch itself; one that does not is given up.
        using var limit = new Deadline(RequestTimeout, _time, cancellation);
        using HttpResponseMessage answer = await RequestAsync(HttpMethod.Get, path, null, null, limit.Token).ConfigureAwait(false);
        limit.Restart(duration + TimeSpan.FromSeconds(30));
        yield return new WatchEvent<T>(WatchEventType.Opened, KubeJson.Deserialize<T>("""{"metadata": {}}"""));
        using var lines = new StreamReader(await answer.Content.ReadAsStreamAsync(limit.Token).ConfigureAwait(false), Encoding.UTF8);
        while (await lines.ReadLineAsync(limit.Token).ConfigureAwait(false) is { } line)
        {
            if (line.Length > 0)
            {
                yield return ReadEvent(resource, path, line);
            }
        }
    }

    /// <summary>Server-side apply: what is in <paramref name="entity"/> becomes so, what this manager set before and is no longer in it goes.</summary>
    /// <param name="force">Take fields over from other managers.</param>
    /// <param name="dryRun">Validate only.</param>
    public async Task<T> ApplyAsync<T>(
        KubeResource<T> resource,
        T entity,
        CancellationToken cancellation,
        bool force = true,
        string? subresource = null,
        bool dryRun = false)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        ObjectDecoder.WithKind(resource, entity);
        string path = resource.Path(entity.Metadata.NamespaceProperty, entity.Metadata.Name, subresource) +
            $"?fieldManager={Uri.EscapeDataString(FieldManager)}&force={(force ? "true" : "false")}{(dryRun ? "&dryRun=All" : "")}";
        byte[] answer = await SendAsync(HttpMethod.Patch, path, KubeJson.Serialize(entity), "application/apply-patch+yaml", cancellation)
            .ConfigureAwait(false);
        return Read(resource, answer);
    }

    /// <param name="dryRun">Only asks whether the object would be admitted.</param>
    public async Task<T> CreateAsync<T>(KubeResource<T> resource, T entity, CancellationToken cancellation, bool dryRun = false)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        ObjectDecoder.WithKind(resource, entity);
        string path = $"{resource.Path(entity.Metadata.NamespaceProperty)}?fieldManager={Uri.EscapeDataString(FieldManager)}"
            + (dryRun ? "&dryRun=All" : "");
        return Read(resource, await SendAsync(HttpMethod.Post, path, KubeJson.Serialize(entity), "application/json", cancellation).ConfigureAwait(false));
    }

    /// <summary>Replaces the object as it was read; somebody else's change since then is a conflict.</summary>
    public async Task<T> ReplaceAsync<T>(KubeResource<T> resource, T entity, CancellationToken cancellation, string? subresource = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        ObjectDecoder.WithKind(resource, entity);
        entity.Metadata.ManagedFields = null; // The client package cannot serialize them, and the server keeps them.
        string path = resource.Path(entity.Metadata.NamespaceProperty, entity.Metadata.Name, subresource) +
            $"?fieldManager={Uri.EscapeDataString(FieldManager)}";
        return Read(resource, await SendAsync(HttpMethod.Put, path, KubeJson.Serialize(entity), "application/json", cancellation).ConfigureAwait(false));
    }

    /// <summary>A JSON merge patch (RFC 7386): null removes a field.</summary>
    public async Task<T> MergeAsync<T>(
        KubeResource<T> resource,
        string? inNamespace,
        string name,
        JsonObject patch,
        CancellationToken cancellation,
        string? subresource = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        string path = resource.Path(inNamespace, name, subresource);
        return Read(resource, await MergeJsonAsync(path, patch, cancellation).ConfigureAwait(false));
    }

    /// <summary>Patches metadata, also that of an unreadable object. A change since <paramref name="read"/> is a conflict.</summary>
    public Task MergeMetadataAsync<T>(KubeResource<T> resource, V1ObjectMeta read, JsonObject metadata, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        metadata["resourceVersion"] = read.ResourceVersion;
        return MergeJsonAsync(resource.Path(read.NamespaceProperty, read.Name), new JsonObject { ["metadata"] = metadata }, cancellation);
    }

    /// <param name="uid">Only this object, not a later one of the same name. Null: any.</param>
    /// <param name="propagation">"Foreground", "Background" or "Orphan".</param>
    /// <returns>False when there was none.</returns>
    public async Task<bool> DeleteAsync<T>(
        KubeResource<T> resource,
        string? inNamespace,
        string name,
        CancellationToken cancellation,
        string? uid = null,
        string propagation = "Background")
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var options = new JsonObject { ["apiVersion"] = "v1", ["kind"] = "DeleteOptions", ["propagationPolicy"] = propagation };
        if (uid is not null)
        {
            options["preconditions"] = new JsonObject { ["uid"] = uid };
        }

        try
        {
            await SendAsync(HttpMethod.Delete, resource.Path(inNamespace, name), options.ToJsonString(), "application/json", cancellation)
                .ConfigureAwait(false);
            return true;
        }
        catch (KubeApiException refused) when (refused.IsNotFound)
        {
            return false;
        }
        finally
        {
            DeletionSent?.Invoke(resource.Path(inNamespace, name));
        }
    }

    /// <summary>Deletes a pod unless a PodDisruptionBudget objects.</summary>
    /// <exception cref="KubeApiException">429: the budget is used up.</exception>
    public Task EvictAsync(string inNamespace, string name, string uid, CancellationToken cancellationToken)
    {
        var eviction = new JsonObject
        {
            ["apiVersion"] = "policy/v1",
            ["kind"] = "Eviction",
            ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = inNamespace },
            ["deleteOptions"] = new JsonObject { ["preconditions"] = new JsonObject { ["uid"] = uid } },
        };
        string path = KubeResources.Pods.Path(inNamespace, name, "eviction");
        return SendAsync(HttpMethod.Post, path, eviction.ToJsonString(), "application/json", cancellationToken);
    }

    /// <summary>The server's version, such as "v1.31.2".</summary>
    public async Task<string> VersionAsync(CancellationToken cancellation)
    {
        using JsonDocument version = JsonDocument.Parse(await SendAsync(HttpMethod.Get, "version", null, null, cancellation).ConfigureAwait(false));
        return Text(version.RootElement, "gitVersion");
    }

    /// <summary>The JWKS that verifies service account tokens. By default every service account may read it.</summary>
    public Task<JsonNode> ServiceAccountKeysAsync(CancellationToken cancellation) => GetJsonAsync(KeySetPath, cancellation);

    public void Dispose() => _http.Dispose();

    internal async Task<JsonNode> GetJsonAsync(string path, CancellationToken cancellation)
    {
        byte[] body = await SendAsync(HttpMethod.Get, path, null, null, cancellation).ConfigureAwait(false);
        return JsonNode.Parse(body, documentOptions: ObjectDecoder.DocumentOptions)!;
    }

    /// <returns>Null for a path that is not found.</returns>
    internal async Task<byte[]?> FindAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            return await SendAsync(HttpMethod.Get, path, null, null, cancellationToken).ConfigureAwait(false);
        }
        catch (KubeApiException refused) when (refused.IsNotFound)
        {
            return null;
        }
    }

    internal Task<byte[]> MergeJsonAsync(string path, JsonObject patch, CancellationToken cancellation)
    {
        string query = $"?fieldManager={Uri.EscapeDataString(FieldManager)}";
        return SendAsync(HttpMethod.Patch, path + query, patch.ToJsonString(), "application/merge-patch+json", cancellation);
    }

    /// <exception cref="InvalidDataException">The list has an object that cannot be decoded.</exception>
    public static ResourceList<T> RequireReadable<T>(ResourceList<T> list)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        list.Unreadable is [var first, ..] ? throw Unreadable(first.Stub, first.Error) : list;

    private static InvalidDataException Unreadable(IKubernetesObject<V1ObjectMeta> stub, string error) =>
        new($"{stub.Kind} {ObjectKey.Of(stub)} cannot be read: {error}");

    internal static T Read<T>(KubeResource<T> resource, byte[] answer)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        using JsonDocument document = JsonDocument.Parse(answer, ObjectDecoder.DocumentOptions);
        T decoded = ObjectDecoder.Decode(resource, document.RootElement, out string? error);
        return error is null ? decoded : throw Unreadable(decoded, error);
    }

    private static WatchEvent<T> ReadEvent<T>(KubeResource<T> resource, string path, string line)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        using JsonDocument document = JsonDocument.Parse(line, ObjectDecoder.DocumentOptions);
        string type = Text(document.RootElement, "type");
        if (!document.RootElement.TryGetProperty("object", out JsonElement content))
        {
            throw new InvalidDataException($"GET {path}: the API server sent an event without an object");
        }

        if (type == "ERROR")
        {
            V1Status status = KubeJson.Deserialize<V1Status>(content);
            throw new KubeApiException("GET " + path, (HttpStatusCode)(status.Code ?? 500), status, "the watch failed");
        }

        WatchEventType change = type switch
        {
            "ADDED" => WatchEventType.Added,
            "MODIFIED" => WatchEventType.Modified,
            "DELETED" => WatchEventType.Deleted,
            "BOOKMARK" => WatchEventType.Bookmark,
            _ => throw new InvalidDataException($"GET {path}: the API server sent an event of the unknown type \"{type}\""),
        };
        return new WatchEvent<T>(change, ObjectDecoder.Decode(resource, content, out string? error), error);
    }

    private static string Text(JsonElement element, string name) =>
        element.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString() ?? "" : "";

    private async Task<ResourceList<T>> ReadListAsync<T>(
        KubeResource<T> resource, string path, Func<T, T?>? reduce, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        List<T> items = [];
        List<UnreadableObject<T>> unreadable = [];
        string page = path;
        while (true)
        {
            JsonElement metadata =
                await SendAsync(HttpMethod.Get, page, null, null, ReadPageAsync, cancellationToken).ConfigureAwait(false);
            if (Text(metadata, "continue") is not { Length: > 0 } continuation)
            {
                return new ResourceList<T>(items, Text(metadata, "resourceVersion")) { Unreadable = unreadable };
            }

            page = $"{path}&continue={Uri.EscapeDataString(continuation)}";
        }

        async Task<JsonElement> ReadPageAsync(HttpContent content, CancellationToken limit)
        {
            JsonElement? found = null;
            var reader = new JsonListReader("items", Add) { Other = (name, value) => found = name == "metadata" ? value.Clone() : found };
            await reader.ReadAsync(await content.ReadAsStreamAsync(limit).ConfigureAwait(false), limit).ConfigureAwait(false);
            return found ?? throw new InvalidDataException($"GET {path}: the response is not a list");
        }

        void Add(JsonElement item)
        {
            T decoded = ObjectDecoder.Decode(resource, item, out string? error);
            if (error is not null)
            {
                unreadable.Add(new UnreadableObject<T>(decoded, error));
            }
            else if ((reduce is null ? decoded : reduce(decoded)) is { } kept)
            {
                items.Add(kept);
            }
        }
    }

    private Task<byte[]> SendAsync(HttpMethod method, string path, string? body, string? mediaType, CancellationToken cancellation) =>
        SendAsync(method, path, body, mediaType, static (content, limit) => content.ReadAsByteArrayAsync(limit), cancellation);

    private async Task<TResult> SendAsync<TResult>(
        HttpMethod method,
        string path,
        string? body,
        string? mediaType,
        Func<HttpContent, CancellationToken, Task<TResult>> read,
        CancellationToken cancellation)
    {
        using var limit = new Deadline(RequestTimeout, _time, cancellation);
        try
        {
            using HttpResponseMessage answer = await RequestAsync(method, path, body, mediaType, limit.Token).ConfigureAwait(false);
            return await read(answer.Content, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException late) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"{method} {path}: no answer from the API server within {RequestTimeout.TotalSeconds:0} s", late);
        }
        finally
        {
            if (method != HttpMethod.Get)
            {
                Cache.Wrote(path);
            }
        }
    }

    private async Task<HttpResponseMessage> RequestAsync(HttpMethod method, string path, string? body, string? mediaType, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative));
        request.Version = HttpVersion.Version20;
        request.Headers.Accept.Add(
            new MediaTypeWithQualityHeaderValue(path == KeySetPath ? "application/jwk-set+json" : "application/json"));
        request.Headers.UserAgent.Add(new ProductInfoHeaderValue(FieldManager, null));
        if (body is not null)
        {
            request.Content = new StringContent(body, Encoding.UTF8, mediaType!);
        }

        await AuthenticateAsync(request, cancellation).ConfigureAwait(false);
        HttpResponseMessage answer = await TransmitAsync(request, cancellation).ConfigureAwait(false);
        if (answer.IsSuccessStatusCode)
        {
            return answer;
        }

        using (answer)
        {
            string text = await answer.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false);
            TimeSpan? retryAfter = answer.Headers.RetryAfter?.Delta ?? (answer.Headers.RetryAfter?.Date - answer.Headers.Date);
            throw new KubeApiException($"{method} {path}", answer.StatusCode, StatusOf(text), Shortened(text), retryAfter);
        }
    }

    /// <summary>A credential plugin or a token file can fail for a moment. For callers that is a failed request like any other.</summary>
    private async Task AuthenticateAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (_credentials is null)
        {
            return;
        }

        try
        {
            // The package ignores the cancellation token while a plugin runs, so SharedTokenProvider ends the wait.
            await _credentials.ProcessHttpRequestAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            throw new HttpRequestException("no credentials for the API server: " + FailureText.Of(failure), failure);
        }
    }

    /// <summary>Callers log only the message, which in .NET leaves out why a connection or a handshake has failed.</summary>
    private async Task<HttpResponseMessage> TransmitAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
        }
        catch (HttpRequestException failure) when (failure.InnerException is not null)
        {
            throw new HttpRequestException(failure.HttpRequestError, FailureText.Of(failure), failure.InnerException);
        }
    }

    private static V1Status? StatusOf(string text)
    {
        try
        {
            return KubeJson.Deserialize<V1Status>(text);
        }
        catch (JsonException)
        {
            // A proxy on the way, not the API server: the text itself is told.
            return null;
        }
    }

    private static string Shortened(string text) => text.Length <= ErrorTextCharactersMax ? text : text[..ErrorTextCharactersMax] + "...";
}
