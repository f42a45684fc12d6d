using System.Net.Security;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Posix;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Checks.Probes;

/// <summary>TLS of checks: the system's roots, or the agent's own certificates with <c>enable_agent_tls_for_checks</c>.</summary>
/// <param name="agent">The agent's options as a client, asked anew for each connection because they are reloaded; it gives null where checks do without.</param>
public sealed class ProbeTls(Func<SslClientAuthenticationOptions?> agent)
{
    public static readonly ProbeTls System = new(static () => null);

    /// <summary>
    /// Those of Consul 1.8 without 3DES, and those that .NET offers by default. On Linux, that default lacks ChaCha20 in TLS 1.2, CBC with
    /// SHA-1 and the key exchange by RSA. It has DHE where <c>openssl.cnf</c> names ciphers. Other systems have their own lists.
    /// </summary>
    private static readonly CipherSuitesPolicy? _suites = !OperatingSystem.IsWindows() && HostSystem.UsesLinuxCalls
        ? new CipherSuitesPolicy(
        [
            TlsCipherSuite.TLS_AES_256_GCM_SHA384,
            TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
            TlsCipherSuite.TLS_AES_128_GCM_SHA256,
            TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
            TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
            TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
            TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
            TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
            TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
            TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384,
            TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384,
            TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256,
            TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,
            TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA,
            TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
            TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA,
            TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
            TlsCipherSuite.TLS_RSA_WITH_AES_256_GCM_SHA384,
            TlsCipherSuite.TLS_RSA_WITH_AES_128_GCM_SHA256,
            TlsCipherSuite.TLS_RSA_WITH_AES_256_CBC_SHA,
            TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA,
            TlsCipherSuite.TLS_DHE_RSA_WITH_AES_256_GCM_SHA384,
            TlsCipherSuite.TLS_DHE_RSA_WITH_AES_128_GCM_SHA256,
            TlsCipherSuite.TLS_DHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
            TlsCipherSuite.TLS_DHE_RSA_WITH_AES_256_CBC_SHA256,
            TlsCipherSuite.TLS_DHE_RSA_WITH_AES_128_CBC_SHA256,
            TlsCipherSuite.TLS_DHE_RSA_WITH_AES_256_CBC_SHA,
            TlsCipherSuite.TLS_DHE_RSA_WITH_AES_128_CBC_SHA,
            TlsCipherSuite.TLS_RSA_WITH_AES_256_CBC_SHA256,
            TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA256,
        ])
        : null;

    /// <summary>Options for one handshake; the host is verified and sent as server name unless the check or the agent names another.</summary>
    internal SslClientAuthenticationOptions For(string serverName, bool skipVerify, string host)
    {
        SslClientAuthenticationOptions options = agent() ?? TrustedAuthorities.SystemRoots.ClientOptions();
        options.TargetHost = serverName.Length > 0 ? serverName : options.TargetHost ?? GoIp.WithoutLeadingZeros(host);

        // With enable_agent_tls_for_checks, tls_cipher_suites takes precedence.
        options.CipherSuitesPolicy ??= _suites;
        if (skipVerify)
        {
            options.CertificateChainPolicy = TrustedAuthorities.None.Policy();
            options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        }

        return options;
    }

    internal SslClientAuthenticationOptions For(CheckDefinitionRecord check, string host) => For(check.TlsServerName, check.TlsSkipVerify, host);
}
