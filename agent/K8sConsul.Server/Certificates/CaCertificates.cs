using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>Reads and verifies the certificates of the CA.</summary>
public static class CaCertificates
{
    internal static readonly Asn1Tag UriTag = new(TagClass.ContextSpecific, 6);

    /// <summary>The Consul identities among the URI SANs. This does not verify the certificate.</summary>
    public static IReadOnlyList<SpiffeId> IdentitiesOf(X509Certificate2 certificate)
    {
        List<SpiffeId> identities = [];
        try
        {
            foreach (X509Extension extension in certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>())
            {
                AsnReader names = new AsnReader(extension.RawData, AsnEncodingRules.BER).ReadSequence();
                while (names.HasData)
                {
                    if (names.PeekTag() == UriTag && ParseIdentity(Encoding.ASCII.GetString(names.PeekContentBytes().Span)) is { } id)
                    {
                        identities.Add(id);
                    }

                    names.ReadEncodedValue();
                }
            }
        }
        catch (AsnContentException)
        {
            // The CA signs no malformed names, so this certificate is not one of its own.
            return [];
        }

        return identities;
    }

    public static bool HasIdentity(X509Certificate2 certificate, SpiffeKind kind) => IdentitiesOf(certificate).Any(id => id.Kind == kind);

    /// <summary>Formats bytes as Consul formats fingerprints, key IDs and serial numbers.</summary>
    public static string Hex(ReadOnlySpan<byte> bytes) =>
        string.Join(':', bytes.ToArray().Select(static b => Convert.ToHexStringLower([b])));

    /// <summary>The certificates in PEM texts; a text that cannot be read adds none.</summary>
    public static X509Certificate2Collection Parse(params IEnumerable<string> texts)
    {
        X509Certificate2Collection certificates = [];
        foreach (string pem in texts)
        {
            _ = CertificateFiles.TryAddAuthorities(pem, certificates);
        }

        return certificates;
    }

    /// <summary>Verifies that the certificate chains to one of the roots. As in Go, a root need not be self-signed.</summary>
    public static bool Verify(
        X509Certificate2 certificate, X509Certificate2Collection intermediates, X509Certificate2Collection roots, DateTimeOffset now) =>
        new TrustedAuthorities(roots).FindError(certificate, intermediates, now) is null;

    internal static string Concat(IEnumerable<string> texts) => string.Concat(texts.Select(static pem => pem.TrimEnd() + "\n"));

    internal static string Bundle(IEnumerable<CaRootRecord> roots) =>
        Concat(roots.SelectMany(static root => root.IntermediateCerts.Prepend(root.RootCert)));

    internal static byte[] KeyId(PublicKey key) => SHA256.HashData(key.ExportSubjectPublicKeyInfo());

    internal static byte[] KeyId(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault()?.SubjectKeyIdentifierBytes.ToArray()
        ?? KeyId(certificate.PublicKey);

    /// <summary>Builds the record of an active root from its certificate.</summary>
    internal static CaRootRecord Describe(string pem, string clusterId)
    {
        using X509Certificate2 root = new PemText(pem).FirstCertificate();
        (string type, int bits) = CaKey.Describe(root.PublicKey);
        return new CaRootRecord
        {
            Id = Hex(root.GetCertHash()),
            Name = "Consul CA Root Cert",
            SerialNumber = root.SerialNumberBytes.ToArray().Aggregate(0UL, static (low, next) => (low << 8) | next),
            SigningKeyId = Hex(KeyId(root)),
            ExternalTrustDomain = clusterId,
            NotBefore = new DateTimeOffset(root.NotBefore.ToUniversalTime()),
            NotAfter = new DateTimeOffset(root.NotAfter.ToUniversalTime()),
            RootCert = pem,
            Active = true,
            PrivateKeyType = type,
            PrivateKeyBits = bits,
        };
    }

    /// <summary>
    /// Parses agent IDs itself, because earlier releases escaped more characters of a node's name than <see cref="SpiffeId.TryParse"/>
    /// accepts.
    /// </summary>
    private static SpiffeId? ParseIdentity(string uri) => uri.Split('/') switch
    {
        ["spiffe:", "", var domain, "agent", "client", "dc", var datacenter, "id", var node] =>
            SpiffeId.ForAgent(domain, datacenter, Uri.UnescapeDataString(node)),
        _ => SpiffeId.TryParse(uri, out SpiffeId? id) ? id : null,
    };
}
