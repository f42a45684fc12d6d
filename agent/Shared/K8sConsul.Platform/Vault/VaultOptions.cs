using System.Net;
using K8sConsul.Outside;

namespace K8sConsul.Vault;

/// <summary>Where Vault is, and how the client connects to it.</summary>
public sealed record VaultOptions
{
    private const string SocketPrefix = "unix://";

    /// <summary>A URL such as <c>https://vault.example.com:8200</c>, or <c>unix://PATH</c> from local configuration.</summary>
    public required string Address { get; init; }

    /// <summary>The namespace of Vault Enterprise for logins, and for requests that name none.</summary>
    public string Namespace { get; init; } = string.Empty;

    public VaultTlsOptions Tls { get; init; } = new();

    /// <summary>The limit for one request, including its connections, its retries and its response.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(60);

    public string UserAgent { get; init; } = OutsideOptions.DefaultUserAgent;

    /// <summary>Chooses the forward proxy. Null connects directly.</summary>
    public IWebProxy? Proxy { get; init; }

    /// <summary>Gets the URL to which a standby redirects, and returns why credentials must not go there. Null allows it.</summary>
    public Func<Uri, string?> CheckActiveServer { get; init; } = static _ => null;

    /// <summary>If false, a login is still repeated before its token expires.</summary>
    public bool RenewToken { get; init; } = true;

    /// <summary>The longest time between two checks of the token, and so the time until a revoked token is noticed.</summary>
    public TimeSpan TokenCheckInterval { get; init; } = TimeSpan.FromMinutes(1);

    public IVaultFiles Files { get; init; } = LocalFiles.Instance;

    public static bool IsValidAddress(string address) =>
        SocketOf(address) is not null || (OutsideUrl.TryParse(address, out Uri? url) && url is { UserInfo: "", Query: "", Fragment: "" });

    /// <returns>The path of the Unix socket, or null if the address names none.</returns>
    public static string? SocketOf(string address) =>
        address.Length > SocketPrefix.Length && address.StartsWith(SocketPrefix, StringComparison.Ordinal)
            ? address[SocketPrefix.Length..]
            : null;
}
