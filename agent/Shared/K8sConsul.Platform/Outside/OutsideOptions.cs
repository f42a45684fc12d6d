using System.Net;
using System.Net.Security;
using K8sConsul.Timing;

namespace K8sConsul.Outside;

/// <summary>How an <see cref="OutsideClient"/> connects, and its limits.</summary>
public sealed record OutsideOptions
{
    public const string DefaultUserAgent = "K8sConsul";

    /// <summary>Web application firewalls refuse requests without one.</summary>
    public string UserAgent { get; init; } = DefaultUserAgent;

    /// <summary>The limit for one request, including its connections, redirects, retries and response.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    public int ResponseBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>Attempts after the first. Vault's client makes two.</summary>
    public int RetriesMax { get; init; } = 2;

    /// <summary>The pauses before retries, unless the response has <c>Retry-After</c>.</summary>
    public ExponentialBackoff Backoff { get; init; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4));

    /// <summary>Must be thread-safe. Null for no jitter.</summary>
    public Random? Jitter { get; init; } = Random.Shared;

    /// <summary>The same TLS options for all connections. Null trusts the system's CAs.</summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>
    /// Replaces <see cref="Tls"/> where certificates change or the server's name is not the URL's. It is called with the host for each
    /// connection, and sets <see cref="SslClientAuthenticationOptions.TargetHost"/>. HTTPS then cannot pass a SOCKS proxy.
    /// </summary>
    public Func<string, SslClientAuthenticationOptions>? LoadTls { get; init; }

    /// <summary>Chooses the forward proxy for each URL. Null connects directly.</summary>
    public IWebProxy? Proxy { get; init; }

    /// <summary>The path of a socket that gets all requests, whatever their host is. It must come from local configuration.</summary>
    public string UnixSocket { get; init; } = string.Empty;
}
