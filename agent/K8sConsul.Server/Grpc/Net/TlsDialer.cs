using System.ComponentModel;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;

namespace K8sConsul.Grpc.Net;

/// <summary>Client handshakes that fail with the texts of Go's <c>crypto/tls</c> and <c>crypto/x509</c>.</summary>
public static class TlsDialer
{
    /// <summary>Takes ownership of <paramref name="transport"/>; it is closed when the handshake fails.</summary>
    /// <param name="options">
    /// Its target host is the name to verify. A validation callback of its own decides alone; without one the platform's
    /// verdict decides.
    /// </param>
    /// <exception cref="TlsHandshakeException">The peer is refused, or is no TLS server.</exception>
    public static async ValueTask<SslStream> AuthenticateAsync(Stream transport, SslClientAuthenticationOptions options, CancellationToken stop)
    {
        SslStream stream = new(transport, leaveInnerStreamOpen: false);
        string? refusal = null;
        SslClientAuthenticationOptions watched = Copy(options);
        watched.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            bool accepted = false;
            try
            {
                accepted = options.RemoteCertificateValidationCallback?.Invoke(sender, certificate, chain, errors)
                    ?? errors == SslPolicyErrors.None;
                return accepted;
            }
            finally
            {
                // A callback can also refuse by throwing.
                if (!accepted)
                {
                    refusal = Describe(options.TargetHost ?? "", certificate as X509Certificate2, chain, errors);
                }
            }
        };
        try
        {
            await stream.AuthenticateAsClientAsync(watched, stop).ConfigureAwait(false);
            return stream;
        }
        catch (Exception e) when (e is AuthenticationException or IOException or Win32Exception or InvalidOperationException)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw new TlsHandshakeException(refusal ?? TransportText(e), e);
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Go's reason for not trusting a certificate.</summary>
    internal static string Describe(string host, X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is null || errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable))
        {
            return "tls: received empty certificates message";
        }

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
        {
            return TrustedAuthorities.ExplainWrongName(certificate, host);
        }

        // The caller may also refuse a trusted chain, such as a service's where it expects an agent's.
        return (chain is null ? null : TrustedAuthorities.Explain(chain)) ?? "x509: certificate signed by unknown authority";
    }

    private static string TransportText(Exception error)
    {
        if (GoNetError.Find(error) is { } socket)
        {
            return $"read: {GoNetError.Text(socket)}";
        }

        // SslStream has no error code for either case, so its own words are the only mark.
        string message = error.Message;
        return message.Contains("frame", StringComparison.OrdinalIgnoreCase)
            ? "tls: first record does not look like a TLS handshake"
            : message.Contains("EOF", StringComparison.Ordinal) ? "EOF" : error.GetBaseException().Message;
    }

    internal static SslClientAuthenticationOptions Copy(SslClientAuthenticationOptions options) => new()
    {
        RemoteCertificateValidationCallback = options.RemoteCertificateValidationCallback,
        AllowRenegotiation = options.AllowRenegotiation,
        AllowTlsResume = options.AllowTlsResume,
        ApplicationProtocols = options.ApplicationProtocols,
        CertificateChainPolicy = options.CertificateChainPolicy,
        CertificateRevocationCheckMode = options.CertificateRevocationCheckMode,
        CipherSuitesPolicy = options.CipherSuitesPolicy,
        ClientCertificateContext = options.ClientCertificateContext,
        ClientCertificates = options.ClientCertificates,
        EnabledSslProtocols = options.EnabledSslProtocols,
        EncryptionPolicy = options.EncryptionPolicy,
        LocalCertificateSelectionCallback = options.LocalCertificateSelectionCallback,
        TargetHost = options.TargetHost,
    };
}
