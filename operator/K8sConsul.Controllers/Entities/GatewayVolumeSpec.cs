using System.Text.Json.Serialization;
using k8s.Models;

namespace K8sConsul.Entities;

public sealed class GatewayVolumeSpec
{
    /// <summary>The kind of the object.</summary>
    [JsonPropertyName("type")]
    [OneOf("secret", "configMap")]
    public string Type { get; set; } = "secret";

    /// <summary>The name of the object, in the cluster's namespace.</summary>
    [JsonPropertyName("name")]
    [Required]
    [Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")]
    [Length(1, 253)]
    public string Name { get; set; } = "";

    /// <summary>The entries to mount, each with its key and path. Default: all, each under its key.</summary>
    [JsonPropertyName("items")]
    public IList<V1KeyToPath>? Items { get; set; }
}
