using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Contracts.Client;

/// <summary>
/// Certificates at which a chain may end. As in Go, each is a trust anchor, self-signed or not, and vouches only for what is below it.
/// .NET alone would also want the root above an intermediate CA, and would then trust all CAs under that root.
/// </summary>
/// <remarks>
/// Revocation lists are never downloaded, and certificates only by <see cref="SystemRoots"/>: the peer's certificate chooses the address.
/// </remarks>
public sealed class TrustedAuthorities(X509Certificate2Collection certificates)
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    /// <summary>Has no CA. It can judge a chain that was built with another policy, and adds no trust to it.</summary>
    public static TrustedAuthorities None { get; } = new([]);

    /// <summary>The roots of the operating system. As browsers do, it downloads an intermediate that a server does not send.</summary>
    public static TrustedAuthorities SystemRoots { get; } = new([]) { TrustMode = X509ChainTrustMode.System, DownloadsIssuers = true };

    /// <summary>The same without downloads, for peers that must not cause a request to an address of their choice.</summary>
    public static TrustedAuthorities OfflineSystemRoots { get; } = new([]) { TrustMode = X509ChainTrustMode.System };

    private X509ChainTrustMode TrustMode { get; init; } = X509ChainTrustMode.CustomRootTrust;

    private bool DownloadsIssuers { get; init; }

    /// <summary>Options of a client that accepts any certificate.</summary>
    public static SslClientAuthenticationOptions UnverifiedClientOptions() => new()
    {
        // .NET builds the chain whatever the callback does.
        CertificateChainPolicy = None.Policy(),
        RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
    };

    /// <summary>Why a handshake's chain is not trusted, in Go's words.</summary>
    /// <returns>Null if it is trusted.</returns>
    public static string? Explain(X509Chain chain) =>
        chain is { ChainStatus.Length: 0, ChainElements.Count: > 0 } ? null : ErrorOf(chain, chain.ChainPolicy.CustomTrustStore);

    /// <summary>Why a certificate is not valid for a host name or an IP address, in Go's words.</summary>
    public static string ExplainWrongName(X509Certificate2 certificate, string host)
    {
        IEnumerable<X509SubjectAlternativeNameExtension> extensions = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>();
        if (IPAddress.TryParse(host, out _))
        {
            string addresses = string.Join(", ", extensions.SelectMany(static extension => extension.EnumerateIPAddresses()));
            return addresses.Length > 0
                ? $"x509: certificate is valid for {addresses}, not {host}"
                : $"x509: cannot validate certificate for {host} because it doesn't contain any IP SANs";
        }

        string names = string.Join(", ", extensions.SelectMany(static extension => extension.EnumerateDnsNames()));
        if (names.Length == 0)
        {
            // .NET compares the common name of a certificate that has no others.
            names = certificate.GetNameInfo(X509NameType.DnsName, forIssuer: false);
        }

        return names.Length > 0
            ? $"x509: certificate is valid for {names}, not {host}"
            : $"x509: certificate is not valid for any names, but wanted to match {host}";
    }

    /// <summary>Options of a client that verifies servers against these CAs. The error of a failed handshake says why.</summary>
    public SslClientAuthenticationOptions ClientOptions() => new()
    {
        CertificateChainPolicy = Policy(),
        RemoteCertificateValidationCallback = VerifyServer,
    };

    /// <summary>For connections to one peer, whose validation callback must call <see cref="Judge"/>.</summary>
    public X509ChainPolicy Policy()
    {
        X509ChainPolicy policy = OfflinePolicy(TrustMode);
        policy.DisableCertificateDownloads = !DownloadsIssuers;
        policy.CustomTrustStore.AddRange(certificates);
        return policy;
    }

    /// <summary>The same for one handshake, with the caller's clock.</summary>
    public X509ChainPolicy Policy(DateTimeOffset now)
    {
        X509ChainPolicy policy = Policy();
        policy.VerificationTime = now.UtcDateTime;
        return policy;
    }

    /// <summary>What is left of a handshake's errors when a chain that ends here counts as whole.</summary>
    /// <param name="chain">Built with <see cref="Policy()"/>.</param>
    public SslPolicyErrors Judge(X509Chain? chain, SslPolicyErrors errors)
    {
        bool isValid = errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
            && chain is not null
            && ChainErrors.Of(chain, certificates) == X509ChainStatusFlags.NoError;
        return isValid ? errors & ~SslPolicyErrors.RemoteCertificateChainErrors : errors;
    }

    /// <summary>Verifies a certificate for any usage. Its names are not checked.</summary>
    /// <returns>Why it is not trusted, in Go's words; null if it is trusted.</returns>
    /// <exception cref="CryptographicException">The platform cannot process one of the certificates.</exception>
    public string? FindError(X509Certificate2 leaf, IEnumerable<X509Certificate2> intermediates, DateTimeOffset now) =>
        FindError(leaf, intermediates, Policy(now));

    /// <summary>The same for a certificate that must authenticate both a server and a client.</summary>
    public string? FindMutualTlsError(X509Certificate2 leaf, IEnumerable<X509Certificate2> intermediates, DateTimeOffset now)
    {
        X509ChainPolicy policy = Policy(now);
        policy.ApplicationPolicy.Add(new Oid(ServerAuthentication));
        policy.ApplicationPolicy.Add(new Oid(ClientAuthentication));
        return FindError(leaf, intermediates, policy);
    }

    /// <summary>The same for the peer of a handshake that was made with other CAs.</summary>
    /// <param name="handshake">Supplies the intermediates that the peer has sent, the usage and the time, but no trust.</param>
    public string? FindError(X509Certificate2 leaf, X509Chain handshake)
    {
        X509ChainPolicy policy = handshake.ChainPolicy.Clone();
        policy.TrustMode = TrustMode;
        policy.CustomTrustStore.Clear();
        policy.CustomTrustStore.AddRange(certificates);
        return FindError(leaf, [], policy);
    }

    internal static X509ChainPolicy OfflinePolicy(X509ChainTrustMode trustMode) => new()
    {
        TrustMode = trustMode,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };

    private static string? ErrorOf(X509Chain failed, X509Certificate2Collection anchors)
    {
        X509ChainStatusFlags errors = ChainErrors.Of(failed, anchors);
        return errors == X509ChainStatusFlags.NoError ? null : ChainErrors.Describe(errors, failed);
    }

    /// <summary>If it returned false, .NET would only say that a callback has rejected the certificate.</summary>
    private bool VerifyServer(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (Judge(chain, errors) != SslPolicyErrors.None)
        {
            string name = sender is SslStream stream ? stream.TargetHostName : string.Empty;
            throw new CertificateRefusedException(name, certificate as X509Certificate2, chain);
        }

        return true;
    }

    private string? FindError(X509Certificate2 leaf, IEnumerable<X509Certificate2> intermediates, X509ChainPolicy policy)
    {
        policy.ExtraStore.AddRange(intermediates.ToArray());
        using var chain = new X509Chain { ChainPolicy = policy };
        try
        {
            return chain.Build(leaf) ? null : ErrorOf(chain, certificates);
        }
        finally
        {
            ChainErrors.DisposeElements(chain);
        }
    }
}
