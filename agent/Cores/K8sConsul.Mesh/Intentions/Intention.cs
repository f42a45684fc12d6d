using System.Collections.ObjectModel;

namespace K8sConsul.Mesh;

/// <summary>One source of a <see cref="ServiceIntentionsEntry"/>, as <c>/v1/connect/intentions</c> shows it.</summary>
[MeshRecord]
[Since(FormatVersion.ServiceMesh)]
public sealed partial record Intention
{
    public const string Allow = "allow";
    public const string Deny = "deny";

    [MeshField("ID")]
    public string Id { get; init; } = string.Empty;

    public string Description { get; init; } = string.Empty;

    [MeshField("SourceNS", Always = true)]
    public string SourceNs { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public string SourceName { get; init; } = string.Empty;

    [MeshField("DestinationNS", Always = true)]
    public string DestinationNs { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public string DestinationName { get; init; } = string.Empty;

    public string SourcePartition { get; init; } = string.Empty;

    public string DestinationPartition { get; init; } = string.Empty;

    public string SourcePeer { get; init; } = string.Empty;

    public string SourceSamenessGroup { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public string SourceType { get; init; } = string.Empty;

    public string Action { get; init; } = string.Empty;

    public IReadOnlyList<IntentionPermission> Permissions { get; init; } = [];

    [MeshField("JWT")]
    public JwtRequirement? Jwt { get; init; }

    public IReadOnlyDictionary<string, string> Meta { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [MeshField(Always = true)]
    public int Precedence { get; init; }

    public DateTimeOffset? CreatedAt { get; init; }

    public DateTimeOffset? UpdatedAt { get; init; }

    /// <summary>Base64. Only intentions with an ID have one.</summary>
    public string Hash { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public ulong CreateIndex { get; init; }

    [MeshField(Always = true)]
    public ulong ModifyIndex { get; init; }
}
