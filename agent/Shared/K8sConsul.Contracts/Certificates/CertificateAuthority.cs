using System.Globalization;
using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Contracts.Certificates;

/// <summary>Makes authorities and certificates with the fields that Consul gives them. All keys are of the curve P-256.</summary>
public sealed class CertificateAuthority : IDisposable
{
    private const int SerialBytes = 16;

    private readonly X509Certificate2 _certificate;
    private readonly X509SignatureGenerator _signer;
    private readonly IDisposable _key;

    private CertificateAuthority(X509Certificate2 certificate, X509SignatureGenerator signer, IDisposable key)
    {
        _certificate = certificate;
        _signer = signer;
        _key = key;
    }

    /// <param name="permitted">Names that it may certify; none permits all.</param>
    public static IssuedCertificate Create(int days, IReadOnlyList<string> permitted, DateTimeOffset now) =>
        Create(days, permitted, now, commonName: string.Empty, trustDomain: null);

    /// <param name="permitted">Names that it may certify; none permits all.</param>
    /// <param name="commonName">Empty for the usual one.</param>
    /// <param name="trustDomain">A SPIFFE ID to add as an alternative name, or null.</param>
    public static IssuedCertificate Create(int days, IReadOnlyList<string> permitted, DateTimeOffset now, string commonName, Uri? trustDomain)
    {
        byte[] serial = RandomNumberGenerator.GetBytes(SerialBytes);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(NameOf(serial, commonName), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(
            X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        AddKeyIds(request, KeyId(request.PublicKey));
        if (trustDomain is not null)
        {
            request.CertificateExtensions.Add(GeneralNames.AlternativeNames([], [], trustDomain));
        }

        if (permitted.Count > 0)
        {
            request.CertificateExtensions.Add(GeneralNames.Permitted(permitted));
        }

        using X509Certificate2 certificate = request.Create(request.SubjectName, X509SignatureGenerator.CreateForECDsa(key), now, now.AddDays(days), serial);
        return ToPem(certificate, key);
    }

    /// <param name="certificate">PEM; its key's algorithm may be another than ours.</param>
    /// <param name="key">PEM.</param>
    /// <param name="error">Empty when they fit.</param>
    public static CertificateAuthority? TryOpen(string certificate, string key, out string error) =>
        TryOpen(new PemText(certificate), new PemText(key), out error);

    /// <summary>The same of texts that know their files.</summary>
    public static CertificateAuthority? TryOpen(PemText certificate, PemText key, out string error)
    {
        X509Certificate2? own = CertificateFiles.TryJoin(certificate, key, out _, out error);
        if (own?.GetECDsaPrivateKey() is { } curve)
        {
            return new CertificateAuthority(own, X509SignatureGenerator.CreateForECDsa(curve), curve);
        }

        if (own?.GetRSAPrivateKey() is { } rsa)
        {
            return new CertificateAuthority(own, X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1), rsa);
        }

        error = own is null ? error : "the key of the CA is neither ECDSA nor RSA";
        own?.Dispose();
        return null;
    }

    /// <param name="error">Why nobody would accept it, in Go's words; empty when issued.</param>
    public IssuedCertificate? TryIssue(CertificateWish wish, DateTimeOffset now, out string error)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2? issued = TryCertify(new PublicKey(key), wish, now, out error);
        return issued is null ? null : ToPem(issued, key);
    }

    /// <summary>The same for a key that stays with its owner.</summary>
    public X509Certificate2? TryCertify(PublicKey key, CertificateWish wish, DateTimeOffset now, out string error)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(wish.CommonName);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyEncipherment, critical: true));
        if (wish.Usages.Count > 0)
        {
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(wish.Usages, critical: false));
        }

        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        AddKeyIds(request, IdOfIssuer());
        request.CertificateExtensions.Add(GeneralNames.AlternativeNames(wish.Names, wish.Addresses, wish.Identity));

        // Not the overload that takes the issuer's certificate: it refuses what outlives the authority, which Consul allows.
        X509Certificate2 issued = request.Create(
            _certificate.SubjectName, _signer, now, now.AddDays(wish.Days), RandomNumberGenerator.GetBytes(SerialBytes));
        error = new TrustedAuthorities([_certificate]).FindError(issued, [], now) ?? string.Empty;
        if (error.Length == 0)
        {
            return issued;
        }

        issued.Dispose();
        return null;
    }

    /// <summary>
    /// Certifies the name and the key of another CA. A peer that trusts only this CA then accepts what the other one has issued, if it
    /// is sent the result as an intermediate certificate.
    /// </summary>
    /// <param name="other">A self-signed CA. The result has its validity period and its restrictions.</param>
    public X509Certificate2 CrossSign(X509Certificate2 other)
    {
        var request = new CertificateRequest(other.SubjectName, other.PublicKey, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in other.Extensions.Where(static one => one is not X509AuthorityKeyIdentifierExtension))
        {
            request.CertificateExtensions.Add(extension);
        }

        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(IdOfIssuer().Span));
        return request.Create(
            _certificate.SubjectName,
            _signer,
            new DateTimeOffset(other.NotBefore),
            new DateTimeOffset(other.NotAfter),
            RandomNumberGenerator.GetBytes(SerialBytes));
    }

    public void Dispose()
    {
        _key.Dispose();
        _certificate.Dispose();
    }

    private static X500DistinguishedName NameOf(byte[] serial, string commonName)
    {
        var number = new BigInteger(serial, isUnsigned: true, isBigEndian: true);
        var name = new X500DistinguishedNameBuilder();

        // The builder writes what is added last first.
        name.Add(
            "2.5.4.3",
            commonName.Length > 0 ? commonName : string.Create(CultureInfo.InvariantCulture, $"Consul Agent CA {number}"),
            commonName.Length > 0 ? UniversalTagNumber.UTF8String : UniversalTagNumber.PrintableString);
        foreach ((string oid, string value) in new[]
        {
            ("2.5.4.10", "HashiCorp Inc."),
            ("2.5.4.17", "94105"), ("2.5.4.9", "101 Second Street"), ("2.5.4.7", "San Francisco"), ("2.5.4.8", "CA"), ("2.5.4.6", "US"),
        })
        {
            name.Add(oid, value, UniversalTagNumber.PrintableString);
        }

        return name.Build();
    }

    private ReadOnlyMemory<byte> IdOfIssuer()
    {
        return _certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault()?.SubjectKeyIdentifierBytes ?? KeyId(_certificate.PublicKey);
    }

    private static byte[] KeyId(PublicKey key)
    {
        return SHA256.HashData(key.ExportSubjectPublicKeyInfo());
    }

    private static void AddKeyIds(CertificateRequest request, ReadOnlyMemory<byte> issuer)
    {
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(KeyId(request.PublicKey), critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(issuer.Span));
    }

    private static IssuedCertificate ToPem(X509Certificate2 certificate, ECDsa key)
    {
        return new IssuedCertificate(certificate.ExportCertificatePem() + "\n", key.ExportECPrivateKeyPem() + "\n");
    }
}
