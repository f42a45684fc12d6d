using K8sConsul.Mesh.Rules;
using static K8sConsul.Go.GoText;
using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh;

/// <summary>Validates a <c>jwt-provider</c> entry.</summary>
public static class JwtProviderRules
{
    private const int LocationsMax = 8;
    private const int AudiencesMax = 64;

    /// <summary>A remembered signature takes about 50 bytes.</summary>
    private const int CacheSizeMax = 100_000;

    /// <summary>The proxy removes and sets the headers that a provider names, and requests need these.</summary>
    private static readonly string[] _reservedHeaders =
        ["host", "connection", "content-length", "transfer-encoding", "upgrade", "te", "x-forwarded-client-cert"];

    public static string? Validate(JwtProviderSpec spec) =>
        JwksRules.Validate(spec.JsonWebKeySet)
        ?? Name("Issuer", spec.Issuer)
        ?? When(spec.Audiences.Count > AudiencesMax, $"a provider can have at most {AudiencesMax} audiences")
        ?? Each(spec.Audiences, static audience => Name("Audiences", audience))
        ?? When(spec.Locations.Count > LocationsMax, $"a provider can have at most {LocationsMax} locations")
        ?? Each(spec.Locations, static (location, i) => Within($"Locations[{i}]: ", Location(location)))
        ?? (spec.Forwarding is { } forwarding ? Within("Forwarding.HeaderName: ", PayloadHeader(forwarding.HeaderName, spec)) : null)
        ?? NotNegative("ClockSkewSeconds", spec.ClockSkewSeconds)
        ?? Between("CacheConfig.Size", spec.CacheConfig?.Size, 0, CacheSizeMax);

    private static string? Location(JwtLocation location) => location switch
    {
        { Header: { } header, QueryParam: null, Cookie: null } => Header(header.Name) ?? Name("ValuePrefix", header.ValuePrefix),
        { Header: null, QueryParam: { } parameter, Cookie: null } => Named(parameter),
        { Header: null, QueryParam: null, Cookie: { } cookie } => Named(cookie),
        _ => "must set exactly one of: JWT location header, query param or cookie",
    };

    private static string? Named(JwtNamedLocation location) =>
        When(location.Name.Length == 0, "Name is required") ?? Name("Name", location.Name);

    /// <summary>The header is removed from each request before the proxy looks for a token.</summary>
    private static string? PayloadHeader(string name, JwtProviderSpec spec)
    {
        IEnumerable<string?> sources = spec.Locations
            .Select(static location => location.Cookie is null ? location.Header?.Name : "Cookie")
            .DefaultIfEmpty("Authorization");
        return Header(name) ?? When(sources.Contains(name, StringComparer.OrdinalIgnoreCase), "the token itself comes in this header");
    }

    private static string? Header(string name) =>
        Name("the header's name", name)
        ?? HttpRules.HeaderName(name)
        ?? When(_reservedHeaders.Contains(name, StringComparer.OrdinalIgnoreCase), $"the header {Quote(name)} cannot be used");
}
