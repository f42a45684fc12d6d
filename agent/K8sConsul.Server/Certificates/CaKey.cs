using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Server.Certificates;

/// <summary>An ECDSA or RSA private key. Running requests share it, so it is never disposed; finalization frees it.</summary>
internal sealed class CaKey
{
    // RFC 5480 §2.1.1: the algorithm of a key on an elliptic curve, and the encoded OIDs of the curves, which are its parameters.
    private const string EcPublicKeyOid = "1.2.840.10045.2.1";
    private const string P256Der = "06082A8648CE3D030107";
    private const string P384Der = "06052B81040022";
    private const string P521Der = "06052B81040023";

    private CaKey(string pem, X509SignatureGenerator generator) => (Pem, Generator) = (pem, generator);

    public string Pem { get; }

    public X509SignatureGenerator Generator { get; }

    public PublicKey PublicKey => Generator.PublicKey;

    public static CaKey Generate(CaSettings settings)
    {
        if (settings.KeyType == "rsa")
        {
            var rsa = RSA.Create(settings.KeyBits);
            return new CaKey(rsa.ExportRSAPrivateKeyPem() + "\n", X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1));
        }

        var ecdsa = ECDsa.Create(settings.KeyBits switch
        {
            384 => ECCurve.NamedCurves.nistP384,
            521 => ECCurve.NamedCurves.nistP521,
            _ => ECCurve.NamedCurves.nistP256,
        });
        return new CaKey(ecdsa.ExportECPrivateKeyPem() + "\n", X509SignatureGenerator.CreateForECDsa(ecdsa));
    }

    /// <returns>Null if the text is not an unencrypted ECDSA or RSA private key.</returns>
    public static CaKey? TryImport(string pem) =>
        TryImport(pem, ECDsa.Create(), X509SignatureGenerator.CreateForECDsa)
        ?? TryImport(pem, RSA.Create(), static rsa => X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1));

    /// <summary>
    /// The key's type and size as the API names them. The type is empty unless the key is RSA, or ECDSA on P-256, P-384 or P-521.
    /// </summary>
    public static (string Type, int Bits) Describe(PublicKey key)
    {
        // Importing an ECDSA key to ask for its curve would cost more than verifying a signature with it.
        using RSA? rsa = key.GetRSAPublicKey();
        return (key.Oid.Value, Convert.ToHexString(key.EncodedParameters?.RawData ?? [])) switch
        {
            (EcPublicKeyOid, P256Der) => ("ec", 256),
            (EcPublicKeyOid, P384Der) => ("ec", 384),
            (EcPublicKeyOid, P521Der) => ("ec", 521),
            _ => rsa is null ? (string.Empty, 0) : ("rsa", rsa.KeySize),
        };
    }

    /// <summary>Whether all TLS libraries accept the key.</summary>
    public static bool IsSupported(PublicKey key) => Describe(key) is ("ec", _) or ("rsa", >= 2048 and <= 8192);

    public bool Matches(X509Certificate2 certificate) =>
        certificate.PublicKey.EncodedKeyValue.RawData.AsSpan().SequenceEqual(PublicKey.EncodedKeyValue.RawData);

    /// <summary>Creates a PKCS #10 request without alternative names, because the CA takes only the key from it.</summary>
    public byte[] CreateSigningRequest() =>
        new CertificateRequest(new X500DistinguishedName("CN=Consul CA"), PublicKey, HashAlgorithmName.SHA256)
            .CreateSigningRequest(Generator);

    private static CaKey? TryImport<T>(string pem, T key, Func<T, X509SignatureGenerator> createGenerator)
        where T : AsymmetricAlgorithm
    {
        try
        {
            new PemText(pem).ImportInto(key);
            X509SignatureGenerator generator = createGenerator(key);

            // These fail for a public key, and for a curve without a name.
            _ = generator.SignData([0], HashAlgorithmName.SHA256);
            _ = generator.PublicKey;
            return new CaKey(pem, generator);
        }
        catch (Exception failure) when (failure is ArgumentException or CryptographicException or InvalidOperationException)
        {
            key.Dispose();
            return null;
        }
    }
}
