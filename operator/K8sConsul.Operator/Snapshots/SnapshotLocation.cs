using K8sConsul.Entities;

namespace K8sConsul.Operator.Snapshots;

/// <summary>Where the snapshots of a backup are.</summary>
public abstract record SnapshotLocation;

public sealed record VolumeLocation(string ClaimName) : SnapshotLocation;

/// <param name="Namespace">That of the backup. It is part of the key, because names are unique only within a namespace.</param>
public sealed record BucketLocation(S3Spec S3, string Namespace) : SnapshotLocation
{
    public string Folder => $"{S3.Prefix?.Trim('/')}/{Namespace}".TrimStart('/');
}
