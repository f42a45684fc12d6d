using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

public sealed class MeshCaSpec
{
    /// <summary>Where the CA's keys are. A change rotates the root. Default: vault if that field is set, else consul.</summary>
    [JsonPropertyName("provider")]
    [OneOf("consul", "vault")]
    public string? Provider { get; set; }

    /// <summary>How the servers use Vault. Keep it until a change to the provider consul is complete.</summary>
    [JsonPropertyName("vault")]
    public VaultCaSpec? Vault { get; set; }
}
