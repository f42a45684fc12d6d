namespace K8sConsul.Mesh;

/// <summary>A <c>jwt-provider</c> entry as a proxy uses it.</summary>
[MeshRecord]
public sealed partial record JwtProvider
{
    public string Name { get; init; } = string.Empty;

    public JwtProviderSpec Spec { get; init; } = new();

    /// <returns>Null for an entry of another kind, and for an imported one that a write would refuse.</returns>
    public static JwtProvider? Of(ConfigEntry entry) =>
        entry is OpaqueEntry { Kind: ConfigEntryKinds.JwtProvider } provider && provider.Validate() is null ? Read(provider) : null;

    /// <returns>Null if there is no such entry, or if <see cref="Of"/> does not accept it.</returns>
    public static JwtProvider? Find(string name, IConfigEntries entries) =>
        entries.Find(ConfigEntryKinds.JwtProvider, name) is { } entry ? Of(entry) : null;

    /// <summary>Without the validation, which parses the keys.</summary>
    internal static JwtProvider Read(OpaqueEntry entry) => new() { Name = entry.Name, Spec = entry.ReadLeniently<JwtProviderSpec>() };
}
