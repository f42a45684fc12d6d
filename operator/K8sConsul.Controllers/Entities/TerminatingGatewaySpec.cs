using System.Text.Json.Serialization;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Entities;

public sealed class TerminatingGatewaySpec() : GatewaySpec(GatewayKinds.Terminating)
{
    /// <summary>Secrets and ConfigMaps with the TLS files of linked services. Each is mounted at /consul/userconfig/NAME.</summary>
    [JsonPropertyName("volumes")]
    public IList<GatewayVolumeSpec>? Volumes { get; set; }
}
