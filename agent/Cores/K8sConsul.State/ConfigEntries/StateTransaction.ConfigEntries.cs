using K8sConsul.Mesh;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <inheritdoc cref="StateSnapshot.ConfigEntriesIndex"/>
    public ulong ConfigEntriesIndex => Math.Max(
        Get(Schema.Indexes, new(Schema.ConfigEntries.Name))?.Value ?? 0, Get(Schema.Indexes, new(IndexNames.ExportedServices))?.Value ?? 0);

    public ConfigEntry? ConfigEntryGet(string kind, string name) => Get(Schema.ConfigEntries, new(kind) { Text = name });

    public void ConfigEntrySet(ConfigEntry entry)
    {
        ConfigEntry? before = ConfigEntryGet(entry.Kind, entry.Name);
        ConfigEntry after = entry with { CreateIndex = before?.CreateIndex ?? _index, ModifyIndex = _index };
        Set(Schema.ConfigEntries, after);
        TouchConfigEntries(entry.Kind);
        OnConfigEntryChanged(before, after);
    }

    public void ConfigEntryDelete(string kind, string name)
    {
        if (Remove(Schema.ConfigEntries, new(kind) { Text = name }) is { } before)
        {
            TouchConfigEntries(kind);
            OnConfigEntryChanged(before, after: null);
        }
    }

    /// <summary>Completes a state that was read from a snapshot with mesh records, if HashiCorp's Consul wrote it.</summary>
    public void ImportMeshRecords()
    {
        if (KnowsMesh)
        {
            return;
        }

        // There, service-defaults without a protocol mean tcp. Here they would inherit the global protocol.
        IEnumerable<ConfigEntry> entries = Scan(Schema.ConfigEntries);
        bool inheritsTcp = entries.OfType<ProxyDefaultsEntry>().All(static global => global.Protocol is "" or ServiceProtocols.Tcp);
        foreach (ConfigEntry entry in entries)
        {
            TouchConfigEntries(entry.Kind);

            // Servers of release 2.0 skip namespaces and partitions, and all servers must restore the same state. With the mark of
            // format version 12, no earlier release restores this snapshot.
            ConfigEntry imported = HasIndex(IndexNames.Of(FormatVersion.Release25)) ? entry.WithoutOtherTenants() : entry.WithoutTenancy();
            if (imported is ServiceDefaultsEntry { Protocol: "" } defaults && !inheritsTcp)
            {
                imported = defaults with { Protocol = ServiceProtocols.Tcp };
            }

            Set(Schema.ConfigEntries, imported);
        }

        ActivateMesh();
    }

    private void TouchConfigEntries(string kind) =>
        Touch(kind == ConfigEntryKinds.ExportedServices ? IndexNames.ExportedServices : Schema.ConfigEntries.Name);

    /// <summary>Updates what the catalog derives from config entries.</summary>
    partial void OnConfigEntryChanged(ConfigEntry? before, ConfigEntry? after);
}
