namespace K8sConsul.Api;

/// <summary>What agents request from a server when they have no view of it. The HTTP port does not serve these paths.</summary>
public static class MeshCatalogPaths
{
    /// <summary>Takes the parameters of a <c>ProxyQuery</c>, and returns a list of <c>ProxyInput</c>.</summary>
    public const string ProxyInputs = "/v1/internal/proxy-inputs";

    /// <summary>Like <c>/v1/health/service</c>, for all mesh gateways of a datacenter.</summary>
    public const string MeshGateways = "/v1/internal/mesh-gateways";

    /// <summary>Followed by a service name. Returns the address as text, or 404.</summary>
    public const string VirtualIp = "/v1/internal/virtual-ip/";
}
