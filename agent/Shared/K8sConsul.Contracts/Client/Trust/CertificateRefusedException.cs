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

        return (chain is null ? null : TrustedAuthorities.Explain(chain)) ?? TrustedAuthorities.ExplainWrongName(certificate, name);
    }
}
