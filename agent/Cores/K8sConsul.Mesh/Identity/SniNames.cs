namespace K8sConsul.Mesh;

/// <summary>The TLS server names by which Consul's gateways route.</summary>
public static class SniNames
{
    public static string Service(string service, string subset, string datacenter, string trustDomain) =>
        $"{(subset.Length == 0 ? service : $"{subset}.{service}")}.default.{Datacenter(datacenter, trustDomain)}";

    public static string Query(string query, string datacenter, string trustDomain) => $"{query}.default.{datacenter}.query.{trustDomain}";

    public static string Datacenter(string datacenter, string trustDomain) => $"{datacenter}.internal.{trustDomain}";

    public static string Peered(string service, string peer, string trustDomain) =>
        $"{service}.default.default.{Exports(peer, trustDomain)}";

    /// <summary>The domain of all services that a cluster exports to one peer.</summary>
    /// <param name="peer">What the exporter calls the importer.</param>
    /// <param name="trustDomain">The exporter's.</param>
    public static string Exports(string peer, string trustDomain) => $"{peer}.external.{trustDomain}";
}
