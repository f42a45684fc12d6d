using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>The certificate of servers or agents, as it is in their Secret.</summary>
/// <param name="Id">By which the pods that use it are known.</param>
/// <param name="TrustedCas">Whom they trust, in PEM.</param>
internal sealed record CertificateInUse(string Id, string TrustedCas, Certificate Certificate, IssuedCertificate Pair)
{
    /// <returns>Null where the Secret is missing or holds something else: it is made again.</returns>
    /// <param name="wish">Null: its names do not matter.</param>
    public static CertificateInUse? Of(V1Secret? secret, CertificateWish? wish)
    {
        if (secret?.Data is not { } data || !data.TryGetValue(ClusterCertificates.CertificateEntry, out byte[]? own)
            || !data.TryGetValue(ClusterCertificates.CaBundleEntry, out byte[]? authorities) || !data.ContainsKey(ClusterCertificates.KeyEntry))
        {
            return null;
        }

        string trustedPem = Encoding.ASCII.GetString(authorities);
        var trusted = new X509Certificate2Collection();
        try
        {
            using X509Certificate2 certificate = PemText.Decode(own, ClusterCertificates.CertificateEntry).FirstCertificate();
            trusted = new PemText(trustedPem).Certificates();

            // Every authority has a name of its own.
            X509Certificate2? issuer = trusted.FirstOrDefault(authority => authority.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData));
            return new CertificateInUse(
                IdOf(certificate),
                trustedPem,
                new Certificate(
                    issuer is null ? "" : IdOf(issuer),
                    [.. trusted.Select(IdOf)],
                    ValidityOf(certificate),
                    wish is null || Names(certificate).SetEquals(Names(wish))),
                new IssuedCertificate(Encoding.UTF8.GetString(own), secret.RequiredEntry(ClusterCertificates.KeyEntry)));
        }
        catch (CryptographicException)
        {
            return null;
        }
        finally
        {
            foreach (X509Certificate2 authority in trusted)
            {
                authority.Dispose();
            }
        }
    }

    public static string IdOf(X509Certificate certificate) => certificate.GetCertHashString(HashAlgorithmName.SHA256);

    public static Validity ValidityOf(X509Certificate2 certificate) => new(new DateTimeOffset(certificate.NotBefore), new DateTimeOffset(certificate.NotAfter));

    private static HashSet<string> Names(CertificateWish wish) =>
        new(wish.Names.Concat(wish.Addresses.Select(address => address.ToString())), StringComparer.OrdinalIgnoreCase);

    private static HashSet<string> Names(X509Certificate2 certificate)
    {
        X509SubjectAlternativeNameExtension? names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        return new HashSet<string>(
            names is null ? [] : names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select((IPAddress address) => address.ToString())), StringComparer.OrdinalIgnoreCase);
    }
}
