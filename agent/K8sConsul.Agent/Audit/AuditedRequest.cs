using K8sConsul.Api;

namespace K8sConsul.Agent.Audit;

/// <summary>What both events say about a request.</summary>
/// <param name="Endpoint">The path: bounded, and without secrets.</param>
/// <param name="Query">Bounded, and without secrets.</param>
/// <param name="RemoteAddress">The caller. For a forwarded request, it is only what the sending agent claims.</param>
internal sealed record AuditedRequest(string Method, string Endpoint, string Query, string RemoteAddress)
{
    private const string Hidden = "<hidden>";

    public string UserAgent { get; init; } = string.Empty;

    public string Host { get; init; } = string.Empty;

    /// <summary>The agent that forwarded the request; null for one that came by HTTP. Only its address is known for certain.</summary>
    public (string Address, string Node, string Datacenter)? Via { get; init; }

    /// <summary>A caller may repeat its own secret where a name belongs, as in <c>/v1/kv/tokens/SECRET</c>.</summary>
    /// <param name="secret">One that is shorter than a UUID is left alone, because it could be a part of any name.</param>
    public static string Hide(string text, string secret) =>
        secret.Length < Uuid.Length ? text : text.Replace(secret, Hidden, StringComparison.Ordinal);

    public AuditedRequest Without(string secret) => this with { Endpoint = Hide(Endpoint, secret), Query = Hide(Query, secret) };
}
