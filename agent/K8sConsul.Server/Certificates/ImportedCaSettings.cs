using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>Checks the CA settings in a snapshot of HashiCorp's Consul, for <c>consul migrate</c>.</summary>
public static class ImportedCaSettings
{
    /// <returns>Why the servers could not use Vault with these settings; null if they could, or if the provider is another one.</returns>
    public static string? FindVaultError(CaConfigurationRecord config) =>
        config.Provider == CaSettings.VaultProvider ? CaSettings.ReadStored(config.Config).Vault.FindError() : null;

    /// <summary>Whether the root is not self-signed, so that only proxies of release 2.2 or later can use it.</summary>
    public static bool HasParent(CaRootRecord root) => MeshRoots.HasParent(root);

    /// <summary>Whether the root's text has further certificates, which Consul trusts and these servers do not.</summary>
    public static bool HasFurtherCertificates(CaRootRecord root) => MeshRoots.FirstOf(root.RootCert) != root.RootCert;
}
