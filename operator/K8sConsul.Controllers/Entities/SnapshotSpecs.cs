using System.Text.Json.Serialization;
using k8s.Models;

namespace K8sConsul.Entities;

/// <summary>A bucket of Amazon S3 or of a compatible service.</summary>
public sealed class S3Spec
{
    /// <summary>The bucket. It must exist.</summary>
    [JsonPropertyName("bucket")]
    [Pattern("^[A-Za-z0-9][A-Za-z0-9._-]*$")]
    [Length(3, 255)]
    [Required]
    public string Bucket { get; set; } = "";

    /// <summary>Snapshots are stored as PREFIX/NAMESPACE/FILE. Each Kubernetes cluster needs its own prefix or bucket.</summary>
    [JsonPropertyName("prefix")]
    [Pattern("^([A-Za-z0-9_-][A-Za-z0-9._=-]*(/|$))*$")]
    [Length(0, 512)]
    public string? Prefix { get; set; }

    /// <summary>The URL of the service, such as https://s3.example.com. Default: Amazon S3.</summary>
    [JsonPropertyName("endpoint")]
    [Pattern("^https?://[^@?# ]+$")]
    [Length(0, 512)]
    public string? Endpoint { get; set; }

    /// <summary>The region of the bucket.</summary>
    [JsonPropertyName("region")]
    [Pattern("^[A-Za-z0-9-]+$")]
    [Length(1, 63)]
    public string Region { get; set; } = "us-east-1";

    /// <summary>Whether the bucket is part of the path and not of the host name. Default: true if there is an endpoint.</summary>
    [JsonPropertyName("forcePathStyle")]
    public bool? ForcePathStyle { get; set; }

    /// <summary>A Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN. Set this or serviceAccountName.</summary>
    [JsonPropertyName("secretName")]
    [Length(1, 253)]
    public string? SecretName { get; set; }

    /// <summary>
    /// A service account with an IAM role, by web identity (IRSA) or EKS Pod Identity. Set this or secretName. The role of the node is
    /// never used.
    /// </summary>
    [JsonPropertyName("serviceAccountName")]
    [Length(1, 253)]
    public string? ServiceAccountName { get; set; }

    /// <summary>The server-side encryption that uploads ask for. Default: as the bucket is configured.</summary>
    [JsonPropertyName("serverSideEncryption")]
    [OneOf("AES256", "aws:kms")]
    public string? ServerSideEncryption { get; set; }

    /// <summary>With serverSideEncryption aws:kms: the ID, alias or ARN of the key. Default: the key that AWS manages for S3.</summary>
    [JsonPropertyName("kmsKeyId")]
    [Pattern("^[A-Za-z0-9:/_-]+$")]
    [Length(1, 2048)]
    public string? KmsKeyId { get; set; }

    /// <summary>A Secret whose ca.crt has the private CA of the endpoint.</summary>
    [JsonPropertyName("caSecretName")]
    [Length(1, 253)]
    public string? CaSecretName { get; set; }
}

/// <summary>The pod that takes or restores a snapshot.</summary>
public sealed class SnapshotJobSpec
{
    /// <summary>Default: requests of 50m CPU and 64Mi, limits of 500m and 256Mi.</summary>
    [JsonPropertyName("resources")]
    public V1ResourceRequirements? Resources { get; set; }

    /// <summary>The labels of the nodes on which it may run.</summary>
    [JsonPropertyName("nodeSelector")]
    public IDictionary<string, string>? NodeSelector { get; set; }

    /// <summary>Default: the tolerations of the servers.</summary>
    [JsonPropertyName("tolerations")]
    public IList<V1Toleration>? Tolerations { get; set; }
}
