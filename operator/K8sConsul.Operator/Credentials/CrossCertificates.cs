using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Credentials;

/// <summary>
/// Links each generated CA to the one before it. The operator cannot give machines a new CA, so the servers send these links with their
/// certificate, and a machine that knows only a former CA still verifies them. The pods do not trust a former CA. All texts are PEM.
/// </summary>
internal static class CrossCertificates
{
    /// <summary>How many changes of the CA a machine can miss. Each link adds about 800 bytes to every handshake.</summary>
    public const int LinksMax = 5;

    public static string Create(IssuedCertificate former, string next)
    {
        using CertificateAuthority signer = CertificateAuthority.TryOpen(former.Certificate, former.Key, out string error)
            ?? throw new ReconcileException("InvalidCertificate", "the CA cannot sign its successor: " + error);
        using X509Certificate2 successor = new PemText(next).FirstCertificate();
        using X509Certificate2 link = signer.CrossSign(successor);
        return link.ExportCertificatePem() + "\n";
    }

    /// <summary>The links that lead back from a CA, in the order of a certificate chain; null if there are none.</summary>
    /// <param name="validUntil">The chain ends before a link that expires earlier, which servers would report as their own expiry.</param>
    public static string? ChainOf(string ca, string? links, DateTime validUntil)
    {
        if (links is null)
        {
            return null;
        }

        using X509Certificate2 start = new PemText(ca).FirstCertificate();
        X509Certificate2Collection known = new PemText(links).Certificates();
        var chain = new StringBuilder();

        // Every generated CA has a name of its own.
        string name = start.Subject;
        for (int count = 0; count < LinksMax; count++)
        {
            if (known.FirstOrDefault(one => one.Subject == name && one.NotAfter.ToUniversalTime() >= validUntil) is not { } link)
            {
                break;
            }

            chain.Append(link.ExportCertificatePem()).Append('\n');
            name = link.Issuer;
        }

        foreach (X509Certificate2 link in known)
        {
            link.Dispose();
        }

        return chain.Length > 0 ? chain.ToString() : null;
    }
}
