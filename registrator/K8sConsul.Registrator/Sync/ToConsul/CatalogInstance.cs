using K8sConsul.Contracts.Model;

namespace K8sConsul.Registrator.Sync.ToConsul;

/// <summary>A service instance on the sync node, desired or observed.</summary>
/// <param name="IsReady">The status of its readiness check; null if it has none.</param>
internal sealed record CatalogInstance(NodeService Service, bool? IsReady)
{
    /// <summary>The key of <see cref="SyncSettings.Owner"/> in the service's metadata.</summary>
    public const string OwnerKey = "k8sconsul-sync-owner";

    public string Id => Service.ID;

    public string? Owner => Service.Meta?.GetValueOrDefault(OwnerKey);

    public static string CheckIdOf(string serviceId) => serviceId + "/kubernetes-readiness";

    public CatalogRegistration ToRegistration(string node) => new()
    {
        Node = node,

        // The catalog requires an address of a node. Clients never use it, because every instance has its own.
        Address = "127.0.0.1",
        NodeMeta = new Dictionary<string, string>(StringComparer.Ordinal) { ["external-source"] = "kubernetes" },
        SkipNodeUpdate = true,
        Service = Service,
        Checks = IsReady is { } isReady ? [Check(node, isReady)] : null,
    };

    private HealthCheck Check(string node, bool isReady) => new()
    {
        Node = node,
        CheckID = CheckIdOf(Id),
        ServiceID = Id,
        Name = "Kubernetes Readiness Check",
        Type = "kubernetes-readiness",
        Status = isReady ? HealthCheck.Passing : HealthCheck.Critical,
        Output = isReady ? "The endpoint is ready." : "The endpoint is not ready.",
    };
}
