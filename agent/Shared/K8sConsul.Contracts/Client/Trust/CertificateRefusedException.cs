using System.Net;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Contracts.Client;

/// <summary>The server's certificate is not acceptable; the message is Go's.</summary>
internal sealed class CertificateRefusedException(string name, X509Certificate2? certificate, X509Chain? chain)
    : AuthenticationException(Reason(name, certificate, chain))
{
    private static string Reason(string name, X509Certificate2? certificate, X509Chain? chain)
    {
        if (certificate is null)
        {
            return "tls: server sent no certificate";
        }

        if (chain is not null && TrustedAuthorities.Explain(chain) is { } untrusted)
        {
            return untrusted;
        }

        bool isIp = IPAddress.TryParse(name, out _);
        List<string> valid = [];
        foreach (X509Extension extension in certificate.Extensions)
        {
            if (extension is X509SubjectAlternativeNameExtension names)
            {
                valid.AddRange(isIp ? names.EnumerateIPAddresses().Select(address => address.ToString()) : names.EnumerateDnsNames());
            }
        }

        return valid.Count == 0
            ? isIp
                ? $"x509: cannot validate certificate for {name} because it doesn't contain any IP SANs"
                : $"x509: certificate is not valid for any names, but wanted to match {name}"
            : $"x509: certificate is valid for {string.Join(", ", valid)}, not {name}";
    }
}
