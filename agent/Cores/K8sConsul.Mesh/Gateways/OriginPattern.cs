using System.Globalization;

namespace K8sConsul.Mesh;

/// <summary>An origin, <c>scheme://host[:port]</c>, whose host may be <c>*</c> or begin with <c>*.</c>.</summary>
/// <param name="Port">The usual port of the scheme if the text has none.</param>
public readonly record struct OriginPattern(bool IsHttps, string Host, int Port)
{
    /// <returns>Null if the text is no origin of HTTP or HTTPS with a host name or an IPv4 address.</returns>
    public static OriginPattern? Parse(string text)
    {
        if (text.ToLowerInvariant().Split("://") is not [("http" or "https") and var scheme, var authority])
        {
            return null;
        }

        bool isHttps = scheme == "https";
        string[] parts = authority.Split(':', 2);
        ushort port = isHttps ? (ushort)443 : (ushort)80;
        if (parts is [_, var digits] && !ushort.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out port))
        {
            return null;
        }

        string host = parts[0];
        bool isHost = host == MeshNames.Wildcard || MeshNames.IsHostPattern(host);
        return isHost && port > 0 ? new OriginPattern(isHttps, host, port) : null;
    }

    /// <summary>A wildcard stands for one or more labels.</summary>
    public bool Covers(OriginPattern origin) => IsHttps == origin.IsHttps && Port == origin.Port
        && (Host is ['*', ..] ? origin.Host.AsSpan().EndsWith(Host.AsSpan(1), StringComparison.Ordinal) : Host == origin.Host);
}
