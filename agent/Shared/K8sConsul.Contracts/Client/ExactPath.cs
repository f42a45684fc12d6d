using System.Text;
using K8sConsul.Go;

namespace K8sConsul.Contracts.Client;

/// <summary>An agent redirects or refuses a path with certain names, unless the request has <see cref="Flag"/>.</summary>
internal static class ExactPath
{
    public const string Flag = "exact-path";

    /// <summary>Keys are read and written as with Consul's client: <c>a//b</c> reads <c>a/b</c>. Only their deletion is exact.</summary>
    public static bool IsNeeded(string method, string path) =>
        (method == "DELETE" || !path.StartsWith("/v1/kv", StringComparison.Ordinal)) && (IsUnclean(path) || HasUnprintable(path));

    /// <summary>The agent's HTTP server refuses <c>%00</c>, so a NUL is sent as in modified UTF-8.</summary>
    public static string Escape(string path) => GoUrlEscape.Path(path).Replace("%00", "%C0%80", StringComparison.Ordinal);

    private static bool IsUnclean(string path) =>
        path.Contains("//", StringComparison.Ordinal)
        || (path.Contains("/.", StringComparison.Ordinal) && Array.Exists(path.Split('/'), static segment => segment is "." or ".."));

    private static bool HasUnprintable(string path)
    {
        foreach (Rune rune in path.EnumerateRunes())
        {
            if (!GoText.IsPrintable(rune))
            {
                return true;
            }
        }

        return false;
    }
}
