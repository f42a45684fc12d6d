namespace K8sConsul.Mesh;

/// <summary>The services that peered clusters may discover.</summary>
[MeshRecord]
[Since(FormatVersion.ExportedServices)]
public sealed partial record ExportedServicesEntry : ConfigEntry
{
    public const string EntryName = "default";

    public override string Kind => ConfigEntryKinds.ExportedServices;

    public IReadOnlyList<ServiceExport> Services { get; init; } = [];
}

[MeshRecord]
public sealed partial record ServiceExport
{
    [MeshField(Always = true)]
    public string Name { get; init; } = string.Empty;

    /// <summary>Clients may send <c>default</c> or <c>*</c>. Normalization clears both.</summary>
    public string Namespace { get; init; } = string.Empty;

    [MeshField(KeepEmpty = true)]
    public IReadOnlyList<ExportConsumer> Consumers { get; init; } = [];
}

[MeshRecord(Enterprise = "SamenessGroup")]
public sealed partial record ExportConsumer
{
    [MeshField(Alias = "PeerName")]
    public string Peer { get; init; } = string.Empty;
}
