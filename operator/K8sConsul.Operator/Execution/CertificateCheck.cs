using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Operator.Execution;

/// <summary>Checks a certificate as the other members will, before any pod gets it.</summary>
internal static class CertificateCheck
{
    /// <param name="bundle">The trusted CAs, in PEM.</param>
    /// <returns>Why members with this bundle would reject it, or null.</returns>
    public static string? ErrorOf(IssuedCertificate pair, string bundle, DateTime now)
    {
        using X509Certificate2? certificate =
            CertificateFiles.TryJoin(pair.Certificate, pair.Key, out X509Certificate2Collection intermediates, out string error);
        if (certificate is null)
        {
            return error;
        }

        X509Certificate2Collection anchors = [];
        try
        {
            anchors = new PemText(bundle).Certificates();
            return new TrustedAuthorities(anchors).FindMutualTlsError(certificate, intermediates, new DateTimeOffset(now)) is { } reason
                ? $"it must be valid now for server and client authentication, and lead to a CA in the bundle ({reason})"
                : null;
        }
        catch (CryptographicException invalid)
        {
            return "the CA bundle is invalid: " + invalid.Message;
        }
        finally
        {
            foreach (X509Certificate2 loaded in intermediates.Concat(anchors))
            {
                loaded.Dispose();
            }
        }
    }

    public static bool HasName(IssuedCertificate pair, string name)
    {
        using X509Certificate2 certificate = new PemText(pair.Certificate).FirstCertificate();
        return certificate.MatchesHostname(name, allowWildcards: true, allowCommonName: false);
    }

    /// <summary>The distinct certificates of PEM texts. Anything else in them, such as a private key, is dropped.</summary>
    public static string Bundle(params string?[] texts)
    {
        IEnumerable<string> blocks = new PemText(string.Join('\n', texts)).Sections
            .Where(static section => section.IsCertificate)
            .Select(static section => section.Text + "\n");
        return string.Concat(blocks.Distinct(StringComparer.Ordinal));
    }

    /// <summary>Whether a bundle has every certificate of another one.</summary>
    public static bool Includes(string bundle, string other) => Bundle(bundle, other) == Bundle(bundle);

    /// <summary>When the first certificate of a PEM text expires.</summary>
    public static DateTime ExpiryOf(string pem)
    {
        using X509Certificate2 certificate = new PemText(pem).FirstCertificate();
        return certificate.NotAfter.ToUniversalTime();
    }
}
