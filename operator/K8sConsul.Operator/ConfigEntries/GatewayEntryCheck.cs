using K8sConsul.Entities;
using K8sConsul.Mesh;
using K8sConsul.Operator.Gateways;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>Compares an IngressGateway or a TerminatingGateway resource with the gateway of its name in spec.gateways. Pure.</summary>
/// <remarks>Consul stores an entry that the gateway's pods cannot serve, because it knows neither their ports nor their volumes.</remarks>
internal static class GatewayEntryCheck
{
    /// <param name="declaration">Consul has stored its entry.</param>
    /// <returns>Null if they fit, and also if spec.gateways does not have that name: such a gateway may run anywhere.</returns>
    public static SyncResult? FindMismatch(Declaration declaration, ConsulCluster cluster)
    {
        if (declaration.Kind.EntryKind is not (ConfigEntryKinds.IngressGateway or ConfigEntryKinds.TerminatingGateway)
            || cluster.Spec.Gateways?.All().FirstOrDefault(one => one.Name == declaration.Target) is not { } gateway)
        {
            return null;
        }

        string? cause = GatewayRules.WhyInvalid(cluster, gateway) ?? (SpecTranslation.ToEntry(declaration), gateway) switch
        {
            (IngressGatewayEntry entry, IngressGatewaySpec spec) => WhyUnreachable(entry, spec),
            (TerminatingGatewayEntry entry, TerminatingGatewaySpec spec) => WhyUnreadable(entry, spec),
            _ => $"\"{gateway.Name}\" in spec.gateways is of the kind {gateway.Kind()}",
        };
        return cause is null ? null : SyncStatus.StoredWithFault(declaration, cluster, "GatewayMismatch", cause);
    }

    private static string? WhyUnreachable(IngressGatewayEntry entry, IngressGatewaySpec spec) =>
        entry.Listeners.FirstOrDefault(listener => !GatewayObjects.ContainerPorts(spec).Contains(listener.Port)) is { } closed
            ? $"the gateway's Service lacks port {closed.Port}: add it to the gateway's service.ports in spec.gateways"
            : null;

    private static string? WhyUnreadable(TerminatingGatewayEntry entry, TerminatingGatewaySpec spec)
    {
        string[] mounts = [.. (spec.Volumes ?? []).Select(GatewayObjects.MountPathOf)];
        string? missing =
            FindOutside(entry.Services.Select(service => service.CaFile), [.. mounts, .. LinkedServiceTls.SystemRootFolders])
            ?? FindOutside(entry.Services.SelectMany(service => new[] { service.CertFile, service.KeyFile }), mounts);
        return missing is null ? null : $"{missing} is in no volume of the gateway: add one to the gateway's volumes in spec.gateways";
    }

    private static string? FindOutside(IEnumerable<string> paths, string[] folders) =>
        paths.FirstOrDefault(path => path.Length > 0 && !Array.Exists(folders, folder => IsWithin(path, folder + "/")));

    private static bool IsWithin(string path, string folder) =>
        !path.Contains('\0', StringComparison.Ordinal) && Path.GetFullPath(path, "/").StartsWith(folder, StringComparison.Ordinal);
}
