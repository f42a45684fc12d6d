using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>A signing key that is not stored yet, with trial leaves that it has signed, as PEM.</summary>
internal sealed record NewIssuer(AgentCaRecord Key, string ServiceLeaf, IReadOnlyList<(TrialNames Names, string Leaf)> FurtherLeaves)
{
    /// <exception cref="ApiRefusedException">The signer's certificate has expired.</exception>
    public static NewIssuer Of(AgentCaRecord key, CaSigner signer, IReadOnlyList<TrialNames> trials, DateTimeOffset now) => new(
        key,
        signer.SignLeaf(LeafProfile.Probe(signer.TrustDomain), now),
        [.. trials.Select(names => (names, signer.SignLeaf(names.ToProbe(signer.TrustDomain), now)))]);

    /// <summary>Verifies the trial leaves as a peer that trusts only <paramref name="root"/> would.</summary>
    /// <param name="crossSigned">What is sent with each leaf, besides the key's intermediate.</param>
    /// <exception cref="ApiRefusedException">A peer would refuse a leaf.</exception>
    public void RequireValid(string root, IReadOnlyList<string> crossSigned, DateTimeOffset now)
    {
        if (FindServiceError(root, crossSigned, now) is { } ofService)
        {
            throw CaSettings.Invalid("proxies would refuse the certificates of the new CA: " + ofService);
        }

        foreach ((TrialNames names, string leaf) in FurtherLeaves)
        {
            if (FindError(leaf, root, crossSigned, now) is { } error)
            {
                throw CaSettings.Invalid($"the certificates of the new CA would not work for {names.Owner}: {error}");
            }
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
