using System.Text.Json.Serialization;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Entities;

public sealed class IngressGatewaySpec() : GatewaySpec(GatewayKinds.Ingress)
{
    /// <summary>The Service in front of the pods.</summary>
    [JsonPropertyName("service")]
    public IngressGatewayServiceSpec Service { get; set; } = new();
}
