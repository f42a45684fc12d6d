using System.Net.Security;
using K8sConsul.Contracts.Client;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Checks.Probes;

/// <summary>TLS of checks: the system's roots, or the agent's own certificates with <c>enable_agent_tls_for_checks</c>.</summary>
/// <param name="agent">The agent's options as a client, asked anew for each connection because they are reloaded; it gives null where checks do without.</param>
public sealed class ProbeTls(Func<SslClientAuthenticationOptions?> agent)
{
    public static readonly ProbeTls System = new(static () => null);

    /// <summary>Options for one handshake; the host is verified and sent as server name unless the check or the agent names another.</summary>
    internal SslClientAuthenticationOptions For(string serverName, bool skipVerify, string host)
    {
        SslClientAuthenticationOptions options = agent() ?? TrustedAuthorities.SystemRoots.ClientOptions();
        options.TargetHost = serverName.Length > 0 ? serverName : options.TargetHost ?? host;
        if (skipVerify)
        {
            options.CertificateChainPolicy = TrustedAuthorities.None.Policy();
            options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        }

        return options;
    }

    internal SslClientAuthenticationOptions For(CheckDefinitionRecord check, string host) => For(check.TlsServerName, check.TlsSkipVerify, host);
}
