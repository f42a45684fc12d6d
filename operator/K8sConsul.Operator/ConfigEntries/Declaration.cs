using System.Text.Json;
using System.Text.Json.Nodes;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>A resource, and the object in Consul that it declares.</summary>
/// <param name="DecodeError">Why the resource has only its metadata; null if it is complete.</param>
public sealed record Declaration(ResourceKind Kind, MeshResource Resource, string? DecodeError = null)
{
    public ObjectKey Key => ObjectKey.Of(Resource);

    public bool IsDeleting => Resource.Metadata.DeletionTimestamp is not null;

    /// <summary>The name of the config entry, or NODE/SERVICE-ID. Also known for most invalid specs, which keep their claim.</summary>
    public string Target =>
        Kind == ResourceKind.Intentions ? Text("destination", "name") ?? ""
        : Kind == ResourceKind.Registration ? InstanceName(Text("node"), Text("service", "id") ?? Text("service", "name"))
        : Resource.Metadata.Name;

    /// <summary>The catalog ignores case.</summary>
    public static string InstanceName(string? node, string? serviceId) => $"{node}/{serviceId}".ToLowerInvariant();

    /// <exception cref="ReconcileException">The resource is unreadable, or has an unknown field beside its spec.</exception>
    public JsonObject CopySpec()
    {
        if (DecodeError is not null)
        {
            throw ReconcileException.InvalidSpec(DecodeError);
        }

        if (Resource.UnknownFields?.Keys.FirstOrDefault() is { } unknown)
        {
            throw ReconcileException.InvalidSpec($"unknown field \"{unknown}\" outside of spec");
        }

        return Resource.Spec is { ValueKind: JsonValueKind.Object } spec ? JsonObject.Create(spec)! : [];
    }

    private string? Text(params ReadOnlySpan<string> path)
    {
        JsonElement value = Resource.Spec.GetValueOrDefault();
        foreach (string name in path)
        {
            value = value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out JsonElement field) ? field : default;
        }

        return value.ValueKind == JsonValueKind.String && value.GetString() is { Length: > 0 } text ? text : null;
    }
}
