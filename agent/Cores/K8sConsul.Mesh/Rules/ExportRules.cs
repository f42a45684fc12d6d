using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh.Rules;

internal static class ExportRules
{
    public static ExportedServicesEntry Normalize(ExportedServicesEntry entry) => entry with
    {
        Services =
        [
            .. entry.Services.Select(static service =>
                service.Namespace is MeshNames.Default or MeshNames.Wildcard ? service with { Namespace = string.Empty } : service),
        ],
    };

    public static string? Validate(ExportedServicesEntry entry) => Each(entry.Services, static service =>
        When(service.Name.Length == 0, "an exported service must have a name")
        ?? When(service.Namespace.Length > 0, "Namespaces are a Consul Enterprise feature: only \"default\" and \"*\" can be exported")
        ?? When(service.Consumers.Any(static consumer => consumer.Peer.Length == 0), "a consumer of an exported service must name a peer"));
}
