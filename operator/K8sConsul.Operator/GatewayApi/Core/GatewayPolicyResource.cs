using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>A decoded GatewayPolicy. Its target is read leniently, so that an invalid policy closes what it was meant to guard.</summary>
internal sealed class GatewayPolicyResource
{
    private static readonly string[] _fields = ["targetRef", "default", "override"];
    private static readonly string[] _targetFields = ["group", "kind", "name", "namespace", "sectionName"];
    private static readonly string[] _backendFields = ["group", "kind", "name", "namespace", "port"];

    public GatewayPolicyResource(MeshResource resource)
    {
        JsonElement? target = MemberOf(resource.Spec, "targetRef");
        Source = resource;
        Gateway = new ObjectKey(TextOf(target, "namespace") ?? resource.Namespace(), TextOf(target, "name") ?? "");
        Listener = TextOf(target, "sectionName");
        try
        {
            (Default, DefaultBackend) = Decode(MemberOf(resource.Spec, "default"));
            (Override, OverrideBackend) = Decode(MemberOf(resource.Spec, "override"));
            Error = FindUnknown("spec", resource.Spec, _fields)
                ?? FindUnknown("spec.targetRef", target, _targetFields)
                ?? FindError(target);
        }
        catch (MeshFormatException invalid)
        {
            Error = invalid.Message;
        }
    }

    public MeshResource Source { get; }

    public ObjectKey Gateway { get; }

    /// <summary>Null for all listeners.</summary>
    public string? Listener { get; }

    /// <summary>Otherwise anyone could close or change the Gateway of another namespace.</summary>
    public bool IsInNamespaceOfGateway => Gateway.Namespace == Source.Namespace();

    public ListenerPolicy Default { get; } = new();

    public ListenerPolicy Override { get; } = new();

    /// <summary>The reference of the default's external authorization; null if it has none.</summary>
    public BackendReference? DefaultBackend { get; }

    /// <summary>The same for the override.</summary>
    public BackendReference? OverrideBackend { get; }

    /// <summary>Null if it is valid.</summary>
    public string? Error { get; }

    private static JsonElement? MemberOf(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } json && json.TryGetProperty(name, out JsonElement member) ? member : null;

    private static string? TextOf(JsonElement? parent, string name) =>
        MemberOf(parent, name) is { ValueKind: JsonValueKind.String } text && text.GetString() is { Length: > 0 } value ? value : null;

    /// <summary>In place of the field <c>service</c>, external authorization has a <c>backendRef</c>, to which grants apply.</summary>
    private static (ListenerPolicy Policy, BackendReference? Backend) Decode(JsonElement? json)
    {
        if (json is not { ValueKind: not JsonValueKind.Null } given)
        {
            return (new(), null);
        }

        BackendReference? backend = ReferenceOf(MemberOf(MemberOf(given, "externalAuth"), "backendRef"));
        if (backend is not null)
        {
            JsonNode rest = JsonNode.Parse(given.GetRawText())!;
            rest["externalAuth"]!.AsObject().Remove("backendRef");
            given = JsonElement.Parse(rest.ToJsonString());
        }

        ListenerPolicy policy = MeshTree.Decode<ListenerPolicy>(MeshJson.ToTree(given), strict: true);
        if (policy.ExternalAuth is not { } guard)
        {
            return (policy, null);
        }

        return backend is { Name: { } name } && guard.Service.Length == 0
            ? (policy with { ExternalAuth = guard with { Service = name } }, backend)
            : throw new MeshFormatException("externalAuth needs a backendRef with a name, and takes no service");
    }

    private static BackendReference? ReferenceOf(JsonElement? json)
    {
        if (FindUnknown("externalAuth.backendRef", json, _backendFields) is { } unknown)
        {
            throw new MeshFormatException(unknown);
        }

        int? port = MemberOf(json, "port") is { ValueKind: JsonValueKind.Number } given && given.TryGetInt32(out int value) ? value : null;
        return json is null ? null : new BackendReference(
            TextOf(json, "group"), TextOf(json, "kind"), TextOf(json, "namespace"), TextOf(json, "name"), port, Weight: null, Filters: []);
    }

    private static string? FindUnknown(string path, JsonElement? parent, string[] known)
    {
        IEnumerable<string> names = parent is { ValueKind: JsonValueKind.Object } json ? json.EnumerateObject().Select(it => it.Name) : [];
        return names.Except(known, StringComparer.Ordinal).FirstOrDefault() is { } name ? $"unknown field \"{path}.{name}\"" : null;
    }

    private string? FindError(JsonElement? target)
    {
        if (TextOf(target, "kind") is not (null or KubeGateway.KindName))
        {
            return "its target must be a Gateway";
        }

        if (Default.Jwt is { Providers.Count: 0 } || Override.Jwt is { Providers.Count: 0 })
        {
            return "jwt needs providers";
        }

        return Default.Restricts() || Override.Restricts()
            ? Default.FindError() ?? Override.FindError()
            : "it needs jwt, allowedAddresses or externalAuth, in default or in override";
    }
}
