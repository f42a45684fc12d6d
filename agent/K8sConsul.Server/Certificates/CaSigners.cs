using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Outcomes;
using K8sConsul.Server.Certificates.Vault;

namespace K8sConsul.Server.Certificates;

/// <summary>Chooses the signer for a version of the CA.</summary>
internal sealed class CaSigners(VaultClients vault, VaultMonitor monitor, Job signing, TimeProvider time)
{
    /// <exception cref="ApiRefusedException">The version has no key that this server can use.</exception>
    public ICaSigner Of(CaState ca) => ca switch
    {
        { Signer: { } signer } => new BuiltInSigner(signer, ca.Settings, time),
        { UsesVault: true, ActiveRoot: { } root } =>
            new VaultSigner(vault.For(ca.Settings.Vault), ca.Settings, ca.ClusterId, root.RootCert, ca.Key, time)
            {
                Report = refusal => monitor.ReportSigning(ca.Settings.Vault, refusal),
            },
        _ => throw ApiRefusedException.Failed(
            $"the servers do not have the key of the CA provider {GoText.Quote(ca.Records.Configuration?.Provider ?? string.Empty)}; "
            + "change to the provider \"consul\" with ForceWithoutCrossSigning"),
    };

    /// <returns>The leaf and its chain, as PEM.</returns>
    public async ValueTask<string> SignLeafAsync(CaState ca, LeafProfile leaf, CancellationToken cancellationToken)
    {
        using JobWork work = signing.BeginRequest(isTimed: true, cancellationToken);
        try
        {
            string pem = await Of(ca).SignLeafAsync(leaf, cancellationToken).ConfigureAwait(false);
            work.Succeeded();
            return pem + ca.Chain;
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested && failure is not ApiRefusedException { Status: 400 })
        {
            signing.Failed(failure.Message);
            throw;
        }
    }

    /// <returns>The leaf and its chain, as PEM.</returns>
    public ValueTask<string> SignAgentAsync(CaState ca, CertificateSigningRequest request, CancellationToken cancellationToken)
    {
        DateTimeOffset now = time.GetUtcNow();
        return ca.CanSign(now)
            ? SignLeafAsync(ca, ca.AgentLeaf(request, ca.TrustDomain), cancellationToken)
            : new(ca.SignWithAgentOnlyKey(request, now));
    }
}
