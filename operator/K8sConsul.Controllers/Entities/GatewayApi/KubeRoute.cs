using System.Text.Json;
using System.Text.Json.Serialization;

namespace K8sConsul.Entities.GatewayApi;

/// <summary>A route of any kind. The others have a subset of an HTTPRoute's fields, except for the method of a GRPCRoute's match.</summary>
public sealed class KubeRoute : GatewayApiObject
{
    public const string HttpKind = "HTTPRoute";
    public const string GrpcKind = "GRPCRoute";
    public const string TlsKind = "TLSRoute";
    public const string TcpKind = "TCPRoute";

    public KubeRouteSpec Spec { get; set; } = new(null, null, null);

    public KubeRouteStatus? Status { get; set; }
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
    MirrorSpec? RequestMirror,
    CorsSpec? Cors,
    TargetReference? ExtensionRef,
    ExternalAuthSpec? ExternalAuth);

/// <summary>From the API's experimental channel, whose fields may still change.</summary>
public sealed class ExternalAuthSpec : OpenPart
{
    public string? Protocol { get; set; }

    public BackendReference? BackendRef { get; set; }

    public HttpAuthSpec? Http { get; set; }

    public ForwardBodySpec? ForwardBody { get; set; }
}

public sealed class HttpAuthSpec : OpenPart
{
    public string? Path { get; set; }

    public IReadOnlyList<string>? AllowedHeaders { get; set; }

    public IReadOnlyList<string>? AllowedResponseHeaders { get; set; }
}

public sealed record ForwardBodySpec(int? MaxSize);

public sealed record MirrorSpec(BackendReference? BackendRef, int? Percent, FractionSpec? Fraction);

public sealed record FractionSpec(int Numerator, int? Denominator);

public sealed record CorsSpec(
    IReadOnlyList<string>? AllowOrigins,
    bool? AllowCredentials,
    IReadOnlyList<string>? AllowMethods,
    IReadOnlyList<string>? AllowHeaders,
    IReadOnlyList<string>? ExposeHeaders,
    int? MaxAge);

public sealed record HeaderFilterSpec(IReadOnlyList<HeaderSpec>? Set, IReadOnlyList<HeaderSpec>? Add, IReadOnlyList<string>? Remove);

public sealed record HeaderSpec(string? Name, string? Value);

public sealed record RedirectSpec(string? Scheme, string? Hostname, PathModifierSpec? Path, int? Port, int? StatusCode);

public sealed record RewriteSpec(string? Hostname, PathModifierSpec? Path);

public sealed record PathModifierSpec(string? Type, string? ReplaceFullPath, string? ReplacePrefixMatch);

public sealed record KubeRouteStatus(IReadOnlyList<RouteParentStatus>? Parents);

public sealed class RouteParentStatus : ControllerStatus
{
    public TargetReference? ParentRef { get; set; }

    public override TargetReference? Subject() => ParentRef;
}
