using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.State.Records;
using K8sConsul.Vault;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>Has Vault sign, and checks each result.</summary>
/// <remarks>
/// Leaves are signed by the ID of the issuer that the state names, never by the mount's default. So a leaf always fits the chain that is
/// sent with it, whatever an interrupted renewal has left in Vault.
/// </remarks>
/// <param name="root">The active root, as PEM.</param>
/// <param name="issuer">Null after a restore from HashiCorp's Consul, until the leader has created an issuer.</param>
internal sealed class VaultSigner(
    VaultClient client, CaSettings settings, string clusterId, string root, AgentCaRecord? issuer, TimeProvider time) : ICaSigner
{
    /// <summary>Learns whether Vault signs leaves: it gets the refusal, or null after a success.</summary>
    public Action<VaultException?>? Report { get; init; }

    public async ValueTask<string> SignLeafAsync(LeafProfile leaf, CancellationToken cancellationToken)
    {
        if (issuer?.VaultIssuerId is not { } issuerId)
        {
            throw ApiRefusedException.Failed("the CA has no intermediate in Vault yet; \"consul status\" shows why");
        }

        // One such name would otherwise leave a gateway or an agent without any certificate.
        leaf = leaf with { DnsNames = [.. leaf.DnsNames.Where(IsHostName)] };
        var pki = new VaultPki(client, settings.Vault.Intermediate);
        using X509Certificate2 signed =
            await pki.SignLeafAsync(issuerId, leaf, clusterId, Report, cancellationToken).ConfigureAwait(false);
        return Accept(signed, VaultResults.FindLeafError(signed, leaf, issuer, time.GetUtcNow()));
    }

    public async ValueTask<string> SignIntermediateAsync(PublicKey key, byte[] signingRequest, CancellationToken cancellationToken)
    {
        // The margin keeps the end within the root's if Vault's clock is ahead.
        TimeSpan left = Lifetime.Of(CaCertificates.Parse(root)[0]).NotAfter - time.GetUtcNow() - CaSigner.ClockSkew;
        if (left < CaSigner.ClockSkew)
        {
            throw ApiRefusedException.Failed("the root in Vault has expired; rotate it in Vault, or change RootPKIPath");
        }

        TimeSpan ttl = settings.IntermediateTtl < left ? settings.IntermediateTtl : left;
        using X509Certificate2 signed =
            await RootPki().SignIntermediateAsync(signingRequest, clusterId, ttl, cancellationToken).ConfigureAwait(false);
        return Accept(signed, VaultResults.FindCaError(signed, key, root, time.GetUtcNow()));
    }

    public async ValueTask<string> CrossSignAsync(X509Certificate2 next, CancellationToken cancellationToken)
    {
        using X509Certificate2 active = CaCertificates.Parse(root)[0];
        string template = CaSigner.CrossSigningTemplate(next, active, time.GetUtcNow());
        using X509Certificate2 signed = await RootPki().SignSelfIssuedAsync(active, template, cancellationToken).ConfigureAwait(false);
        return Accept(signed, VaultResults.FindCaError(signed, next.PublicKey, root, time.GetUtcNow()));
    }

    /// <summary>Whatever the role allows, Vault signs only host names as RFC 1123 defines them. Our own checks accept more.</summary>
    private static bool IsHostName(string name) =>
        name.TrimEnd('.').Length <= CertificateSigningRequest.NameLengthMax
        && !name.Contains('_', StringComparison.Ordinal)
        && MeshNames.IsHostPattern(name);

    private static string Accept(X509Certificate2 signed, string? error) => error is null
        ? signed.ExportCertificatePem() + "\n"
        : throw ApiRefusedException.Failed("Vault returned a certificate that " + error);

    private VaultPki RootPki() => VaultProvider.RootPki(client, settings);
}
