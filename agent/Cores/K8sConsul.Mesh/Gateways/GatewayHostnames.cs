namespace K8sConsul.Mesh;

/// <summary>The host names of listeners and routes: a name, <c>*.</c> and a suffix, or empty for every host.</summary>
public static class GatewayHostnames
{
    /// <summary>The names under which a listener serves a route. Empty if the two have no host in common.</summary>
    /// <param name="route">Without any, the route takes the listener's name.</param>
    public static string[] Intersect(string listener, IReadOnlyList<string> route) => route.Count == 0
        ? [listener]
        : [.. route.Select(name => Narrower(listener, name)).OfType<string>().Distinct(StringComparer.OrdinalIgnoreCase)];

    /// <summary>The name itself, and all others that match each of its hosts, from the narrowest to the widest.</summary>
    public static IEnumerable<string> Covering(string name) => Enumerable.Range(0, name.Length)
        .Where(index => name[index] == '.')
        .Select(dot => "*" + name[dot..])
        .Prepend(name)
        .Append(string.Empty)
        .Distinct(StringComparer.Ordinal);

    private static string? Narrower(string first, string second)
    {
        if (Covers(first, second))
        {
            return second;
        }

        return Covers(second, first) ? first : null;
    }

    private static bool Covers(string wide, string narrow) => wide switch
    {
        "" => true,
        ['*', .. var suffix] => narrow.Length > suffix.Length && narrow.EndsWith(suffix, StringComparison.OrdinalIgnoreCase),
        _ => wide.Equals(narrow, StringComparison.OrdinalIgnoreCase),
    };
}
