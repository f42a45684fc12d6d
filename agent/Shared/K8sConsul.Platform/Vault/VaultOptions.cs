namespace K8sConsul.Vault;

/// <summary>Where Vault is, and how the client connects to it.</summary>
public sealed record VaultOptions
{
    /// <summary>An HTTP or HTTPS URL, such as <c>https://vault.example.com:8200</c>.</summary>
    public required string Address { get; init; }

    /// <summary>The namespace of Vault Enterprise for logins, and for requests that name none.</summary>
    public string Namespace { get; init; } = string.Empty;

    public VaultTlsOptions Tls { get; init; } = new();

    /// <summary>The limit for one request, including its connection and its response.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(60);

    public string UserAgent { get; init; } = "K8sConsul";

    /// <summary>If false, a login is still repeated before its token expires.</summary>
    public bool RenewToken { get; init; } = true;

    /// <summary>The longest time between two checks of the token, and so the time until a revoked token is noticed.</summary>
    public TimeSpan TokenCheckInterval { get; init; } = TimeSpan.FromMinutes(1);

    public IVaultFiles Files { get; init; } = LocalFiles.Instance;

    public static bool IsValidAddress(string address) =>
        Uri.TryCreate(address, UriKind.Absolute, out Uri? url)
        && url is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" };
}
