namespace K8sConsul.Mesh;

/// <summary>The fields of a <c>jwt-provider</c> entry.</summary>
[MeshRecord]
public sealed partial record JwtProviderSpec
{
    /// <summary>Those of RFC 6750.</summary>
    public static IReadOnlyList<JwtLocation> DefaultLocations { get; } =
    [
        new() { Header = new() { Name = "Authorization", ValuePrefix = "Bearer " } },
        new() { QueryParam = new() { Name = "access_token" } },
    ];

    [MeshField("JSONWebKeySet")]
    public JwksSource? JsonWebKeySet { get; init; }

    /// <summary>A token's <c>iss</c> must be this, unless it is empty.</summary>
    public string Issuer { get; init; } = string.Empty;

    /// <summary>A token's <c>aud</c> must have one of these, unless there are none.</summary>
    public IReadOnlyList<string> Audiences { get; init; } = [];

    /// <summary>By default the header <c>Authorization</c> with the scheme Bearer, and the query parameter <c>access_token</c>.</summary>
    public IReadOnlyList<JwtLocation> Locations { get; init; } = [];

    public JwtForwarding? Forwarding { get; init; }

    /// <summary>The tolerance for <c>exp</c> and <c>nbf</c>. Zero means 30.</summary>
    public int ClockSkewSeconds { get; init; }

    public JwtCacheConfig? CacheConfig { get; init; }
}
