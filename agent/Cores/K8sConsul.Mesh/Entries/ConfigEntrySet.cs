namespace K8sConsul.Mesh;

/// <summary>A fixed set of entries. Of two with the same kind and name, the later one counts.</summary>
public sealed class ConfigEntrySet : IConfigEntries
{
    private readonly Dictionary<(string Kind, string Name), ConfigEntry> _entries = [];

    public ConfigEntrySet(IEnumerable<ConfigEntry> entries)
    {
        foreach (ConfigEntry entry in entries)
        {
            _entries[(entry.Kind, entry.Name)] = entry;
        }
    }

    public ConfigEntry? Find(string kind, string name) => _entries.GetValueOrDefault((kind, name));

    public IEnumerable<ConfigEntry> OfKind(string kind) =>
        _entries.Values.Where(entry => entry.Kind == kind).OrderBy(static entry => entry.Name, StringComparer.Ordinal);
}
