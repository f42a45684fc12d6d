using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Entities;

/// <summary>Snapshots of a cluster's data, taken once or on a schedule, and kept on a volume or in S3.</summary>
[CustomResource("consulbackups", "consulbackup", ShortNames = ["cbk"])]
[PrinterColumn("Cluster", "string", ".spec.cluster", "The cluster that is backed up")]
[PrinterColumn("Schedule", "string", ".spec.schedule", "When it is; empty: once")]
[PrinterColumn("Last", "date", ".status.lastSuccess", "The last successful snapshot")]
[PrinterColumn("Phase", "string", ".status.phase", "What is going on")]
[PrinterColumn("Message", "string", ".status.message", "Why it failed", Priority = 1)]
public sealed class ConsulBackup : IKubernetesObject<V1ObjectMeta>
{
    public static KubeResource<ConsulBackup> Resource { get; } = new("k8sconsul.io", "v1alpha1", "consulbackups", "ConsulBackup");

    [JsonPropertyName("apiVersion")]
    public string ApiVersion { get; set; } = Resource.ApiVersion;

    [JsonPropertyName("kind")]
    public string Kind { get; set; } = Resource.Kind;

    [JsonPropertyName("metadata")]
    public V1ObjectMeta Metadata { get; set; } = new();

    [JsonPropertyName("spec")]
    public ConsulBackupSpec Spec { get; set; } = new();

    [JsonPropertyName("status")]
    public ConsulBackupStatus? Status { get; set; }
}

public sealed class ConsulBackupSpec
{
    /// <summary>The ConsulCluster, in the same namespace.</summary>
    [JsonPropertyName("cluster")]
    [Length(1, 253)]
    [Required]
    public string Cluster { get; set; } = "";

    /// <summary>When, in UTC, as cron writes it: "0 3 * * *" is each night at three. Left out: once, now.</summary>
    [JsonPropertyName("schedule")]
    [Length(0, 100)]
    public string? Schedule { get; set; }

    /// <summary>How many snapshots are kept. The oldest go first.</summary>
    [JsonPropertyName("keep")]
    [Between(1, 1000)]
    public int Keep { get; set; } = 7;

    /// <summary>A PersistentVolumeClaim of yours for the snapshots. Left out: the operator makes one, which stays when the backup is deleted.</summary>
    [JsonPropertyName("claimName")]
    public string? ClaimName { get; set; }

    /// <summary>The volume that the operator makes.</summary>
    [JsonPropertyName("storage")]
    public BackupStorageSpec Storage { get; set; } = new();

    /// <summary>A bucket for the snapshots, instead of a volume.</summary>
    [JsonPropertyName("s3")]
    public S3Spec? S3 { get; set; }

    /// <summary>The pod that takes a snapshot.</summary>
    [JsonPropertyName("job")]
    public SnapshotJobSpec? Job { get; set; }
}

public sealed class BackupStorageSpec
{
    /// <summary>Its size.</summary>
    [JsonPropertyName("size")]
    public ResourceQuantity Size { get; set; } = new("10Gi");

    /// <summary>Its StorageClass. Left out: the cluster's default.</summary>
    [JsonPropertyName("storageClassName")]
    public string? StorageClassName { get; set; }
}

/// <summary>How the backups are.</summary>
public sealed class ConsulBackupStatus
{
    /// <summary>The generation of the spec that this status tells about.</summary>
    [JsonPropertyName("observedGeneration")]
    public long? ObservedGeneration { get; set; }

    /// <summary>Pending, Running, Succeeded or Failed.</summary>
    [JsonPropertyName("phase")]
    public string Phase { get; set; } = "";

    /// <summary>Why it failed, or what it waits for.</summary>
    [JsonPropertyName("message")]
    public string? Message { get; set; }

    /// <summary>The Job of the last attempt.</summary>
    [JsonPropertyName("job")]
    public string? Job { get; set; }

    /// <summary>When the last snapshot was begun, whatever became of it.</summary>
    [JsonPropertyName("lastAttempt")]
    public DateTime? LastAttempt { get; set; }

    /// <summary>When the last good snapshot was taken.</summary>
    [JsonPropertyName("lastSuccess")]
    public DateTime? LastSuccess { get; set; }

    /// <summary>When the next one is due.</summary>
    [JsonPropertyName("next")]
    public DateTime? Next { get; set; }

    /// <summary>The volume's claim.</summary>
    [JsonPropertyName("claimName")]
    public string? ClaimName { get; set; }

    /// <summary>Up to 12 of the kept snapshots, newest first.</summary>
    [JsonPropertyName("snapshots")]
    public IList<SnapshotStatus>? Snapshots { get; set; }

    /// <summary>Ready.</summary>
    [JsonPropertyName("conditions")]
    [MapKey("type")]
    public IList<V1Condition>? Conditions { get; set; }
}

public sealed class SnapshotStatus
{
    /// <summary>The name of the file.</summary>
    [JsonPropertyName("file")]
    public string File { get; set; } = "";

    /// <summary>When it was taken.</summary>
    [JsonPropertyName("time")]
    public DateTime? Time { get; set; }

    /// <summary>Bytes.</summary>
    [JsonPropertyName("size")]
    public long Size { get; set; }

    /// <summary>The Raft index that it reaches to.</summary>
    [JsonPropertyName("index")]
    public long Index { get; set; }

    /// <summary>The file's SHA-256.</summary>
    [JsonPropertyName("sha256")]
    public string Sha256 { get; set; } = "";
}
