using K8sConsul.Api;
using K8sConsul.Server.Settings;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>Checks the CA settings of a server's files, at its start and for <c>consul validate</c>.</summary>
public static class InitialCaSettings
{
    /// <summary>Earlier releases ignored these settings, so a fault in them must not keep a server from starting.</summary>
    /// <returns>Why the settings are invalid or have no effect; null if they work.</returns>
    public static string? FindWarning(MeshOptions options, bool isSecondary, DateTimeOffset now)
    {
        try
        {
            CaConfigurationRecord config = CaConfigurationJson.FromOptions(options, isSecondary);
            if (CaSettings.ReadStored(options.CaConfig).PrivateKey.Length == 0)
            {
                return null;
            }

            if (isSecondary)
            {
                return "private_key and root_cert in connect.ca_config have no effect in a secondary datacenter";
            }

            // Only creating a CA shows whether the key and the certificate can be used together.
            string clusterId = config.ClusterId.Length > 0 ? config.ClusterId : Uuid.Create();
            NewIssuer issuer = CaTransitions.CreateRoot(CaSettings.ReadStored(config.Config), clusterId, trials: [], now);
            issuer.RequireValid(issuer.Key.Certificate, [], now);
            return null;
        }
        catch (ApiRefusedException refused)
        {
            return "no mesh CA can be created from connect.ca_provider and connect.ca_config: error=" + refused.Message;
        }
    }
}
