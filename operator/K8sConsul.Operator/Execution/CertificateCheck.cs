using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Operator.Execution;

/// <summary>Checks a certificate as the other members will, before any pod gets it.</summary>
internal static class CertificateCheck
{
    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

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

        using var chain = new X509Chain();
        chain.ChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            VerificationTime = now,
            ApplicationPolicy = { ServerAuthentication, ClientAuthentication },
        };
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        try
        {
            chain.ChainPolicy.CustomTrustStore.ImportFromPem(bundle);
            return chain.Build(certificate)
                ? null
                : "it must be valid now for server and client authentication, and lead to a root in the CA bundle "
                    + $"({string.Join(", ", chain.ChainStatus.Select(status => status.Status))})";
        }
        catch (CryptographicException invalid)
        {
            return "the CA bundle is invalid: " + invalid.Message;
        }
        finally
        {
            foreach (X509Certificate2 loaded in intermediates.Concat(chain.ChainPolicy.CustomTrustStore))
            {
                loaded.Dispose();
            }
        }
    }

    public static bool HasName(IssuedCertificate pair, string name)
    {
        using var certificate = X509Certificate2.CreateFromPem(pair.Certificate);
        return certificate.MatchesHostname(name, allowWildcards: true, allowCommonName: false);
    }

    /// <summary>The distinct certificates of PEM texts. Anything else in them, such as a private key, is dropped.</summary>
    public static string Bundle(params string?[] texts)
    {
        List<string> blocks = [];
        ReadOnlySpan<char> rest = string.Join('\n', texts);
        while (PemEncoding.TryFind(rest, out PemFields block))
        {
            if (rest[block.Label] is "CERTIFICATE")
            {
                blocks.Add($"{rest[block.Location]}\n");
            }

            rest = rest[block.Location.End..];
        }

        return string.Concat(blocks.Distinct(StringComparer.Ordinal));
    }

    /// <summary>When the first certificate of a PEM text expires.</summary>
    public static DateTime ExpiryOf(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return certificate.NotAfter.ToUniversalTime();
    }
}
