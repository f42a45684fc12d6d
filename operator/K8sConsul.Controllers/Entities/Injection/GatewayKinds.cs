namespace K8sConsul.Entities.Injection;

/// <summary>The service kinds of gateways, as the catalog names them.</summary>
public static class GatewayKinds
{
    public const string Api = "api-gateway";
    public const string Ingress = "ingress-gateway";
    public const string Terminating = "terminating-gateway";
    public const string Mesh = "mesh-gateway";

    public static IReadOnlyList<string> All { get; } = [Api, Ingress, Terminating, Mesh];

    /// <summary>Whether sidecars send the traffic of other services to gateways of this kind. Only a ConsulCluster can declare those.</summary>
    public static bool IsReserved(string? kind) =>
        Mesh.Equals(kind, StringComparison.OrdinalIgnoreCase) || Terminating.Equals(kind, StringComparison.OrdinalIgnoreCase);
}
