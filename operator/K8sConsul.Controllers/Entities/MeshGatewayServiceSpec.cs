using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

public sealed class MeshGatewayServiceSpec
{
    /// <summary>The type of the Service.</summary>
    [JsonPropertyName("type")]
    [OneOf("ClusterIP", "NodePort", "LoadBalancer")]
    public string Type { get; set; } = "LoadBalancer";

    /// <summary>The port of the Service.</summary>
    [JsonPropertyName("port")]
    [Between(1, 65535)]
    public int Port { get; set; } = 443;

    /// <summary>The port on the nodes. Default: Kubernetes chooses one.</summary>
    [JsonPropertyName("nodePort")]
    [Between(1, 65535)]
    public int? NodePort { get; set; }

    /// <summary>Annotations of the Service, for example to make a load balancer internal.</summary>
    [JsonPropertyName("annotations")]
    public IDictionary<string, string>? Annotations { get; set; }
}
