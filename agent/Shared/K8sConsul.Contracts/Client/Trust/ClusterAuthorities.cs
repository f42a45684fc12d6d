using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Contracts.Client;

/// <summary>The CAs of a Kubernetes cluster. Their file is read at each TLS handshake, because a rotation replaces it.</summary>
/// <param name="initial">What the file had at the start.</param>
public sealed class ClusterAuthorities(string path, X509Certificate2Collection initial)
{
    /// <summary>The last content that could be read. A file that is missing or incomplete for a moment changes nothing.</summary>
    private volatile TrustedAuthorities _trusted = new(initial);

    /// <summary>Options of a client that verifies servers against the CAs that the file has at each handshake.</summary>
    public SslClientAuthenticationOptions ClientOptions() => new()
    {
        CertificateChainPolicy = TrustedAuthorities.None.Policy(),
        RemoteCertificateValidationCallback = Verify,
    };

    /// <summary>It throws instead of returning false, so that the error of the request says why.</summary>
    private bool Verify(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is not X509Certificate2 leaf || chain is null)
        {
            throw new AuthenticationException("tls: server sent no certificate");
        }

        string? unreadable = Reload();
        if (_trusted.FindError(leaf, chain) is { } error)
        {
            throw new AuthenticationException($"{error} ({unreadable ?? "the trusted CAs are in " + path})");
        }

        if ((errors & ~SslPolicyErrors.RemoteCertificateChainErrors) != SslPolicyErrors.None)
        {
            throw new AuthenticationException(TrustedAuthorities.ExplainWrongName(leaf, ((SslStream)sender).TargetHostName));
        }

        return true;
    }

    /// <returns>Why the file cannot be used; null if it was read.</returns>
    private string? Reload()
    {
        if (PemText.TryRead(path, out string error) is not { } pem)
        {
            return error;
        }

        X509Certificate2Collection found = [];
        if (pem.HasUnreadableCertificate || !CertificateFiles.TryAddAuthorities(pem, found))
        {
            return $"{path} is not a valid bundle of certificates";
        }

        _trusted = new TrustedAuthorities(found);
        return null;
    }
}
