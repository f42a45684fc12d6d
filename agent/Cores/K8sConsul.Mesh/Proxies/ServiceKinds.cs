namespace K8sConsul.Mesh;

/// <summary>The values of a registration's <c>Kind</c> for which a proxy runs.</summary>
public static class ServiceKinds
{
    public const string Sidecar = "connect-proxy";
    public const string MeshGateway = "mesh-gateway";
    public const string TerminatingGateway = "terminating-gateway";
    public const string IngressGateway = "ingress-gateway";
    public const string ApiGateway = "api-gateway";
}
