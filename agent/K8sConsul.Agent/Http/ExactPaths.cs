using K8sConsul.Api;

namespace K8sConsul.Agent.Http;

/// <summary>
/// Lets a path carry any name that can be stored. As in Consul, a path with an empty, <c>.</c> or <c>..</c> segment is redirected to its
/// clean form, and one with an unprintable character is refused. An exact path is taken as it is.
/// </summary>
internal static class ExactPaths
{
    public const int RequestLineBytesMax = 1024 * 1024;

    /// <summary>The rest of the request line is for the route and the query.</summary>
    private const int NameBytesMax = RequestLineBytesMax - 4096;

    /// <summary>An older agent ignores it, and redirects or refuses the request.</summary>
    private const string Flag = "exact-path";

    /// <summary>Kestrel refuses <c>%00</c>, so an exact path has a NUL as in modified UTF-8.</summary>
    private const string EncodedNul = "%C0%80";

    /// <summary>Writes to these routes name what exists. Others would create keys or events that few clients can name.</summary>
    private static readonly string[] _writesToExisting = ["/v1/agent/check/", "/v1/agent/service/", "/v1/agent/force-leave/"];

    /// <returns>Why a request line has no room for the name, or null.</returns>
    public static string? FindMistake(string name) => name.Length <= NameBytesMax && GoPath.Encode(name).Length <= NameBytesMax
        ? null
        : FormattableString.Invariant($"the limit is {NameBytesMax} bytes in a URL");

    /// <summary>Removes the flag from a query, because handlers and servers do not know it.</summary>
    /// <returns>Whether the request asks for an exact path, and may have one.</returns>
    public static bool TakeFlag(string method, string rawPath, ref string rawQuery)
    {
        if (!rawQuery.Contains(Flag, StringComparison.Ordinal))
        {
            return false;
        }

        string[] parameters = rawQuery.Split('&');
        string[] others = Array.FindAll(parameters, static parameter => parameter is not (Flag or Flag + "="));
        rawQuery = string.Join('&', others);
        bool createsNothing = method is "GET" or "DELETE"
            || Array.Exists(_writesToExisting, route => rawPath.StartsWith(route, StringComparison.Ordinal));
        return createsNothing && others.Length < parameters.Length;
    }

    /// <returns>Null if the encoding is malformed.</returns>
    public static string? Decode(string rawPath, bool isExact) => PercentCoding.Decode(
        isExact ? rawPath.Replace(EncodedNul, "%00", StringComparison.OrdinalIgnoreCase) : rawPath, plusIsSpace: false);
}
