using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>A signing key that is not stored yet, with trial leaves that it has signed, as PEM.</summary>
/// <param name="AgentLeaf">A name constraint may exclude only the names of client agents. Null if that is not to be tried.</param>
internal sealed record NewIssuer(AgentCaRecord Key, string ServiceLeaf, string? AgentLeaf)
{
    /// <exception cref="ApiRefusedException">The signer's certificate has expired.</exception>
    public static NewIssuer Of(AgentCaRecord key, CaSigner signer, bool withAgentLeaf, DateTimeOffset now) => new(
        key,
        signer.SignLeaf(LeafProfile.Probe(signer.TrustDomain), now),
        withAgentLeaf ? signer.SignLeaf(LeafProfile.AgentProbe(signer.TrustDomain), now) : null);

    /// <summary>Verifies the trial leaves as a peer that trusts only <paramref name="root"/> would.</summary>
    /// <param name="crossSigned">What is sent with each leaf, besides the key's intermediate.</param>
    /// <exception cref="ApiRefusedException">A peer would refuse a leaf.</exception>
    public void RequireValid(string root, IReadOnlyList<string> crossSigned, DateTimeOffset now)
    {
        if (FindServiceError(root, crossSigned, now) is { } ofService)
        {
            throw CaSettings.Invalid("proxies would refuse the certificates of the new CA: " + ofService);
        }

        if (AgentLeaf is not null && FindError(AgentLeaf, root, crossSigned, now) is { } ofAgent)
        {
            throw CaSettings.Invalid(
                "the certificates of the new CA would not work for auto_encrypt, which needs localhost, 127.0.0.1 and ::1: " + ofAgent);
        }
    }

    /// <returns>Why a proxy that trusts only <paramref name="root"/> would refuse a service's leaf; null if it would accept it.</returns>
    public string? FindServiceError(string root, IReadOnlyList<string> crossSigned, DateTimeOffset now) =>
        FindError(ServiceLeaf, root, crossSigned, now);

    private string? FindError(string leaf, string root, IReadOnlyList<string> crossSigned, DateTimeOffset now)
    {
        using X509Certificate2 certificate = CaCertificates.Parse(leaf)[0];
        X509Certificate2Collection sent = CaCertificates.Parse(crossSigned.Prepend(Key.IntermediateCertificate));
        return new TrustedAuthorities(CaCertificates.Parse(root)).FindMutualTlsError(certificate, sent, now);
    }
}
