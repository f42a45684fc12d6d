using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

public sealed class WanAddressSpec
{
    /// <summary>
    /// Service: the address of the load balancer, the node port or the cluster IP, depending on the Service's type. NodeIP and NodeName:
    /// that of each pod's node. Static: the field static.
    /// </summary>
    [JsonPropertyName("source")]
    [OneOf("Service", "NodeIP", "NodeName", "Static")]
    public string Source { get; set; } = "Service";

    /// <summary>The port for every source except Service.</summary>
    [JsonPropertyName("port")]
    [Between(1, 65535)]
    public int Port { get; set; } = 443;

    /// <summary>With the source Static: an IP address or a host name, without a port.</summary>
    [JsonPropertyName("static")]
    [Length(0, 253)]
    public string? Static { get; set; }
}
