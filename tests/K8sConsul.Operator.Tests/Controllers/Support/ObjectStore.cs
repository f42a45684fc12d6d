using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;

namespace K8sConsul.Controllers.Tests.Support;

/// <summary>What an API server keeps: objects with versions, conflicts, generations, finalizers and the changes that watches tell.</summary>
/// <remarks>Paths are the API's, without a leading slash, and name one namespace. A stored object is never changed, only replaced.</remarks>
internal sealed class ObjectStore
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, JsonObject> _objects = new(StringComparer.Ordinal);
    private readonly List<(long Version, string Path, string Event)> _history = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _version;

    /// <summary>Null: there is none.</summary>
    public JsonNode? Read(string path)
    {
        lock (_lock)
        {
            return _objects.GetValueOrDefault(path)?.DeepClone();
        }
    }

    /// <summary>All objects below a path.</summary>
    public IReadOnlyList<JsonNode> List(string collection)
    {
        lock (_lock)
        {
            return [.. _objects.Where(pair => pair.Key.StartsWith(collection + "/", StringComparison.Ordinal)).Select(pair => pair.Value.DeepClone())];
        }
    }

    /// <summary>Ends when the object at a path is as the test wants it.</summary>
    public async Task UntilAsync(string path, Func<JsonNode?, bool> isReached)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                changed = _changed.Task;
            }

            if (isReached(Read(path)))
            {
                return;
            }

            await changed.WaitAsync(Eventually.Timeout);
        }
    }

    /// <summary>A request that is no watch.</summary>
    public (int Status, string Answer) Handle(string method, string path, string? body = null)
    {
        string[] parts = path.Split('/');
        int collectionParts = parts[0] == "api" ? 5 : 6;
        JsonObject? content = string.IsNullOrEmpty(body) ? null : JsonNode.Parse(body)!.AsObject();
        lock (_lock)
        {
            if (parts.Length == collectionParts)
            {
                return method == "POST" ? Create(path, content!) : Listed(path);
            }

            string key = string.Join('/', parts.Take(collectionParts + 1));
            return (method, _objects.GetValueOrDefault(key)) switch
            {
                (_, null) => Refused(404, "NotFound"),
                ("GET", { } current) => (200, current.ToJsonString()),
                ("PUT", { } current) => Replace(key, current, content!),
                ("PATCH", { } current) => Replace(key, current, Merged(current, content!)),
                ("DELETE", { } current) => Delete(key, current),
                _ => throw new UnreachableException(method),
            };
        }
    }

    /// <summary>Lines that tell the changes after a version.</summary>
    public async IAsyncEnumerable<string> WatchAsync(string collection, long after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (true)
        {
            (long Version, string Path, string Event)[] news;
            Task changed;
            lock (_lock)
            {
                changed = _changed.Task;
                news = [.. _history.Where(entry => entry.Version > after && entry.Path.StartsWith(collection + "/", StringComparison.Ordinal))];
            }

            foreach ((long version, _, string told) in news)
            {
                after = version;
                yield return told;
            }

            await changed.WaitAsync(cancellation);
        }
    }

    private static (int Status, string Answer) Refused(int code, string reason) =>
        (code, new JsonObject { ["kind"] = "Status", ["code"] = code, ["reason"] = reason, ["message"] = reason }.ToJsonString());

    /// <summary>RFC 7386.</summary>
    private static JsonObject Merged(JsonObject target, JsonObject patch)
    {
        JsonObject merged = target.DeepClone().AsObject();
        foreach ((string name, JsonNode? value) in patch)
        {
            if (value is null)
            {
                merged.Remove(name);
            }
            else
            {
                merged[name] = value is JsonObject inner ? Merged(merged[name] as JsonObject ?? [], inner) : value.DeepClone();
            }
        }

        return merged;
    }

    private static string SpecOf(JsonObject content) =>
        string.Join(',', content.Where(pair => pair.Key is not ("metadata" or "status")).Select(pair => pair.Value?.ToJsonString()));

    private (int Status, string Answer) Listed(string collection)
    {
        var metadata = new JsonObject { ["resourceVersion"] = _version.ToString(CultureInfo.InvariantCulture) };
        return (200, new JsonObject { ["metadata"] = metadata, ["items"] = new JsonArray([.. List(collection)]) }.ToJsonString());
    }

    private (int Status, string Answer) Create(string collection, JsonObject content)
    {
        JsonNode metadata = content["metadata"]!;
        string name = (string?)metadata["name"] ?? (string?)metadata["generateName"] + (_version + 1);
        if (_objects.ContainsKey($"{collection}/{name}"))
        {
            return Refused(409, "AlreadyExists");
        }

        metadata["name"] = name;
        metadata["uid"] = $"uid-{_version + 1}";
        metadata["generation"] = 1;
        return Store($"{collection}/{name}", content, "ADDED");
    }

    private (int Status, string Answer) Replace(string key, JsonObject current, JsonObject next)
    {
        JsonNode former = current["metadata"]!;
        JsonNode metadata = next["metadata"]!;
        if ((string?)metadata["resourceVersion"] is { } version && version != (string?)former["resourceVersion"])
        {
            return Refused(409, "Conflict");
        }

        metadata["uid"] = (string?)former["uid"];
        metadata["generation"] = (int)former["generation"]! + (SpecOf(current) == SpecOf(next) ? 0 : 1);
        bool isOver = metadata["deletionTimestamp"] is not null && metadata["finalizers"] is not JsonArray { Count: > 0 };
        return Store(key, next, isOver ? "DELETED" : "MODIFIED");
    }

    private (int Status, string Answer) Delete(string key, JsonObject current)
    {
        if (current["metadata"]!["finalizers"] is not JsonArray { Count: > 0 })
        {
            return Store(key, current.DeepClone().AsObject(), "DELETED");
        }

        var deletion = new JsonObject { ["metadata"] = new JsonObject { ["deletionTimestamp"] = "2026-03-01T12:00:00Z" } };
        return Store(key, Merged(current, deletion), "MODIFIED");
    }

    private (int Status, string Answer) Store(string key, JsonObject content, string type)
    {
        content["metadata"]!["resourceVersion"] = (++_version).ToString(CultureInfo.InvariantCulture);
        if (type == "DELETED")
        {
            _objects.Remove(key);
        }
        else
        {
            _objects[key] = content;
        }

        string text = content.ToJsonString();
        _history.Add((_version, key, $"{{\"type\":\"{type}\",\"object\":{text}}}"));
        _changed.SetResult();
        _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return (200, text);
    }
}
