namespace K8sConsul.Server.Certificates.Vault;

/// <summary>Where a PKI secrets engine is mounted.</summary>
internal sealed record VaultMount
{
    public string Path { get; init; } = string.Empty;

    /// <summary>Empty for the namespace of the login.</summary>
    public string Namespace { get; init; } = string.Empty;

    public bool IsValid => Path.Length == 0 || !Path.Split('/').Any(static segment => segment is "" or "." or "..");

    public VaultMount In(string defaultNamespace) => Namespace.Length > 0 ? this : this with { Namespace = defaultNamespace };
}
