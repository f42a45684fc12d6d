namespace K8sConsul.Mesh;

/// <summary>A consistent view of config entries.</summary>
public interface IConfigEntries
{
    ConfigEntry? Find(string kind, string name);

    /// <summary>In the same order on every server.</summary>
    IEnumerable<ConfigEntry> OfKind(string kind);

    /// <summary>The entries whose <see cref="ConfigEntry.RelatedServices"/> include a service, by name within a kind.</summary>
    IEnumerable<ConfigEntry> RelatedTo(string service) => ConfigEntryKinds.Names
        .SelectMany(OfKind)
        .Where(entry => entry.RelatedServices().Contains(service, StringComparer.Ordinal));
}

public static class ConfigEntriesExtensions
{
    public static ServiceDefaultsEntry? ServiceDefaults(this IConfigEntries entries, string service) =>
        entries.Find(ConfigEntryKinds.ServiceDefaults, service) as ServiceDefaultsEntry;

    public static ProxyDefaultsEntry? ProxyDefaults(this IConfigEntries entries) =>
        entries.Find(ConfigEntryKinds.ProxyDefaults, ProxyDefaultsEntry.EntryName) as ProxyDefaultsEntry;

    public static MeshEntry? Mesh(this IConfigEntries entries) => entries.Find(ConfigEntryKinds.Mesh, MeshEntry.EntryName) as MeshEntry;

    /// <returns>Null for the defaults.</returns>
    public static RequestNormalization? Normalization(this IConfigEntries entries) => entries.Mesh()?.Http?.Incoming?.RequestNormalization;

    /// <summary>From service-defaults, else from proxy-defaults, else tcp.</summary>
    public static string ProtocolOf(this IConfigEntries entries, string service) =>
        entries.ServiceDefaults(service) is { Protocol.Length: > 0 } defaults
            ? defaults.Protocol
            : (entries.ProxyDefaults()?.Protocol).Or(ServiceProtocols.Tcp);
}
