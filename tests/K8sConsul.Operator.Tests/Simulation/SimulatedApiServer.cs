using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using System.Web;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>An API server without a socket. It validates nothing, and a watch begins at the present version.</summary>
internal sealed class SimulatedApiServer(TimeProvider time) : HttpMessageHandler
{
    public const string Namespace = "default";
    public const string TemplateGeneration = "deprecated.daemonset.template.generation";

    private readonly SortedDictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly List<SimulatedWatch> _watches = [];
    private readonly Lock _lock = new();

    /// <summary>Grows with each change.</summary>
    public long Version { get; private set; }

    /// <summary>Gets the name of each pod that a client deletes. The pod stays until its kubelet has stopped it.</summary>
    public Action<string> OnPodDeletion { get; set; } = static _ => { };

    /// <summary>Whether the disruption budget lets the pod of this name be evicted.</summary>
    public Func<string, bool> AllowsEviction { get; set; } = static _ => true;

    /// <summary>Returns why a pod would be refused, or null.</summary>
    public Func<V1PodSpec, string?> Admission { get; set; } = static _ => null;

    /// <summary>The client has the role of release 2.4, which may neither create nor evict pods.</summary>
    public bool HasOldRole { get; set; }

    /// <summary>Why a dry run cannot create a workload, or null.</summary>
    public string? CreationRefusal { get; set; }

    /// <summary>Called when a client's write has had its effect.</summary>
    public Action OnWrite { get; set; } = static () => { };

    /// <summary>Changes each response, to plant a fault in what the operator sees.</summary>
    public Func<string, string> Distort { get; set; } = static text => text;

    /// <summary>The label selector of each list.</summary>
    public List<string> Lists { get; } = [];

    public KubeApi Connect() => new(new HttpClient(this, disposeHandler: false) { BaseAddress = new Uri("http://api.invalid/") }, "test");

    /// <returns>An object that callers share, and must not change.</returns>
    public T? Find<T>(KubeResource<T> resource, string name)
        where T : class, IKubernetesObject<V1ObjectMeta> => _entries.GetValueOrDefault(resource.Path(Namespace, name))?.As<T>();

    public JsonObject? FindJson<T>(KubeResource<T> resource, string name)
        where T : class, IKubernetesObject<V1ObjectMeta> => _entries.GetValueOrDefault(resource.Path(Namespace, name))?.Json;

    public string[] NamesOf<T>(KubeResource<T> resource)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        string prefix = resource.Path(Namespace) + "/";
        return [.. _entries.Keys.Where(path => path.StartsWith(prefix, StringComparison.Ordinal)).Select(path => path[prefix.Length..])];
    }

    /// <summary>Creates or replaces an object, with its status.</summary>
    public void Put<T>(KubeResource<T> resource, T content)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        content.Metadata.NamespaceProperty = Namespace;
        Store(resource.Path(Namespace, content.Metadata.Name), ToJson(content));
    }

    public void Patch<T>(KubeResource<T> resource, string name, JsonObject patch)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        string path = resource.Path(Namespace, name);
        Store(path, Merged(_entries[path].Json, patch, applied: null));
    }

    public void Remove<T>(KubeResource<T> resource, string name)
        where T : class, IKubernetesObject<V1ObjectMeta> => Remove(resource.Path(Namespace, name));

    public async Task DeliverChangesAsync()
    {
        foreach (SimulatedWatch watch in _watches.ToArray())
        {
            if (!await watch.DeliverAsync())
            {
                _watches.Remove(watch);
            }
        }
    }

    public static JsonObject ToJson(object content) => JsonNode.Parse(KubeJson.Serialize(content))!.AsObject();

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        string? body = request.Content is null ? null : await request.Content.ReadAsStringAsync(cancellationToken);
        lock (_lock)
        {
            if (request.RequestUri is { } uri && uri.Query.StartsWith("?watch=", StringComparison.Ordinal))
            {
                _watches.Add(new SimulatedWatch(FilterOf(uri)));
                return new HttpResponseMessage(HttpStatusCode.OK) { Content = _watches[^1].Open() };
            }

            (HttpStatusCode code, string text) = Handle(request, body is null ? [] : JsonNode.Parse(body)!.AsObject());
            if (request.Method != HttpMethod.Get)
            {
                OnWrite();
            }

            return new HttpResponseMessage(code) { Content = new StringContent(Distort(text)) };
        }
    }

    private (HttpStatusCode, string) Handle(HttpRequestMessage request, JsonObject body)
    {
        Uri uri = request.RequestUri!;
        string[] parts = uri.AbsolutePath.TrimStart('/').Split('/');
        int plural = parts[0] == "api" ? 2 : 3;
        if (parts.Length > plural + 2 && parts[plural] == "namespaces")
        {
            plural += 2;
        }

        string path = string.Join('/', parts.Take(plural + 2));
        if (parts[plural] == KubeResources.Pods.Plural && request.Method == HttpMethod.Post)
        {
            return PostPod(path, body, isEviction: parts[^1] == "eviction");
        }

        if (parts.Length == plural + 1)
        {
            if (uri.Query.Contains("dryRun", StringComparison.Ordinal))
            {
                return CreationRefusal is { } refusal
                    ? Refusal(HttpStatusCode.UnprocessableEntity, refusal)
                    : (HttpStatusCode.Created, body.ToJsonString());
            }

            return request.Method == HttpMethod.Post ? Create(path, body) : List(uri);
        }

        Entry? live = _entries.GetValueOrDefault(path);
        if (request.Content?.Headers.ContentType?.MediaType == "application/apply-patch+yaml")
        {
            return uri.Query.Contains("dryRun", StringComparison.Ordinal)
                ? (HttpStatusCode.OK, body.ToJsonString())
                : Apply(path, live, body, isStatus: parts.Length > plural + 2);
        }

        if (live is null)
        {
            return Refusal(HttpStatusCode.NotFound);
        }

        if (Differs(body["metadata"], live, "resourceVersion") || Differs(body["preconditions"], live, "uid"))
        {
            return Refusal(HttpStatusCode.Conflict);
        }

        return request.Method.Method switch
        {
            "GET" => (HttpStatusCode.OK, live.Text),
            "PATCH" => (HttpStatusCode.OK, Store(path, Merged(live.Json, body, applied: null)).Text),
            "DELETE" => Delete(path, live, parts[plural], (string?)body["propagationPolicy"]),
            _ => throw new UnreachableException($"{request.Method} {path}"),
        };
    }

    private (HttpStatusCode, string) Create(string collection, JsonObject body)
    {
        JsonNode metadata = body["metadata"]!;
        metadata["name"] ??= $"{metadata["generateName"]}{Version}";
        string path = $"{collection}/{metadata["name"]}";
        return _entries.ContainsKey(path) ? Refusal(HttpStatusCode.Conflict) : (HttpStatusCode.Created, Store(path, body).Text);
    }

    /// <summary>The operator creates a pod only as a dry run.</summary>
    private (HttpStatusCode, string) PostPod(string path, JsonObject body, bool isEviction)
    {
        if (HasOldRole)
        {
            return Refusal(HttpStatusCode.Forbidden, "pods is forbidden: User operator cannot create resource pods");
        }

        if (!isEviction)
        {
            return Admission(KubeJson.Deserialize<V1Pod>(body.ToJsonString()).Spec) is { } refusal
                ? Refusal(HttpStatusCode.Forbidden, refusal)
                : (HttpStatusCode.Created, body.ToJsonString());
        }

        return AllowsEviction((string)body["metadata"]!["name"]!)
            ? Delete(path, _entries[path], KubeResources.Pods.Plural, propagation: null)
            : Refusal(HttpStatusCode.TooManyRequests);
    }

    private (HttpStatusCode, string) List(Uri uri)
    {
        Lists.Add(SelectorOf(uri));
        Func<string, JsonObject, bool> selects = FilterOf(uri);
        IEnumerable<string> items = _entries.Where(pair => selects(pair.Key, pair.Value.Json)).Select(static pair => pair.Value.Text);
        return (HttpStatusCode.OK, $$"""{"metadata": {"resourceVersion": "{{Version}}"}, "items": [{{string.Join(',', items)}}]}""");
    }

    private static string SelectorOf(Uri uri) => HttpUtility.ParseQueryString(uri.Query)["labelSelector"] ?? "";

    private static Func<string, JsonObject, bool> FilterOf(Uri uri)
    {
        string prefix = uri.AbsolutePath.TrimStart('/') + "/";
        string[][] terms = [.. SelectorOf(uri).Split(',', StringSplitOptions.RemoveEmptyEntries).Select(static term => term.Split('='))];
        return (path, content) => path.StartsWith(prefix, StringComparison.Ordinal)
            && terms.All(term => (string?)content["metadata"]!["labels"]?[term[0]] == term[1]);
    }

    private (HttpStatusCode, string) Apply(string path, Entry? live, JsonObject body, bool isStatus)
    {
        if (isStatus)
        {
            JsonObject next = live!.Json.DeepClone().AsObject();
            next["status"] = body["status"]!.DeepClone();
            return (HttpStatusCode.OK, Store(path, next).Text);
        }

        Entry stored = Store(path, Merged(live?.Json ?? [], body, live?.Applied));
        stored.Applied = body;
        return (HttpStatusCode.OK, stored.Text);
    }

    private (HttpStatusCode, string) Delete(string path, Entry live, string plural, string? propagation)
    {
        JsonNode metadata = live.Json["metadata"]!;
        if (plural == KubeResources.Pods.Plural)
        {
            OnPodDeletion((string)metadata["name"]!);
        }
        else if (propagation == "Foreground" || metadata["finalizers"] is not null)
        {
            JsonObject next = live.Json.DeepClone().AsObject();
            next["metadata"]!["deletionTimestamp"] ??= time.GetUtcNow().UtcDateTime;
            Store(path, next);
        }
        else
        {
            Remove(path);
        }

        return (HttpStatusCode.OK, live.Text);
    }

    private Entry Store(string path, JsonObject content)
    {
        Entry? live = _entries.GetValueOrDefault(path);
        if (live is not null && JsonNode.DeepEquals(live.Json, content))
        {
            return live;
        }

        JsonNode? former = live?.Json["metadata"];
        JsonNode metadata = content["metadata"]!;
        bool hasSameSpec = live is not null && JsonNode.DeepEquals(live.Json["spec"], content["spec"]);
        metadata["resourceVersion"] = (++Version).ToString(CultureInfo.InvariantCulture);
        metadata["generation"] = ((long?)former?["generation"] ?? 0) + (hasSameSpec ? 0 : 1);
        metadata["uid"] = (string?)former?["uid"] ?? $"uid-{Version}";
        metadata["creationTimestamp"] = former?["creationTimestamp"]!.DeepClone() ?? time.GetUtcNow().UtcDateTime;
        if ((string?)content["kind"] == KubeResources.DaemonSets.Kind)
        {
            bool hasSameTemplate = JsonNode.DeepEquals(live?.Json["spec"]!["template"], content["spec"]!["template"]);
            metadata["annotations"] ??= new JsonObject();
            metadata["annotations"]![TemplateGeneration] =
                hasSameTemplate ? (string?)former!["annotations"]![TemplateGeneration] : metadata["generation"]!.ToString();
        }

        _watches.ForEach(watch => watch.Note(live is null ? "ADDED" : "MODIFIED", path, content));
        return _entries[path] = new Entry(content) { Applied = live?.Applied };
    }

    private void Remove(string path)
    {
        if (_entries.Remove(path, out Entry? removed))
        {
            _watches.ForEach(watch => watch.Note("DELETED", path, removed.Json));
        }

        Version++;
    }

    /// <summary>A merge patch (RFC 7386). Like a server-side apply, it also removes what only the last apply had.</summary>
    private static JsonObject Merged(JsonObject target, JsonObject patch, JsonObject? applied)
    {
        JsonObject merged = [];
        foreach ((string name, JsonNode? value) in target)
        {
            if (!patch.ContainsKey(name) && applied?.ContainsKey(name) != true)
            {
                merged[name] = value?.DeepClone();
            }
        }

        foreach ((string name, JsonNode? value) in patch.Where(static pair => pair.Value is not null))
        {
            merged[name] = value is JsonObject inner
                ? Merged(target[name] as JsonObject ?? [], inner, applied?[name] as JsonObject)
                : value!.DeepClone();
        }

        return merged;
    }

    private static bool Differs(JsonNode? precondition, Entry live, string field) =>
        (string?)precondition?[field] is { } expected && expected != (string?)live.Json["metadata"]![field];

    private static (HttpStatusCode, string) Refusal(HttpStatusCode code, string? message = null) =>
        (code, $$"""{"kind": "Status", "reason": "{{code}}", "message": "{{message ?? code.ToString()}}"}""");

    private sealed class Entry(JsonObject json)
    {
        private object? _typed;

        public JsonObject Json { get; } = json;

        public string Text { get; } = json.ToJsonString();

        public JsonObject? Applied { get; set; }

        public T As<T>() => (T)(_typed ??= KubeJson.Deserialize<T>(Text)!);
    }
}
