using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

public sealed class VaultCaSpec
{
    /// <summary>The URL of Vault.</summary>
    [JsonPropertyName("address")]
    [Required]
    [Pattern("^https?://[^@?#$ ]+$")]
    [Length(1, 2048)]
    public string Address { get; set; } = "";

    /// <summary>The role of Vault's Kubernetes auth method with which the servers' service account logs in.</summary>
    [JsonPropertyName("role")]
    [Required]
    [Length(1, 253)]
    public string Role { get; set; } = "";

    /// <summary>Where that auth method is mounted. Default: kubernetes.</summary>
    [JsonPropertyName("authMethodPath")]
    [Length(1, 253)]
    public string? AuthMethodPath { get; set; }

    /// <summary>The PKI mount of the root, which only the primary datacenter needs. Another root starts a rotation.</summary>
    [JsonPropertyName("rootPKIPath")]
    [Length(1, 253)]
    public string? RootPkiPath { get; set; }

    /// <summary>The PKI mount of this datacenter's intermediate.</summary>
    [JsonPropertyName("intermediatePKIPath")]
    [Required]
    [Length(1, 253)]
    public string IntermediatePkiPath { get; set; } = "";

    /// <summary>The namespace in Vault Enterprise.</summary>
    [JsonPropertyName("namespace")]
    [Length(1, 253)]
    public string? Namespace { get; set; }

    /// <summary>The CA certificates that verify Vault. Default: those of the system.</summary>
    [JsonPropertyName("caCert")]
    public SecretEntrySpec? CaCert { get; set; }
}
