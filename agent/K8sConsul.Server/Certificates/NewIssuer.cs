using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>A signing key that is ready for use, but is not stored yet.</summary>
/// <param name="Probe">A leaf that the key has signed, as PEM.</param>
internal sealed record NewIssuer(AgentCaRecord Key, string Probe)
{
    /// <summary>Whether the issuer's leaves are valid now for a peer that trusts only <paramref name="root"/>.</summary>
    public bool ChainsTo(string root, IEnumerable<string> crossSigned, DateTimeOffset now) => CaCertificates.Verify(
        CaCertificates.Parse(Probe)[0],
        CaCertificates.Parse(crossSigned.Append(Key.IntermediateCertificate)),
        CaCertificates.Parse(root),
        now);
}
