using K8sConsul.Go;

namespace K8sConsul.Mesh;

/// <summary>Tests a value against every operator that is not empty. A regex must match the whole value, and runs in linear time.</summary>
internal sealed class TextMatcher
{
    private readonly GoRegex? _regex;

    public TextMatcher(string regex)
    {
        // The pattern is first compiled alone: "a)|(b" is invalid, but would escape from the anchors.
        if (regex.Length > 0
            && !(GoRegex.TryCompile(regex, out _, out string? error) && GoRegex.TryCompile(Anchored(regex), out _regex, out error)))
        {
            Error = error;
        }
    }

    public string? Error { get; }

    public string Exact { get; init; } = string.Empty;

    public string Prefix { get; init; } = string.Empty;

    public string Suffix { get; init; } = string.Empty;

    public string Contains { get; init; } = string.Empty;

    public bool IgnoreCase { get; init; }

    /// <summary>Returns why a pattern cannot be stored, or null. Proxies of earlier releases must be able to compile it too.</summary>
    public static string? FindError(string regex) =>
        regex.Length == 0 ? null : PatternCompatibility.FindError(regex) ?? PatternCompatibility.FindError(Anchored(regex));

    public bool Matches(ReadOnlySpan<char> value)
    {
        StringComparison comparison = IgnoreCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        return (Exact.Length == 0 || value.Equals(Exact, comparison))
            && value.StartsWith(Prefix, comparison)
            && value.EndsWith(Suffix, comparison)
            && value.Contains(Contains, comparison)
            && (_regex?.IsMatch(value) ?? true);
    }

    private static string Anchored(string regex) => $@"\A(?:{regex})\z";
}
