using System.Globalization;
using System.Net;
using System.Net.Sockets;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Serving;

/// <summary>Reads what a trusted proxy says about a request. Pure.</summary>
/// <remarks>Proxies append to what their clients have sent, so each list is read from its end.</remarks>
internal static class ForwardedClaims
{
    /// <summary>Of trusted proxies in a row. If there are more, the last one that is read counts as the client.</summary>
    public const int HopsMax = 16;

    /// <summary>The part of <c>X-Forwarded-For</c> that trusted proxies have written.</summary>
    /// <returns>The client, and then the proxies that it has passed. The client is null if a proxy has not named an address.</returns>
    public static List<IPEndPoint?> Hops(ReadOnlySpan<char> forwardedFor, AddressRanges trusted)
    {
        List<IPEndPoint?> hops = [];
        int comma;
        do
        {
            comma = forwardedFor.LastIndexOf(',');
            hops.Insert(0, ParseHop(forwardedFor[(comma + 1)..].Trim(" \t")));
            forwardedFor = forwardedFor[..Math.Max(comma, 0)];
        }
        while (comma >= 0 && hops.Count < HopsMax && trusted.Contains(hops[0]?.Address));
        return hops;
    }

    /// <returns>Null unless the last value of <c>X-Forwarded-Proto</c> is a scheme of HTTP or WebSockets.</returns>
    public static bool? IsHttps(string? forwardedProto) =>
        forwardedProto?[(forwardedProto.LastIndexOf(',') + 1)..].Trim().ToLowerInvariant() switch
        {
            "https" or "wss" => true,
            "http" or "ws" => false,
            _ => null,
        };

    /// <summary>The port in <c>Host</c>, or else the usual one of the scheme.</summary>
    /// <remarks>Few load balancers set <c>X-Forwarded-Port</c>, and the others pass on the client's own value.</remarks>
    public static int PortOf(ReadOnlySpan<byte> host, bool isHttps)
    {
        int colon = host.LastIndexOf((byte)':');
        if (colon >= 0 && ushort.TryParse(host[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
        {
            return port;
        }

        return isHttps ? 443 : 80;
    }

    /// <summary>Some load balancers add the client's port. Without one, it is zero.</summary>
    private static IPEndPoint? ParseHop(ReadOnlySpan<char> text)
    {
        if (text.Contains('%') || !IPEndPoint.TryParse(text, out IPEndPoint? hop))
        {
            return null;
        }

        // .NET also reads octal and shortened forms of IPv4.
        ReadOnlySpan<char> address = text.Contains(':') ? text[..text.IndexOf(':')] : text;
        bool isUsual = hop.AddressFamily != AddressFamily.InterNetwork || address.Equals(hop.Address.ToString(), StringComparison.Ordinal);
        return isUsual ? EndPoints.Unmap(hop) : null;
    }
}
