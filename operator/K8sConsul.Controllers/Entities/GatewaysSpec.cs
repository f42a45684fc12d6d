using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

public sealed class GatewaysSpec
{
    /// <summary>The mesh gateway, which carries calls between datacenters and to peers. Default: none.</summary>
    [JsonPropertyName("mesh")]
    public MeshGatewaySpec? Mesh { get; set; }

    /// <summary>Gateways from the mesh to services without a sidecar. A TerminatingGateway of the same name links those.</summary>
    [JsonPropertyName("terminating")]
    public IList<TerminatingGatewaySpec>? Terminating { get; set; }

    /// <summary>Gateways through which others call the mesh. An IngressGateway of the same name defines the listeners.</summary>
    [JsonPropertyName("ingress")]
    public IList<IngressGatewaySpec>? Ingress { get; set; }

    public IEnumerable<GatewaySpec> All() => [.. Mesh is null ? [] : new[] { Mesh }, .. Terminating ?? [], .. Ingress ?? []];
}
