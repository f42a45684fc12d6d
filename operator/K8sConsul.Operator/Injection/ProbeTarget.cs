using System.Text.RegularExpressions;

namespace K8sConsul.Operator.Injection;

/// <summary>The request target that the kubelet makes of an <c>httpGet.path</c>, which it reads with Go's url.Parse. Pure.</summary>
internal static partial class ProbeTarget
{
    public static string Of(string? declared)
    {
        declared ??= "";
        string[] parts = declared.Split('#')[0].Split('?', 2);
        if (InvalidEscape().IsMatch(parts[0]))
        {
            // What is no URL is taken as a literal path.
            return Rooted(Escape(declared, also: "%?#"));
        }

        string path = Rooted(Escape(Authority().Replace(parts[0], ""), also: ""));
        return parts is [_, var query] ? $"{path}?{query}" : path;
    }

    private static string Rooted(string path) => path.StartsWith('/') ? path : "/" + path;

    private static string Escape(string path, string also) => string.Concat(path.EnumerateRunes().Select(rune =>
        rune.Value is > ' ' and <= '~' && !also.Contains((char)rune.Value, StringComparison.Ordinal)
            ? rune.ToString()
            : Uri.EscapeDataString(rune.ToString())));

    [GeneratedRegex("%(?![0-9A-Fa-f]{2})", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex InvalidEscape();

    /// <summary>The kubelet replaces the scheme and the host.</summary>
    [GeneratedRegex("^([A-Za-z][A-Za-z0-9+.-]*:)?//(?!/)[^/]*", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Authority();
}
