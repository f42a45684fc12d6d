namespace K8sConsul.Vault;

/// <summary>TLS towards Vault. An empty string means that a setting is absent. Without any CA, the system's CAs are trusted.</summary>
public sealed record VaultTlsOptions
{
    public string CaPem { get; init; } = string.Empty;

    public string CaFile { get; init; } = string.Empty;

    /// <summary>A folder of PEM files.</summary>
    public string CaPath { get; init; } = string.Empty;

    public string CertFile { get; init; } = string.Empty;

    /// <summary>If absent, the key is expected in <see cref="CertFile"/>.</summary>
    public string KeyFile { get; init; } = string.Empty;

    public string ServerName { get; init; } = string.Empty;

    public bool SkipVerify { get; init; }
}
