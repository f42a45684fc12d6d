using System.Net;
using K8sConsul.Agent.Configuration;

namespace K8sConsul.Agent.Http;

/// <summary>What of the HTTP API the configuration decides. Immutable; a reload swaps it.</summary>
public sealed record HttpApiOptions
{
    public const int HeaderBytesUsual = 1024 * 1024;

    /// <summary>Indent every answer, as <c>-dev</c> does.</summary>
    public bool AlwaysPretty { get; init; }

    /// <summary>Path prefixes that are answered with 403 (<c>http_config.block_endpoints</c>).</summary>
    public IReadOnlyList<string> BlockEndpoints { get; init; } = [];

    /// <summary>Headers of every answer (<c>http_config.response_headers</c>).</summary>
    public IReadOnlyList<KeyValuePair<string, string>> ResponseHeaders { get; init; } = [];

    /// <summary>Networks that may write; empty allows all (<c>http_config.allow_write_http_from</c>).</summary>
    public IReadOnlyList<IPNetwork> AllowWriteFrom { get; init; } = [];

    /// <summary>Let control characters in paths through (<c>disable_http_unprintable_char_filter</c>).</summary>
    public bool AllowUnprintable { get; init; }

    /// <summary>Connections from one address; more are closed without an answer (<c>limits.http_max_conns_per_client</c>).</summary>
    public int ConnectionsPerClientMax { get; init; } = 200;

    /// <summary>Connections of mesh proxies on this machine, all together, that do not count against that limit.</summary>
    public int ProxyConnectionsMax { get; init; }

    /// <summary>The token of requests that bring none (<c>acl.tokens.default</c>).</summary>
    public string DefaultToken { get; init; } = string.Empty;

    /// <summary>
    /// How old an answer about the catalog or health may be of which the request does not say so (<c>discovery_max_stale</c>); zero asks the
    /// leader.
    /// </summary>
    public TimeSpan DiscoveryMaxStale { get; init; }

    /// <summary>Clients are told that addresses of other datacenters are theirs to reach (<c>translate_wan_addrs</c>).</summary>
    public bool TranslatesAddresses { get; init; }

    /// <summary>Bytes of a request's headers (<c>http_config.max_header_bytes</c>); read at the start.</summary>
    public int HeaderBytesMax { get; init; } = HeaderBytesUsual;

    /// <summary>For the TLS handshake of a connection (<c>limits.https_handshake_timeout</c>); read at the start.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    public HttpTimeouts Timeouts { get; init; } = HttpTimeouts.Default;

    /// <summary>For the header <c>X-Consul-Default-ACL-Policy</c>.</summary>
    public string DefaultAclPolicy { get; init; } = "allow";

    /// <summary>Who may use the unix sockets (<c>unix_sockets</c>); read at the start.</summary>
    public UnixSocketAccess UnixSockets { get; init; } = UnixSocketAccess.Usual;

    /// <summary>The web page; null when it is off.</summary>
    public WebPage? Page { get; init; }

    /// <summary>What the root answers when there is no web page.</summary>
    public string RootText { get; init; } = "Consul Agent";
}
