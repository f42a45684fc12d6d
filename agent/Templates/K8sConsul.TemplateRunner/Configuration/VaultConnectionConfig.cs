namespace K8sConsul.TemplateRunner.Configuration;

/// <summary>Where Vault is, and how the runner gets its token. At most one of the token, its file and the role is set.</summary>
public sealed record VaultConnectionConfig
{
    /// <summary>A URL; empty if Vault is not used.</summary>
    public string Address { get; init; } = string.Empty;

    public string Namespace { get; init; } = string.Empty;

    public string UserAgent { get; init; } = "K8sConsul";

    public SslConfig Ssl { get; init; } = new();

    public Secret Token { get; init; } = Secret.None;

    public string TokenFile { get; init; } = string.Empty;

    /// <summary>The token, or the content of its file, is a response-wrapping token.</summary>
    public bool UnwrapToken { get; init; }

    public bool RenewToken { get; init; }

    public string KubernetesRole { get; init; } = string.Empty;

    public string KubernetesMountPath { get; init; } = string.Empty;

    /// <summary>Takes precedence over <see cref="ServiceAccountTokenFile"/>.</summary>
    public Secret ServiceAccountToken { get; init; } = Secret.None;

    public string ServiceAccountTokenFile { get; init; } = string.Empty;
}
