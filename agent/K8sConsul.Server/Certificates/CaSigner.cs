using System.Buffers.Binary;
using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>The contents of a leaf certificate.</summary>
internal sealed record LeafProfile(SpiffeId Identity, PublicKey Key, TimeSpan Ttl)
{
    public IReadOnlyList<string> DnsNames { get; init; } = [];

    public IReadOnlyList<IPAddress> Addresses { get; init; } = [];

    /// <summary>Null means a random serial number.</summary>
    public ulong? Serial { get; init; }
}

/// <summary>A CA certificate with its key. No certificate that it signs expires later than its own. All results are PEM.</summary>
internal sealed class CaSigner(X509Certificate2 certificate, CaKey key, string clusterId)
{
    /// <summary>The limit from RFC 5280.</summary>
    private const int CommonNameLengthMax = 64;

    /// <summary>Certificates are backdated, so that machines with a slow clock accept them.</summary>
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan CrossSignedTtl = TimeSpan.FromDays(7);

    public X509Certificate2 Certificate => certificate;

    public DateTimeOffset NotBefore { get; } = new DateTimeOffset(certificate.NotBefore.ToUniversalTime());

    public DateTimeOffset NotAfter { get; } = new DateTimeOffset(certificate.NotAfter.ToUniversalTime());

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

    public bool IsPastHalfLife(DateTimeOffset now) => now - NotBefore >= NotAfter - now;

    /// <exception cref="ApiRefusedException">The identity has no URI that verifiers would read back unchanged.</exception>
    public string SignLeaf(LeafProfile leaf, DateTimeOffset now)
    {
        SpiffeId id = leaf.Identity;
        if (!SpiffeId.TryParse(id.ToString(), out SpiffeId? parsed) || parsed != id)
        {
            throw ApiRefusedException.Failed($"SPIFFE ID is not in the expected format: {GoText.Quote(id.ToString())}");
        }

        string label = string.Concat(id.Name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();
        X500DistinguishedName subject = Name(label, id.Kind == SpiffeKind.Agent ? "agnt" : "svc.default", clusterId);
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
    public string CrossSign(X509Certificate2 next, DateTimeOffset now)
    {
        var request = new CertificateRequest(next.SubjectName, next.PublicKey, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in next.Extensions.Where(static one => one is not X509AuthorityKeyIdentifierExtension))
        {
            request.CertificateExtensions.Add(extension);
        }

        return Sign(request, CrossSignedTtl, serial: null, now);
    }

    /// <summary>Whether a leaf of this signer is valid now for a peer that trusts only <paramref name="root"/>.</summary>
    public bool ChainsTo(string root, IEnumerable<string> intermediates, DateTimeOffset now)
    {
        if (now >= NotAfter)
        {
            return false;
        }

        using var probeKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var profile = new LeafProfile(SpiffeId.ForService(TrustDomain, "probe", "probe"), new PublicKey(probeKey), 2 * ClockSkew);
        using var probe = X509Certificate2.CreateFromPem(SignLeaf(profile, now));
        return CaCertificates.Verify(probe, CaCertificates.Parse(intermediates), CaCertificates.Parse(root), now);
    }

    private string Sign(CertificateRequest request, TimeSpan ttl, ulong? serial, DateTimeOffset now)
    {
        if (now >= NotAfter)
        {
            throw ApiRefusedException.Failed("the CA's signing certificate has expired");
        }

        byte[] issuerKeyId = CaCertificates.KeyId(certificate);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(issuerKeyId));
        DateTimeOffset start = now - ClockSkew;
        DateTimeOffset end = start + ttl < NotAfter ? start + ttl : NotAfter;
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

    private static X500DistinguishedName CaName(string role, string clusterId) =>
        Name($"{role}-{RandomNumberGenerator.GetHexString(8, lowercase: true)}", "consul.ca", clusterId);

    private static X500DistinguishedName Name(string label, string kind, string clusterId)
    {
        string suffix = $".{kind}.{string.Concat(clusterId.Take(8))}.consul";
        var name = new X500DistinguishedNameBuilder();
        name.AddCommonName(string.Concat(label.Take(CommonNameLengthMax - suffix.Length)) + suffix);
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
