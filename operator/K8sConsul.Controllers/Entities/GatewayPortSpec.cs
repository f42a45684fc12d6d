using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

public sealed class GatewayPortSpec
{
    /// <summary>The port of a listener and of the Service.</summary>
    [JsonPropertyName("port")]
    [Required]
    [Between(1, 65535)]
    public int Port { get; set; }

    /// <summary>The port on the nodes. Default: Kubernetes chooses one.</summary>
    [JsonPropertyName("nodePort")]
    [Between(1, 65535)]
    public int? NodePort { get; set; }
}
