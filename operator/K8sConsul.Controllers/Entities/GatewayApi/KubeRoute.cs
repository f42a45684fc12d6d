using System.Text.Json;
using System.Text.Json.Serialization;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Entities.GatewayApi;

/// <summary>An HTTPRoute or a GRPCRoute. The fields of the second are a subset of the first's, except for the method of a match.</summary>
public sealed class KubeRoute : GatewayApiObject
{
    public const string HttpKind = "HTTPRoute";
    public const string GrpcKind = "GRPCRoute";

    public KubeRouteSpec Spec { get; set; } = new(null, null, null);

    public KubeRouteStatus? Status { get; set; }

    /// <returns>The Gateway that a parent reference names, or null if it names another kind.</returns>
    public ObjectKey? GatewayOf(TargetReference? parent) =>
        parent is { Group: null or Group, Kind: null or KubeGateway.KindName, Name: { } name }
            ? new ObjectKey(parent.Namespace ?? Metadata.NamespaceProperty, name)
            : null;
}

public sealed record KubeRouteSpec(
    IReadOnlyList<TargetReference>? ParentRefs, IReadOnlyList<string>? Hostnames, IReadOnlyList<RuleSpec>? Rules);

/// <summary>A part that keeps the fields that the operator does not know, so that it can refuse or preserve them.</summary>
public abstract class OpenPart
{
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? UnknownFields { get; set; }
}

public sealed class RuleSpec : OpenPart
{
    public string? Name { get; set; }

    public IReadOnlyList<MatchSpec> Matches { get; set; } = [];

    public IReadOnlyList<FilterSpec> Filters { get; set; } = [];

    public IReadOnlyList<BackendReference> BackendRefs { get; set; } = [];

    public TimeoutsSpec? Timeouts { get; set; }
}

public sealed class MatchSpec : OpenPart
{
    public ValueMatch? Path { get; set; }

    public IReadOnlyList<ValueMatch> Headers { get; set; } = [];

    public IReadOnlyList<ValueMatch> QueryParams { get; set; } = [];

    /// <summary>A string in an HTTPRoute, and a <see cref="GrpcMethodMatch"/> in a GRPCRoute.</summary>
    public JsonElement? Method { get; set; }
}

public sealed record ValueMatch(string? Type, string? Name, string? Value);

public sealed record GrpcMethodMatch(string? Type, string? Service, string? Method);

public sealed record TimeoutsSpec(string? Request, string? BackendRequest);

public sealed record BackendReference(
    string? Group, string? Kind, string? Namespace, string? Name, int? Port, int? Weight, IReadOnlyList<FilterSpec>? Filters);

public sealed record FilterSpec(
    string? Type,
    HeaderFilterSpec? RequestHeaderModifier,
    HeaderFilterSpec? ResponseHeaderModifier,
    RedirectSpec? RequestRedirect,
    RewriteSpec? UrlRewrite,
    TargetReference? ExtensionRef);

public sealed record HeaderFilterSpec(IReadOnlyList<HeaderSpec>? Set, IReadOnlyList<HeaderSpec>? Add, IReadOnlyList<string>? Remove);

public sealed record HeaderSpec(string? Name, string? Value);

public sealed record RedirectSpec(string? Scheme, string? Hostname, PathModifierSpec? Path, int? Port, int? StatusCode);

public sealed record RewriteSpec(string? Hostname, PathModifierSpec? Path);

public sealed record PathModifierSpec(string? Type, string? ReplaceFullPath, string? ReplacePrefixMatch);

public sealed record KubeRouteStatus(IReadOnlyList<RouteParentStatus>? Parents);

/// <summary>The list of these is shared with other controllers, whose entries must be written back as they were read.</summary>
public sealed class RouteParentStatus : OpenPart
{
    public TargetReference? ParentRef { get; set; }

    public string? ControllerName { get; set; }

    public IList<V1Condition>? Conditions { get; set; }
}
