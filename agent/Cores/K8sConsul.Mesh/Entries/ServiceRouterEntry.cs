using System.Collections.ObjectModel;

namespace K8sConsul.Mesh;

/// <summary>Routes HTTP requests for a service. The first matching route wins.</summary>
[MeshRecord]
[Since(FormatVersion.ServiceMesh)]
public sealed partial record ServiceRouterEntry : ConfigEntry
{
    public override string Kind => ConfigEntryKinds.ServiceRouter;

    [MeshField(Always = true)]
    public IReadOnlyList<ServiceRoute> Routes { get; init; } = [];

    public override IEnumerable<string> RelatedServices() => OtherServices(Routes.Select(static route => route.Destination?.Service));
}

[MeshRecord]
public sealed partial record ServiceRoute
{
    public ServiceRouteMatch? Match { get; init; }

    public ServiceRouteDestination? Destination { get; init; }
}

[MeshRecord]
public sealed partial record ServiceRouteMatch
{
    [MeshField("HTTP")]
    public HttpMatch? Http { get; init; }
}

[MeshRecord]
public sealed partial record ServiceRouteDestination : TenantReference
{
    public string Service { get; init; } = string.Empty;

    public string ServiceSubset { get; init; } = string.Empty;

    public string PrefixRewrite { get; init; } = string.Empty;

    [MeshField(AsText = true)]
    public TimeSpan RequestTimeout { get; init; }

    [MeshField(AsText = true)]
    public TimeSpan IdleTimeout { get; init; }

    /// <summary>Covers one attempt, to the end of its response. Zero is no timeout.</summary>
    [MeshField(AsText = true)]
    [Since(FormatVersion.Release24)]
    public TimeSpan AttemptTimeout { get; init; }

    /// <summary>Covers one attempt, to the headers of its response. It does not run while the caller sends. Zero is no timeout.</summary>
    [MeshField(AsText = true)]
    [Since(FormatVersion.Release25)]
    public TimeSpan ResponseHeaderTimeout { get; init; }

    public int NumRetries { get; init; }

    public bool RetryOnConnectFailure { get; init; }

    [Values(typeof(RetryOnConditions))]
    public IReadOnlyList<string> RetryOn { get; init; } = [];

    public IReadOnlyList<int> RetryOnStatusCodes { get; init; } = [];

    public HeaderModifiers? RequestHeaders { get; init; }

    public HeaderModifiers? ResponseHeaders { get; init; }
}

[MeshRecord]
public sealed partial record HeaderModifiers
{
    public IReadOnlyDictionary<string, string> Add { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    public IReadOnlyDictionary<string, string> Set { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    public IReadOnlyList<string> Remove { get; init; } = [];
}
