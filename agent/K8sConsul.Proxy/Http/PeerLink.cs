using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Http;

/// <summary>A new connection, and what its handshake has shown of the peer.</summary>
/// <param name="IsOwnProxy">It is a proxy of ours, of any release, that reads the requests itself.</param>
/// <param name="TakesExtensions">It has agreed on our extensions of HTTP/2.</param>
internal sealed record PeerLink(Link Link, bool IsOwnProxy = false, bool TakesExtensions = false)
{
    /// <summary>Bounds how long a certificate is relied on after its handshake.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    /// <summary>The application itself ends the TLS connection. Behind a proxy it has a plain one, and may refuse another scheme.</summary>
    public bool IsHttps { get; init; }
}
