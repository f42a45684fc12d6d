using System.Globalization;
using System.Net.Security;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Security;

namespace K8sConsul.Proxy.Serving;

/// <summary>The headers with which a gateway tells its backends about the client.</summary>
internal static class ForwardedHeaders
{
    private static readonly string[] _names = ["X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Forwarded-Port"];

    /// <summary>Drops what an application could read in place of the gateway's headers.</summary>
    /// <remarks>Frameworks prefer <c>Forwarded</c> to them, and CGI does not tell an underscore from a hyphen.</remarks>
    public static void DropSubstitutes(HeaderList headers)
    {
        headers.Remove("Forwarded");
        for (int i = headers.Count - 1; i >= 0; i--)
        {
            if (IsOtherSpelling(headers.NameAt(i)))
            {
                headers.RemoveAt(i);
            }
        }
    }

    /// <summary>Appends to <c>X-Forwarded-For</c>, and sets <c>X-Forwarded-Proto</c>.</summary>
    public static void AddCaller(Exchange exchange)
    {
        HeaderList headers = exchange.Request.Headers;

        // One line, because applications that read only the first one would get the value that the client has chosen.
        bool hasEarlierHops = headers.IndexOf("X-Forwarded-For") >= 0;
        headers.Add("X-Forwarded-For"u8, exchange.Connection.ForwardedFor);
        if (hasEarlierHops)
        {
            headers.Join("X-Forwarded-For");
        }

        headers.Remove("X-Forwarded-Proto");
        headers.Add("X-Forwarded-Proto"u8, IsHttps(exchange) ? "https"u8 : "http"u8);
    }

    /// <param name="listenerPort">Counts unless a load balancer has told another scheme or port.</param>
    public static ForwardedOrigin OriginOf(Exchange exchange, int listenerPort)
    {
        if (exchange.IsForwardedHttps is { } isHttps)
        {
            return new ForwardedOrigin(isHttps, ForwardedClaims.PortOf(exchange.Request.Headers.Host, isHttps));
        }

        return new ForwardedOrigin(IsHttps(exchange), exchange.Connection.ProxyHeader?.Destination?.Port ?? listenerPort);
    }

    /// <summary>Sets <c>X-Forwarded-Host</c> and <c>X-Forwarded-Port</c>, from which applications build their own URLs.</summary>
    public static void SetOrigin(HeaderList headers, int port)
    {
        Span<byte> digits = stackalloc byte[16];
        port.TryFormat(digits, out int length, provider: CultureInfo.InvariantCulture);
        headers.Remove("X-Forwarded-Host");
        headers.Remove("X-Forwarded-Port");
        headers.Add("X-Forwarded-Host"u8, headers.Host);
        headers.Add("X-Forwarded-Port"u8, digits[..length]);
    }

    /// <summary>Sets <c>Client-Cert</c>, and drops what the client has sent in its place (RFC 9440 §2.4).</summary>
    public static void SetClientCertificate(HeaderList headers, ClientCertificate? certificate)
    {
        for (int i = headers.Count - 1; i >= 0; i--)
        {
            ReadOnlySpan<byte> name = headers.NameAt(i);
            if (HeaderSpellings.AreAlike(name, "Client-Cert") || HeaderSpellings.AreAlike(name, "Client-Cert-Chain"))
            {
                headers.RemoveAt(i);
            }
        }

        if (certificate is not null)
        {
            headers.Add("Client-Cert"u8, certificate.Header);
        }
    }

    private static bool IsHttps(Exchange exchange) =>
        exchange.IsForwardedHttps ?? exchange.DryRun?.UsesTls ?? exchange.Connection.Link.Stream is SslStream;

    private static bool IsOtherSpelling(ReadOnlySpan<byte> name)
    {
        if (!name.ContainsAny((byte)'_', (byte)'.'))
        {
            return false;
        }

        foreach (string own in _names)
        {
            if (HeaderSpellings.AreAlike(name, own))
            {
                return true;
            }
        }

        return false;
    }
}
