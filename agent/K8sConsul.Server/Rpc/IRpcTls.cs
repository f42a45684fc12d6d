using System.Net.Security;
using System.Security.Authentication;

namespace K8sConsul.Server.Rpc;

/// <summary>TLS of the internal RPC. Asked for each connection: a reload changes certificates and rules, and leaves open connections alone.</summary>
public interface IRpcTls
{
    /// <summary>Clients must prove themselves by a certificate, and so cannot speak plain (<c>verify_incoming</c>).</summary>
    bool VerifiesRpcClients { get; }

    /// <summary>Our own connections use TLS and verify the server (<c>verify_outgoing</c>).</summary>
    bool VerifiesRpcServers { get; }

    /// <summary>A server's certificate must have the name <c>server.DATACENTER.DOMAIN</c> (<c>verify_server_hostname</c>).</summary>
    bool VerifiesServerHostname { get; }

    /// <summary>The CAs with which this server verifies the others, in PEM. Empty if they would not verify this server itself.</summary>
    string ServerCas(DateTimeOffset now) => string.Empty;

    /// <summary>For one connection that a client makes to us.</summary>
    /// <exception cref="AuthenticationException">No certificate is configured.</exception>
    SslServerAuthenticationOptions RpcServer();

    /// <summary>For one connection that we make.</summary>
    /// <param name="datacenter">The server's, which is part of the name in its certificate.</param>
    SslClientAuthenticationOptions RpcClient(string datacenter);

    /// <summary>Reads <see cref="VerifiesRpcServers"/> and <see cref="RpcClient"/> at once, so that no reload comes between them.</summary>
    /// <returns>Null if servers are not verified.</returns>
    SslClientAuthenticationOptions? VerifyingRpcClient(string datacenter);
}
