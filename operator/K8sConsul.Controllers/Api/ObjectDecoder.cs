using System.Text.Json;
using k8s;
using k8s.Models;

namespace K8sConsul.Controllers.Api;

/// <summary>Decodes objects one by one, so that an object that does not fit its type affects no other.</summary>
internal static class ObjectDecoder
{
    /// <summary>The API server stores objects of up to 10,000 levels; a list or an event adds a few.</summary>
    public static JsonDocumentOptions DocumentOptions { get; } = new() { MaxDepth = 10_100 };

    /// <param name="error">Null, or why the result has only the metadata of the object.</param>
    public static T Decode<T>(KubeResource<T> resource, JsonElement json, out string? error)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            error = null;
            return WithKind(resource, KubernetesJson.Deserialize<T>(json));
        }
        catch (Exception invalid) when (invalid is not OutOfMemoryException)
        {
            // The converters of quantities and times throw exceptions of many types.
            JsonElement metadata = json.GetProperty("metadata");
            if (metadata.TryGetProperty("managedFields", out JsonElement fields) && fields.ValueKind == JsonValueKind.Array
                && fields.GetArrayLength() > 0)
            {
                // They are nested more deeply than the object, and would hide the field that is at fault.
                string text = json.GetRawText().Replace(fields.GetRawText(), "[]", StringComparison.Ordinal);
                using JsonDocument reduced = JsonDocument.Parse(text, DocumentOptions);
                return Decode(resource, reduced.RootElement, out error);
            }

            error = invalid is JsonException { Path.Length: > 2 } at
                ? $"{at.Path[2..]}: {invalid.InnerException?.Message ?? "invalid value"}"
                : invalid.Message;
            return WithKind(resource, KubernetesJson.Deserialize<T>($"{{\"metadata\": {metadata.GetRawText()}}}"));
        }
    }

    /// <summary>Items of a list lack their kind; an apply and an Event need it.</summary>
    public static T WithKind<T>(KubeResource<T> resource, T entity)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        entity.ApiVersion = resource.ApiVersion;
        entity.Kind = resource.Kind;
        entity.Metadata ??= new V1ObjectMeta();
        return entity;
    }
}
