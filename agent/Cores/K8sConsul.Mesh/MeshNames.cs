namespace K8sConsul.Mesh;

public static class MeshNames
{
    /// <summary>The only namespace and the only partition.</summary>
    public const string Default = "default";

    public const string Wildcard = "*";

    /// <summary>Whether a namespace or partition is the only one that exists. An empty name stands for it.</summary>
    public static bool IsDefaultTenant(ReadOnlySpan<char> name) => name is "" or Default;

    internal static string Or(this string? name, string fallback) => string.IsNullOrEmpty(name) ? fallback : name;

    internal static bool IsDnsLabel(string label) =>
        label.Length is > 0 and <= 63 && label[0] != '-' && label[^1] != '-'
        && label.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-');

    /// <summary>Underscores and a final dot are allowed, as resolvers allow them.</summary>
    public static bool IsHostName(string name) =>
        name.Length <= 254 && (name.EndsWith('.') ? name[..^1] : name).Replace('_', 'x').Split('.').All(IsDnsLabel);

    /// <summary>A host name whose leftmost label may be a wildcard, as in <c>*.example.com</c>.</summary>
    public static bool IsHostPattern(string name) => IsHostName(name is ['*', '.', .. var suffix] ? suffix : name);
}
