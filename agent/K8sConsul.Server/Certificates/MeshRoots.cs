using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>A root of the mesh ends every chain. It may be an intermediate of a company's CA, which the mesh must not trust.</summary>
internal static class MeshRoots
{
    /// <summary>Returns the root as it is published: without the CAs above it, because whatever those sign would be an identity.</summary>
    /// <remarks>
    /// HashiCorp's Consul stores whole chains in both fields, and release 2.1 stored Vault's <c>ca_chain</c> among the intermediates.
    /// </remarks>
    public static CaRootRecord WithoutParents(CaRootRecord root)
    {
        bool isAlone = root.IntermediateCerts.Count == 0 && !HasSeveralBlocks(root.RootCert);
        if (isAlone || CaCertificates.Parse(root.RootCert) is not [var own, ..])
        {
            return root;
        }

        return root with
        {
            RootCert = FirstOf(root.RootCert),
            IntermediateCerts = [.. root.IntermediateCerts.Select(pem => Below(own, pem)).Where(static pem => pem.Length > 0)],
        };
    }

    /// <summary>The first certificate of a chain. A text with a single certificate is returned unchanged.</summary>
    public static string FirstOf(string pem) =>
        HasSeveralBlocks(pem) && CaCertificates.Parse(pem) is [var first, _, ..] ? PemOf([first]) : pem;

    /// <summary>Whether another CA has issued the root. Proxies before release 2.2 cannot use such a root.</summary>
    public static bool HasParent(CaRootRecord root)
    {
        if (CaCertificates.Parse(root.RootCert) is not [var own, ..])
        {
            return false;
        }

        ReadOnlyMemory<byte>? issuerKeyId = own.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier;
        bool hasOwnKeyId = own.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any();
        return own.Issuer != own.Subject || (hasOwnKeyId && issuerKeyId is { } id && !id.Span.SequenceEqual(CaCertificates.KeyId(own)));
    }

    /// <summary>Whether both certificates have the same name and key, so that each verifies what the other has signed.</summary>
    public static bool AreSameCa(X509Certificate2 left, X509Certificate2 right) =>
        left.Subject == right.Subject && left.GetPublicKey().AsSpan().SequenceEqual(right.GetPublicKey());

    /// <summary>Far cheaper than parsing the certificates.</summary>
    private static bool HasSeveralBlocks(string pem) => new PemText(pem).Sections.Count > 1;

    /// <summary>Keeps the certificates that the root has issued, and its cross-signed copies.</summary>
    private static string Below(X509Certificate2 root, string pem)
    {
        X509Certificate2Collection all = CaCertificates.Parse(pem);
        List<X509Certificate2> kept = [.. all.Where(one => one.Issuer == root.Subject || AreSameCa(one, root))];
        return kept.Count == all.Count ? pem : PemOf(kept);
    }

    private static string PemOf(IEnumerable<X509Certificate2> certificates) =>
        CaCertificates.Concat(certificates.Select(static one => one.ExportCertificatePem()));
}
