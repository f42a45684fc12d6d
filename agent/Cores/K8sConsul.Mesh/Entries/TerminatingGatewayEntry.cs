namespace K8sConsul.Mesh;

/// <summary>The services outside the mesh that a gateway represents.</summary>
[MeshRecord]
[Since(FormatVersion.ServiceMesh)]
public sealed partial record TerminatingGatewayEntry : ConfigEntry
{
    public override string Kind => ConfigEntryKinds.TerminatingGateway;

    [MeshField(Always = true)]
    public IReadOnlyList<LinkedService> Services { get; init; } = [];
}

[MeshRecord]
public sealed partial record LinkedService : TenantReference
{
    public string Name { get; init; } = string.Empty;

    [MeshField("CAFile")]
    public string CaFile { get; init; } = string.Empty;

    public string CertFile { get; init; } = string.Empty;

    public string KeyFile { get; init; } = string.Empty;

    [MeshField("SNI")]
    public string Sni { get; init; } = string.Empty;

    public bool DisableAutoHostRewrite { get; init; }
}
