namespace K8sConsul.Mesh;

/// <summary>Divides the HTTP requests for a service by weight.</summary>
[MeshRecord]
[Since(FormatVersion.ServiceMesh)]
public sealed partial record ServiceSplitterEntry : ConfigEntry
{
    public override string Kind => ConfigEntryKinds.ServiceSplitter;

    [MeshField(Always = true)]
    public IReadOnlyList<ServiceSplit> Splits { get; init; } = [];

    public override IEnumerable<string> RelatedServices() => OtherServices(Splits.Select(static split => split.Service));
}

[MeshRecord]
public sealed partial record ServiceSplit : TenantReference
{
    /// <summary>A percentage in steps of 0.01.</summary>
    [MeshField(Always = true)]
    public double Weight { get; init; }

    public string Service { get; init; } = string.Empty;

    public string ServiceSubset { get; init; } = string.Empty;

    public HeaderModifiers? RequestHeaders { get; init; }

    public HeaderModifiers? ResponseHeaders { get; init; }

    internal static double Round(double weight) => Math.Round(weight * 100, MidpointRounding.AwayFromZero) / 100;
}
