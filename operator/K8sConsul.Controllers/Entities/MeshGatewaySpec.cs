using System.Text.Json.Serialization;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Entities;

public sealed class MeshGatewaySpec() : GatewaySpec(GatewayKinds.Mesh)
{
    /// <summary>The port at which each pod listens.</summary>
    [JsonPropertyName("containerPort")]
    [Between(1, 65535)]
    public int ContainerPort { get; set; } = MeshPod.GatewayPort;

    /// <summary>The Service in front of the pods.</summary>
    [JsonPropertyName("service")]
    public MeshGatewayServiceSpec Service { get; set; } = new();

    /// <summary>The address that other datacenters and peers dial.</summary>
    [JsonPropertyName("wanAddress")]
    public WanAddressSpec WanAddress { get; set; } = new();
}
