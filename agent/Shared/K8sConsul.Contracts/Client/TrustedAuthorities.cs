using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Contracts.Client;

/// <summary>
/// Certificates at which a chain may end. As in Go, an intermediate authority is enough by itself: that is all that Vault gives to its users. .NET
/// wants the root above it too.
/// </summary>
public sealed class TrustedAuthorities(X509Certificate2Collection certificates)
{
    private const string AnyUsage = "2.5.29.37.0";
    private const X509ChainStatusFlags Untrusted = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>For chains that were built with the system's trust store: it adds no CA of its own.</summary>
    public static TrustedAuthorities None { get; } = new([]);

    /// <summary>Options of a client that verifies servers against these CAs.</summary>
    public SslClientAuthenticationOptions ClientOptions() => new()
    {
        CertificateChainPolicy = Policy(),
        RemoteCertificateValidationCallback = (_, _, chain, errors) => Judge(chain, errors) == SslPolicyErrors.None,
    };

    /// <summary>For connections to one peer: a handshake adds the peer's certificates to it.</summary>
    public X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,

            // A peer's certificate must not make us ask an address of the peer's choice.
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(certificates);
        return policy;
    }

    /// <summary>What is left of a handshake's errors when a chain that ends here counts as whole.</summary>
    /// <param name="chain">Built with <see cref="Policy"/>.</param>
    public SslPolicyErrors Judge(X509Chain? chain, SslPolicyErrors errors)
    {
        bool isValid = errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
            && chain is { ChainStatus.Length: > 0, ChainElements.Count: > 0 }
            && ErrorsOf(chain) == X509ChainStatusFlags.NoError;
        return isValid ? errors & ~SslPolicyErrors.RemoteCertificateChainErrors : errors;
    }

    /// <summary>The errors of a built chain that Go would report too.</summary>
    internal X509ChainStatusFlags ErrorsOf(X509Chain chain)
    {
        X509ChainStatusFlags errors = PathErrorsOf(chain);
        if (!errors.HasFlag(X509ChainStatusFlags.NotValidForUsage))
        {
            return errors;
        }

        // .NET does not know the extended key usage "any". The same flag also reports a CA that may not sign certificates, so it
        // cannot be cleared: the chain is verified again without extended key usages, which are checked here.
        using var again = new X509Chain { ChainPolicy = Policy() };
        again.ChainPolicy.TrustMode = chain.ChainPolicy.TrustMode;
        again.ChainPolicy.ExtraStore.AddRange(chain.ChainElements.Select(static element => element.Certificate).ToArray());
        bool hasResult = again.Build(chain.ChainElements[0].Certificate) || again.ChainStatus.Length > 0;
        return hasResult && again.ChainElements.All(element => Allows(element.Certificate, chain.ChainPolicy.ApplicationPolicy))
            ? PathErrorsOf(again)
            : errors;
    }

    private X509ChainStatusFlags PathErrorsOf(X509Chain chain)
    {
        X509ChainStatusFlags errors = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, static (all, one) => all | one.Status);
        return chain.ChainElements.Any(element => IsTrusted(element.Certificate)) ? errors & ~Untrusted : errors;
    }

    /// <summary>Compares all bytes. <c>Equals</c> compares only issuer and serial number, which anybody can copy.</summary>
    private bool IsTrusted(X509Certificate2 certificate) =>
        certificates.Any(trusted => trusted.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));

    private static bool Allows(X509Certificate2 certificate, OidCollection required) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().All(extension =>
            extension.EnhancedKeyUsages[AnyUsage] is not null
            || required.Cast<Oid>().All(usage => extension.EnhancedKeyUsages[usage.Value!] is not null));
}
