using System.Text.Json;

namespace K8sConsul.Mesh;

/// <summary>
/// The values that a stored field may have, each with the format version that added it. Validation must accept only these, so that a
/// value cannot be stored without a version.
/// </summary>
public sealed class ValueSet
{
    private readonly string[] _names;
    private readonly (string Name, FormatVersion Since)[] _added;

    /// <param name="names">The values that are as old as the field. Later ones are added by <see cref="With"/>.</param>
    public ValueSet(params string[] names)
        : this(names, [])
    {
    }

    private ValueSet(string[] names, (string Name, FormatVersion Since)[] added)
    {
        _names = names;
        _added = added;
    }

    /// <summary>In the order of their declaration.</summary>
    public IReadOnlyList<string> Names => _names;

    /// <summary>This set and the values that a version added.</summary>
    public ValueSet With(FormatVersion since, params string[] names) =>
        new([.. _names, .. names], [.. _added, .. names.Select(name => (name, since))]);

    public bool Contains(string value) => IndexOf(value) >= 0;

    /// <summary>The position in <see cref="Names"/>, or -1.</summary>
    public int IndexOf(string value) => Array.IndexOf(_names, value);

    /// <summary>The declared spelling of a JSON key that is given in any case, or null if the set lacks it.</summary>
    public string? FindKey(string key) => Array.Find(_names, name => name.Equals(key, StringComparison.OrdinalIgnoreCase));

    /// <summary>Ignores case, because some fields are stored as they were given.</summary>
    public FormatVersion RequiredBy(string value)
    {
        foreach ((string name, FormatVersion since) in _added)
        {
            if (name.Equals(value, StringComparison.OrdinalIgnoreCase))
            {
                return since;
            }
        }

        return FormatVersion.Initial;
    }

    public FormatVersion RequiredBy(IEnumerable<string> values) =>
        _added.Length == 0 ? FormatVersion.Initial : values.Select(RequiredBy).Aggregate(FormatVersion.Initial, FormatVersions.Max);

    /// <param name="json">A JSON object whose keys may be in snake case, or an empty string.</param>
    public FormatVersion RequiredByKeysOf(string json)
    {
        if (_added.Length == 0 || json.Length == 0)
        {
            return FormatVersion.Initial;
        }

        JsonElement root = JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = int.MaxValue });
        return root.ValueKind == JsonValueKind.Object
            ? RequiredBy(root.EnumerateObject().Select(static member => member.Name.Replace("_", string.Empty, StringComparison.Ordinal)))
            : FormatVersion.Initial;
    }
}
