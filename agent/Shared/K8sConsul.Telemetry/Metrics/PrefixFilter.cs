namespace K8sConsul.Metrics;

/// <summary>
/// <c>telemetry.prefix_filter</c>: the longest prefix that matches a name decides. Prefixes match by character, so they need not end at a
/// dot.
/// </summary>
public sealed class PrefixFilter
{
    private readonly (string Prefix, bool IsAllowed)[] _rules;
    private readonly bool _default;

    /// <param name="isAllowedByDefault">Whether names that match no prefix are allowed.</param>
    public PrefixFilter(IEnumerable<string> allowed, IEnumerable<string> blocked, bool isAllowedByDefault)
    {
        _default = isAllowedByDefault;

        // A prefix that is both allowed and blocked is blocked, as in Consul, which adds the blocked prefixes last.
        var rules = new Dictionary<string, bool>(StringComparer.Ordinal);
        foreach (string prefix in allowed)
        {
            rules[prefix] = true;
        }

        foreach (string prefix in blocked)
        {
            rules[prefix] = false;
        }

        _rules = [.. rules.Select(rule => (rule.Key, rule.Value)).OrderByDescending(rule => rule.Key.Length).ThenBy(rule => rule.Key, StringComparer.Ordinal)];
    }

    public static PrefixFilter AllowAll { get; } = new([], [], isAllowedByDefault: true);

    public bool Allows(string name)
    {
        foreach ((string prefix, bool isAllowed) in _rules)
        {
            if (name.StartsWith(prefix, StringComparison.Ordinal))
            {
                return isAllowed;
            }
        }

        return _default;
    }
}
