namespace K8sConsul.Agent.Configuration;

/// <summary>An agent's settings for the service mesh.</summary>
public sealed record MeshConfig
{
    /// <summary><c>connect.enabled</c>. Only the value of servers counts.</summary>
    public required bool Enabled { get; init; }

    /// <summary><c>default_intention_policy</c>: <c>allow</c>, <c>deny</c>, or empty to follow the ACL default policy.</summary>
    public required string DefaultIntentionPolicy { get; init; }

    /// <summary>The decision where no intention applies.</summary>
    public required bool AllowsByDefault { get; init; }

    /// <summary><c>enable_central_service_config</c>: proxies inherit from <c>proxy-defaults</c> and <c>service-defaults</c>.</summary>
    public required bool MergesCentralConfig { get; init; }

    /// <summary><c>connect.ca_provider</c>; empty means the built-in one.</summary>
    public string CaProvider { get; init; } = string.Empty;

    /// <summary><c>connect.ca_config</c> as JSON, or empty. It may contain a private key.</summary>
    public string CaConfig { get; init; } = string.Empty;

    /// <summary><c>connect.vault_credential_dirs</c>: the only folders from which the CA reads credential and TLS files.</summary>
    public IReadOnlyList<string> VaultCredentialDirs { get; init; } = [];

    /// <summary><c>connect.vault_addresses</c>: the only addresses to which a request can make the CA send a credential file.</summary>
    public IReadOnlyList<string> VaultAddresses { get; init; } = [];

    /// <summary><c>connect.vault_use_proxy</c>: the CA reaches Vault through the proxy that the environment names.</summary>
    public bool VaultUseProxy { get; init; }

    /// <summary><c>connect.test_ca_leaf_root_change_spread</c>: the period after a rotation in which leaves are renewed.</summary>
    public TimeSpan RotationSpread { get; init; }
}
