using System.Buffers.Binary;
using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>A CA certificate with its key. No certificate that it signs expires later than its own. All results are PEM.</summary>
internal sealed class CaSigner(X509Certificate2 certificate, CaKey key, string clusterId)
{
    /// <summary>Certificates are backdated, so that machines with a slow clock accept them.</summary>
    public static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan CrossSignedTtl = TimeSpan.FromDays(7);

    public X509Certificate2 Certificate => certificate;

    public Lifetime Lifetime { get; } = Lifetime.Of(certificate);

    public string TrustDomain => TrustDomainOf(clusterId);

    public static string TrustDomainOf(string clusterId) => clusterId + ".consul";

    /// <returns>Null when the record does not hold a certificate and its key.</returns>
    public static CaSigner? TryOpen(AgentCaRecord record, string clusterId) =>
        CaCertificates.Parse(record.IntermediateCertificate, record.Certificate) is [var own, ..]
        && CaKey.TryImport(record.Key) is { } imported
        && imported.Matches(own)
            ? new CaSigner(own, imported, clusterId)
            : null;

    public static string CreateRoot(CaKey key, string clusterId, TimeSpan ttl, DateTimeOffset now)
    {
        byte[] keyId = CaCertificates.KeyId(key.PublicKey);
        CertificateRequest request = CaRequest(CaName("pri", clusterId), key.PublicKey, keyId, clusterId, pathLength: null);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(keyId));
        DateTimeOffset start = now - ClockSkew;
        using X509Certificate2 root = request.Create(request.SubjectName, key.Generator, start, start + ttl, SerialBytes(serial: null));
        return root.ExportCertificatePem() + "\n";
    }

    /// <summary>
    /// The copy of the next root that Vault is to cross-sign. Vault keeps the lifetime of its input, which for a root is years.
    /// </summary>
    /// <param name="issuer">The root that will sign.</param>
    public static string CrossSigningTemplate(X509Certificate2 next, X509Certificate2 issuer, DateTimeOffset now)
    {
        // If both roots have the same name, Vault does not add the issuer's key ID, and verifiers would take the copy for self-signed.
        CertificateRequest request = CopyOf(next);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(CaCertificates.KeyId(issuer)));
        X509SignatureGenerator anyKey = CaKey.Generate(new CaSettings()).Generator;
        DateTimeOffset start = now - ClockSkew;
        using X509Certificate2 copy = request.Create(next.SubjectName, anyKey, start, start + CrossSignedTtl, SerialBytes(serial: null));
        return copy.ExportCertificatePem();
    }

    public string SignLeaf(LeafProfile leaf, DateTimeOffset now)
    {
        SpiffeId id = leaf.Identity;
        X500DistinguishedName subject = Name(CaNames.OfLeaf(id, clusterId));
        var request = new CertificateRequest(subject, leaf.Key, HashAlgorithmName.SHA256)
        {
            CertificateExtensions =
            {
                new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyEncipherment, critical: true),

                // Client and server authentication.
                new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.2"), new Oid("1.3.6.1.5.5.7.3.1")], critical: false),
                X509BasicConstraintsExtension.CreateForEndEntity(critical: true),
                new X509SubjectKeyIdentifierExtension(CaCertificates.KeyId(leaf.Key), critical: false),
                AlternativeNames(id, leaf.DnsNames, leaf.Addresses),
            },
        };
        return Sign(request, leaf.Ttl, leaf.Serial, now);
    }

    /// <summary>Signs an intermediate for a secondary datacenter, which can then sign leaves but no further CA.</summary>
    public string SignIntermediate(PublicKey subject, TimeSpan ttl, DateTimeOffset now) =>
        Sign(CaRequest(CaName("sec", clusterId), subject, CaCertificates.KeyId(subject), clusterId, pathLength: 0), ttl, serial: null, now);

    /// <summary>Signs a copy of the next root, through which the leaves of the next root chain to this root.</summary>
    public string CrossSign(X509Certificate2 next, DateTimeOffset now) => Sign(CopyOf(next), CrossSignedTtl, serial: null, now);

    private string Sign(CertificateRequest request, TimeSpan ttl, ulong? serial, DateTimeOffset now)
    {
        if (now >= Lifetime.NotAfter)
        {
            throw ApiRefusedException.Failed("the CA's signing certificate has expired");
        }

        byte[] issuerKeyId = CaCertificates.KeyId(certificate);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(issuerKeyId));
        DateTimeOffset start = now - ClockSkew;
        DateTimeOffset end = start + ttl < Lifetime.NotAfter ? start + ttl : Lifetime.NotAfter;
        using X509Certificate2 signed = request.Create(certificate.SubjectName, key.Generator, start, end, SerialBytes(serial));
        return signed.ExportCertificatePem() + "\n";
    }

    private static CertificateRequest CaRequest(
        X500DistinguishedName name, PublicKey key, byte[] keyId, string clusterId, int? pathLength) =>
        new(name, key, HashAlgorithmName.SHA256)
        {
            CertificateExtensions =
            {
                new X509KeyUsageExtension(
                    X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true),
                X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLength),
                new X509SubjectKeyIdentifierExtension(keyId, critical: false),
                AlternativeNames(SpiffeId.ForCa(TrustDomainOf(clusterId)), [], []),
            },
        };

    private static CertificateRequest CopyOf(X509Certificate2 root)
    {
        var request = new CertificateRequest(root.SubjectName, root.PublicKey, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in root.Extensions.Where(static one => one is not X509AuthorityKeyIdentifierExtension))
        {
            request.CertificateExtensions.Add(extension);
        }

        return request;
    }

    private static X500DistinguishedName CaName(string role, string clusterId) =>
        Name(CaNames.OfCa(role, CaSettings.BuiltInProvider, clusterId));

    private static X500DistinguishedName Name(string commonName)
    {
        var name = new X500DistinguishedNameBuilder();
        name.AddCommonName(commonName);
        return name.Build();
    }

    /// <summary>
    /// A random serial number is at least 2^62, far above the counter that numbers leaves, and fits the signed integers of API clients.
    /// </summary>
    private static byte[] SerialBytes(ulong? serial)
    {
        byte[] bytes = RandomNumberGenerator.GetBytes(sizeof(ulong));
        BinaryPrimitives.WriteUInt64BigEndian(bytes, serial ?? ((BinaryPrimitives.ReadUInt64BigEndian(bytes) >> 2) | (1UL << 62)));
        return bytes;
    }

    /// <summary>
    /// Encodes the SANs directly, because .NET's builder takes a <see cref="Uri"/>, whose normalization could change an identity.
    /// </summary>
    private static X509Extension AlternativeNames(SpiffeId id, IReadOnlyList<string> dnsNames, IReadOnlyList<IPAddress> addresses)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            foreach (string name in dnsNames)
            {
                writer.WriteCharacterString(UniversalTagNumber.IA5String, name, new Asn1Tag(TagClass.ContextSpecific, 2));
            }

            foreach (IPAddress address in addresses)
            {
                writer.WriteOctetString(address.GetAddressBytes(), new Asn1Tag(TagClass.ContextSpecific, 7));
            }

            writer.WriteCharacterString(UniversalTagNumber.IA5String, id.ToString(), CaCertificates.UriTag);
        }

        return new X509Extension("2.5.29.17", writer.Encode(), critical: false);
    }
}
