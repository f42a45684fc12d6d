using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Entities;

/// <summary>Replaces all data of a cluster by that of a snapshot, once.</summary>
[CustomResource("consulrestores", "consulrestore", ShortNames = ["crs"])]
[PrinterColumn("Cluster", "string", ".spec.cluster", "The cluster whose data is replaced")]
[PrinterColumn("Snapshot", "string", ".status.file", "The snapshot")]
[PrinterColumn("Phase", "string", ".status.phase", "What is going on")]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp", "")]
[PrinterColumn("Message", "string", ".status.message", "Why it failed", Priority = 1)]
[Rule("self.spec == oldSelf.spec", "a restore happens once: make another one")]
public sealed class ConsulRestore : IKubernetesObject<V1ObjectMeta>
{
    public static KubeResource<ConsulRestore> Resource { get; } = new("k8sconsul.io", "v1alpha1", "consulrestores", "ConsulRestore");

    [JsonPropertyName("apiVersion")]
    public string ApiVersion { get; set; } = Resource.ApiVersion;

    [JsonPropertyName("kind")]
    public string Kind { get; set; } = Resource.Kind;

    [JsonPropertyName("metadata")]
    public V1ObjectMeta Metadata { get; set; } = new();

    [JsonPropertyName("spec")]
    public ConsulRestoreSpec Spec { get; set; } = new();

    [JsonPropertyName("status")]
    public ConsulRestoreStatus? Status { get; set; }
}

public sealed class ConsulRestoreSpec
{
    /// <summary>The ConsulCluster whose data is replaced, in the same namespace. It must get a leader within an hour.</summary>
    [JsonPropertyName("cluster")]
    [Length(1, 253)]
    [Required]
    public string Cluster { get; set; } = "";

    /// <summary>The ConsulBackup that took the snapshot. With claimName or s3 it need not exist any more.</summary>
    [JsonPropertyName("backup")]
    public string? Backup { get; set; }

    /// <summary>A PersistentVolumeClaim that has the snapshot.</summary>
    [JsonPropertyName("claimName")]
    public string? ClaimName { get; set; }

    /// <summary>The snapshot's file. Default: the newest of the backup.</summary>
    [JsonPropertyName("file")]
    [Pattern("^[A-Za-z0-9._-]*$")]
    [Length(0, 255)]
    public string? File { get; set; }

    /// <summary>A bucket that has the snapshot.</summary>
    [JsonPropertyName("s3")]
    public S3Spec? S3 { get; set; }

    /// <summary>With s3: the namespace in which the snapshot was taken. Default: that of the restore.</summary>
    [JsonPropertyName("backupNamespace")]
    [Pattern("^[a-z0-9-]+$")]
    [Length(1, 63)]
    public string? BackupNamespace { get; set; }

    /// <summary>Do not save the present data first: for storage that is read-only or full.</summary>
    [JsonPropertyName("skipSafetySnapshot")]
    public bool? SkipSafetySnapshot { get; set; }

    /// <summary>The pod that restores the snapshot. Default: as in the backup.</summary>
    [JsonPropertyName("job")]
    public SnapshotJobSpec? Job { get; set; }
}

/// <summary>How the restore went.</summary>
public sealed class ConsulRestoreStatus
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

    /// <summary>The Job that restores the snapshot.</summary>
    [JsonPropertyName("job")]
    public string? Job { get; set; }

    /// <summary>The snapshot that was restored.</summary>
    [JsonPropertyName("file")]
    public string? File { get; set; }

    /// <summary>A snapshot of the data before, beside the restored one.</summary>
    [JsonPropertyName("safetySnapshot")]
    public string? SafetySnapshot { get; set; }

    /// <summary>When it was done.</summary>
    [JsonPropertyName("completionTime")]
    public DateTime? CompletionTime { get; set; }

    /// <summary>Ready.</summary>
    [JsonPropertyName("conditions")]
    [MapKey("type")]
    public IList<V1Condition>? Conditions { get; set; }
}
