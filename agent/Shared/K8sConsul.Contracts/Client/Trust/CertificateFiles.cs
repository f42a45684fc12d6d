using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Contracts.Client;

/// <summary>Certificates, keys and authorities in PEM files, refused with the texts of Go's <c>crypto/tls</c>.</summary>
/// <remarks>A reversed chain, an encrypted key and an unsupported algorithm have texts of their own, which name the file.</remarks>
public static class CertificateFiles
{
    /// <summary>Such files are a few kilobytes; one of all the world's authorities is a quarter of a megabyte.</summary>
    public const int BytesMax = 4 * 1024 * 1024;

    /// <summary>A certificate with its private key, and the certificates that follow it in its file.</summary>
    /// <param name="certificatePath">The first certificate in it is the owner's.</param>
    /// <param name="keyPath">PKCS #8, PKCS #1 or SEC 1; not encrypted.</param>
    /// <param name="intermediates">To be sent with the certificate.</param>
    /// <param name="error">Empty when read.</param>
    public static X509Certificate2? TryReadPair(
        string certificatePath, string keyPath, out X509Certificate2Collection intermediates, out string error)
    {
        intermediates = [];
        return PemText.TryRead(certificatePath, out error) is { } certificates && PemText.TryRead(keyPath, out error) is { } key
            ? TryJoin(certificates, key, out intermediates, out error)
            : null;
    }

    /// <summary>The same of texts that are read already.</summary>
    public static X509Certificate2? TryJoin(
        string certificates, string key, out X509Certificate2Collection intermediates, out string error) =>
        TryJoin(new PemText(certificates), new PemText(key), out intermediates, out error);

    /// <summary>The same of texts that know their files.</summary>
    public static X509Certificate2? TryJoin(
        PemText certificates, PemText key, out X509Certificate2Collection intermediates, out string error)
    {
        intermediates = [];
        error = FindCertificateError(certificates.Sections) ?? FindKeyError(key) ?? string.Empty;
        if (error.Length > 0)
        {
            return null;
        }

        if (!TryAddAuthorities(certificates, intermediates))
        {
            error = "tls: failed to parse certificate";
            return null;
        }

        using X509Certificate2 first = intermediates[0];
        intermediates.RemoveAt(0);
        X509Certificate2? own = TryAddKey(first, certificates, key, out error);
        if (own is null && IsReversed(intermediates, certificates, key))
        {
            error = certificates.Locate("tls: the chain is in the wrong order; the certificate of the private key must come first");
        }

        return own;
    }

    /// <summary>Adds every certificate of a PEM text.</summary>
    /// <returns>False when there was none, or one that cannot be read. Nothing is added then.</returns>
    public static bool TryAddAuthorities(string pem, X509Certificate2Collection target) => TryAddAuthorities(new PemText(pem), target);

    /// <inheritdoc cref="TryAddAuthorities(string, X509Certificate2Collection)"/>
    public static bool TryAddAuthorities(PemText pem, X509Certificate2Collection target)
    {
        try
        {
            X509Certificate2Collection found = pem.Certificates();
            target.AddRange(found);
            return found.Count > 0;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    /// <returns>Null unless the certificate is that of a CA.</returns>
    internal static X509BasicConstraintsExtension? CaConstraintsOf(X509Certificate2 certificate)
    {
        try
        {
            return certificate.Extensions.OfType<X509BasicConstraintsExtension>().FirstOrDefault(static one => one.CertificateAuthority);
        }
        catch (CryptographicException)
        {
            // Extensions are parsed at their first use. A malformed one grants nothing.
            return null;
        }
    }

    private static X509Certificate2? TryAddKey(X509Certificate2 certificate, PemText source, PemText key, out string error)
    {
        if (UnsupportedAlgorithm(certificate.PublicKey.Oid) is { } algorithm)
        {
            error = source.Locate($"tls: {algorithm} keys are not supported; use an ECDSA or RSA key");
            return null;
        }

        try
        {
            error = string.Empty;
            return X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), key.Text);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            // The platform tells only the first from the others.
            error = failure is ArgumentException || failure.InnerException is ArgumentException
                ? "tls: private key does not match public key"
                : "tls: failed to parse private key, or its type does not match public key type";
            return null;
        }
    }

    /// <summary>Tries only the likeliest certificate, because each attempt parses the key again, which is slow for RSA.</summary>
    private static bool IsReversed(X509Certificate2Collection others, PemText source, PemText key)
    {
        X509Certificate2? leaf = others.LastOrDefault(static other => CaConstraintsOf(other) is null) ?? others.LastOrDefault();
        using X509Certificate2? own = leaf is null ? null : TryAddKey(leaf, source, key, out _);
        return own is not null;
    }

    /// <returns>The name of a key algorithm that .NET cannot use for TLS, or null.</returns>
    private static string? UnsupportedAlgorithm(Oid algorithm) => algorithm.Value switch
    {
        // RSA and ECDSA.
        "1.2.840.113549.1.1.1" or "1.2.840.10045.2.1" => null,
        "1.2.840.113549.1.1.10" => "RSA-PSS",
        "1.3.101.112" => "Ed25519",
        "1.3.101.113" => "Ed448",
        _ => algorithm.FriendlyName ?? algorithm.Value,
    };

    private static string? FindCertificateError(IReadOnlyList<PemSection> sections)
    {
        if (sections.Any(static section => section.IsCertificate))
        {
            return null;
        }

        return sections switch
        {
            [] => "tls: failed to find any PEM data in certificate input",
            [{ IsPrivateKey: true }] =>
                "tls: failed to find certificate PEM data in certificate input, but did find a private key; "
                + "PEM inputs may have been switched",
            _ => $"tls: failed to find \"CERTIFICATE\" PEM block in certificate input {Skipped(sections)}",
        };
    }

    private static string? FindKeyError(PemText key)
    {
        if (key.Sections.Any(static section => section is { IsPrivateKey: true, Label: not "ENCRYPTED PRIVATE KEY" }))
        {
            return null;
        }

        // OpenSSL's older form of encryption has headers, so its block is not among the sections.
        if (key.Sections.Any(static section => section.IsPrivateKey)
            || key.Text.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal))
        {
            return key.Locate("tls: the private key is encrypted; store it without a passphrase");
        }

        return key.Sections switch
        {
            [] => "tls: failed to find any PEM data in key input",
            [{ IsCertificate: true }] => "tls: found a certificate rather than a key in the PEM for the private key",
            _ => $"tls: failed to find PEM block with type ending in \"PRIVATE KEY\" in key input {Skipped(key.Sections)}",
        };
    }

    private static string Skipped(IReadOnlyList<PemSection> sections) =>
        $"after skipping PEM blocks of the following types: [{string.Join(' ', sections.Select(static section => section.Label))}]";
}
