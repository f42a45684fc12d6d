using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>Checks the CA settings in a snapshot of HashiCorp's Consul, for <c>consul migrate</c>.</summary>
public static class ImportedCaSettings
{
    /// <returns>Why the servers could not use Vault with these settings; null if they could, or if the provider is another one.</returns>
    public static string? FindVaultError(CaConfigurationRecord config) =>
        config.Provider == CaSettings.VaultProvider ? CaSettings.ReadStored(config.Config).Vault.FindError() : null;
}
