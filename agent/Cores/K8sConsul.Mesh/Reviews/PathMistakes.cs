using static K8sConsul.Go.GoText;

namespace K8sConsul.Mesh.Reviews;

/// <summary>Finds paths that were written in the syntax of another kind of match.</summary>
internal static class PathMistakes
{
    private const int QuotedLengthMax = 80;

    /// <summary>Those of globs, of regular expressions and of the route templates of web frameworks.</summary>
    private static readonly string[] _wildcards = ["*", "{", "/:", "[", ".+"];

    /// <returns>Null if the path looks right.</returns>
    public static string? Find(HttpMatch match)
    {
        string literal = match.PathExact.Or(match.PathPrefix);
        if (Array.Exists(_wildcards, wildcard => literal.Contains(wildcard, StringComparison.Ordinal)))
        {
            return $"an exact path or a prefix has no wildcards, so {Quote(Shortened(literal))} is compared literally";
        }

        if (literal.AsSpan().ContainsAny('?', '#'))
        {
            return $"a path has no query or fragment, so {Quote(Shortened(literal))} matches nothing";
        }

        if (match.PathRegex.EndsWith("/*", StringComparison.Ordinal))
        {
            return $"the regular expression {Quote(Shortened(match.PathRegex))} repeats only the slash; end it with \"/.*\"";
        }

        return SampledRule.BeginningOf(match.PathRegex) is [not '/', ..]
            ? $"the regular expression {Quote(Shortened(match.PathRegex))} must match the whole path, which begins with a slash"
            : null;
    }

    public static string Shortened(string path) => path.Length <= QuotedLengthMax ? path : path[..QuotedLengthMax] + "...";
}
