// What the test build adds to the product: one format version, with fields and enumerated values.
namespace K8sConsul.Mesh;

public static partial class FormatVersions
{
    /// <summary>Far above the product's versions, so that it stays the highest.</summary>
    internal const FormatVersion Next = (FormatVersion)100;

    static FormatVersions() => All = [.. All, Next];
}

public sealed partial record IntentionSource
{
    [MeshField("SourceCIDR")]
    [Since(FormatVersions.Next)]
    public string SourceCidr { get; init; } = string.Empty;

    [Since(FormatVersions.Next, IsInformational = true)]
    public string Owner { get; init; } = string.Empty;
}

public sealed partial record ServiceIntentionsEntry
{
    [Since(FormatVersions.Next)]
    public bool RequireAudit { get; init; }
}

public sealed partial record ServiceDefaultsEntry
{
    [Since(FormatVersions.Next)]
    public int WarmupSeconds { get; init; }
}

public static partial class HttpMatchMethods
{
    static HttpMatchMethods() => All = All.With(FormatVersions.Next, "QUERY");
}

public static partial class ServiceProtocols
{
    static ServiceProtocols() => All = All.With(FormatVersions.Next, "http3");
}
