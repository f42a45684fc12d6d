using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace K8sConsul.Contracts.Client;

/// <summary>Certificates, keys and authorities in PEM files, refused with the texts of Go's <c>crypto/tls</c>.</summary>
public static class CertificateFiles
{
    /// <summary>Such files are a few kilobytes; one of all the world's authorities is a quarter of a megabyte.</summary>
    public const int BytesMax = 4 * 1024 * 1024;

    private const string CertificateLabel = "CERTIFICATE";

    /// <summary>A certificate with its private key, and the certificates that follow it in its file.</summary>
    /// <param name="certificatePath">The first certificate in it is the owner's.</param>
    /// <param name="keyPath">PKCS #8, PKCS #1 or SEC 1; not encrypted.</param>
    /// <param name="intermediates">To be sent with the certificate.</param>
    /// <param name="error">Empty when read.</param>
    public static X509Certificate2? TryReadPair(
        string certificatePath, string keyPath, out X509Certificate2Collection intermediates, out string error)
    {
        intermediates = [];
        byte[]? certificateBytes = GoFile.TryReadAll(certificatePath, BytesMax, out error);
        byte[]? keyBytes = certificateBytes is null ? null : GoFile.TryReadAll(keyPath, BytesMax, out error);
        if (certificateBytes is null || keyBytes is null)
        {
            return null;
        }

        return TryJoin(Encoding.UTF8.GetString(certificateBytes), Encoding.UTF8.GetString(keyBytes), out intermediates, out error);
    }

    /// <summary>The same of texts that are read already.</summary>
    public static X509Certificate2? TryJoin(string certificates, string key, out X509Certificate2Collection intermediates, out string error)
    {
        intermediates = [];
        error = IsEncrypted(key)
            ? "tls: the private key is encrypted; store it without a passphrase"
            : FindError(Labels(certificates), Labels(key)) ?? string.Empty;
        return error.Length > 0 ? null : Join(certificates, key, intermediates, out error);
    }

    /// <summary>Adds every certificate of a PEM text.</summary>
    /// <returns>False when there was none, or one that cannot be read.</returns>
    public static bool TryAddAuthorities(string pem, X509Certificate2Collection target)
    {
        int before = target.Count;
        try
        {
            target.ImportFromPem(pem);
        }
        catch (CryptographicException)
        {
            return false;
        }

        return target.Count > before;
    }

    private static X509Certificate2? Join(string certificates, string key, X509Certificate2Collection intermediates, out string error)
    {
        error = string.Empty;
        try
        {
            intermediates.ImportFromPem(certificates);
        }
        catch (CryptographicException)
        {
            error = "tls: failed to parse certificate";
            return null;
        }

        using X509Certificate2 own = intermediates[0];
        intermediates.RemoveAt(0);
        if (UnsupportedAlgorithm(own.PublicKey.Oid) is { } algorithm)
        {
            error = $"tls: {algorithm} keys are not supported; use an ECDSA or RSA key";
            return null;
        }

        try
        {
            return X509Certificate2.CreateFromPem(own.ExportCertificatePem(), key);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            // The platform tells only the first from the others.
            error = failure is ArgumentException || failure.InnerException is ArgumentException
                ? "tls: private key does not match public key"
                : "tls: failed to parse private key, or its type does not match public key type";
        }

        return null;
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

    private static string? FindError(List<string> certificate, List<string> key)
    {
        if (certificate.Count == 0)
        {
            return "tls: failed to find any PEM data in certificate input";
        }

        if (!certificate.Contains(CertificateLabel, StringComparer.Ordinal))
        {
            return certificate is [var only] && IsKey(only)
                ? "tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched"
                : $"tls: failed to find \"CERTIFICATE\" PEM block in certificate input after skipping PEM blocks of the following types: [{string.Join(' ', certificate)}]";
        }

        if (key.Exists(IsKey))
        {
            return null;
        }

        return key switch
        {
            [] => "tls: failed to find any PEM data in key input",
            [CertificateLabel] => "tls: found a certificate rather than a key in the PEM for the private key",
            _ => $"tls: failed to find PEM block with type ending in \"PRIVATE KEY\" in key input after skipping PEM blocks of the following types: [{string.Join(' ', key)}]",
        };
    }

    private static bool IsEncrypted(string key) =>
        Labels(key).FindAll(IsKey) is ["ENCRYPTED PRIVATE KEY"] || key.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal);

    private static bool IsKey(string label) => label == "PRIVATE KEY" || label.EndsWith(" PRIVATE KEY", StringComparison.Ordinal);

    private static List<string> Labels(string pem)
    {
        var labels = new List<string>();
        ReadOnlySpan<char> rest = pem;
        while (PemEncoding.TryFind(rest, out PemFields fields))
        {
            labels.Add(rest[fields.Label].ToString());
            rest = rest[fields.Location.End..];
        }

        return labels;
    }
}
