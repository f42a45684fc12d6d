namespace K8sConsul.Server.Settings;

/// <summary>A server's settings for the service mesh.</summary>
public sealed record MeshOptions
{
    /// <summary><c>connect.enabled</c>.</summary>
    public bool IsEnabled { get; init; }

    /// <summary>The decision where no intention applies: <c>default_intention_policy</c>, else the ACL default policy.</summary>
    public bool AllowsByDefault { get; init; }

    /// <summary><c>domain</c> and <c>alt_domain</c>, for the certificates of ingress gateways.</summary>
    public IReadOnlyList<string> Domains { get; init; } = ["consul"];

    /// <summary><c>connect.ca_provider</c>.</summary>
    public string CaProvider { get; init; } = "consul";

    /// <summary><c>connect.ca_config</c> as a JSON object, or empty. It may contain a private key.</summary>
    public string CaConfig { get; init; } = string.Empty;

    /// <summary><c>connect.vault_credential_dirs</c>: the only folders from which the CA reads credential and TLS files.</summary>
    public IReadOnlyList<string> VaultCredentialDirs { get; init; } = [];

    /// <summary>The present <c>tls.ca_key_file</c>, or empty. The CA never reads it, even in one of those folders.</summary>
    public Func<string> TlsCaKeyFile { get; init; } = static () => string.Empty;

    /// <summary><c>connect.vault_addresses</c>: the only addresses to which a request can make the CA send a credential file.</summary>
    public IReadOnlyList<string> VaultAddresses { get; init; } = [];

    /// <summary><c>connect.vault_use_proxy</c>: the CA reaches Vault through the proxy that the environment names.</summary>
    public bool VaultUseProxy { get; init; }
}
