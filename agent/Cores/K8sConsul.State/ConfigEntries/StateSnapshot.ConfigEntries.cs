using K8sConsul.Mesh;
using K8sConsul.State.Radix;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    /// <summary>The last change of any config entry. Exports have an index of their own, which older servers keep too.</summary>
    public ulong ConfigEntriesIndex => Math.Max(IndexOf(Schema.ConfigEntries), IndexOf(IndexNames.ExportedServices));

    public (ulong Index, ConfigEntry? Entry) ConfigEntry(string kind, string name, WatchSet? watches = null) =>
        (ConfigEntriesIndex, FindConfigEntry(kind, name, watches));

    /// <summary>Sorted by kind and name. An empty kind means all kinds.</summary>
    public (ulong Index, RadixRange<ConfigEntry> Entries) ConfigEntries(string kind, WatchSet? watches = null) =>
        (ConfigEntriesIndex, _tables.Prefix(Schema.ConfigEntries, kind.Length == 0 ? default : TableKey.Under(kind), watches));

    /// <summary>The table for the mesh's pure functions. Whatever they read is added to <paramref name="watches"/>.</summary>
    public IConfigEntries ConfigEntryView(WatchSet? watches = null) => new WatchedEntries(this, watches);

    public (ulong Index, ExportedServicesEntry? Exports) ExportedServices(WatchSet? watches = null) => (
        IndexOf(IndexNames.ExportedServices, watches),
        (ExportedServicesEntry?)ConfigEntry(ConfigEntryKinds.ExportedServices, ExportedServicesEntry.EntryName).Entry);

    /// <summary>Without the index, which would take two more lookups.</summary>
    private ConfigEntry? FindConfigEntry(string kind, string name, WatchSet? watches) =>
        _tables.Get(Schema.ConfigEntries, new(kind) { Text = name }, watches);

    private sealed class WatchedEntries(StateSnapshot state, WatchSet? watches) : IConfigEntries
    {
        public ConfigEntry? Find(string kind, string name) => state.FindConfigEntry(kind, name, watches);

        public IEnumerable<ConfigEntry> OfKind(string kind) => state.ConfigEntries(kind, watches).Entries;

        public IEnumerable<ConfigEntry> RelatedTo(string service) => state._tables
            .Prefix(Schema.Derived.EntriesByRelatedService, TableKey.Under(service), watches)
            .Where(entry => entry.RelatedServices().Contains(service, StringComparer.Ordinal));
    }
}
