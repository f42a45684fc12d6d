using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using K8sConsul.Contracts.Client;
using K8sConsul.Grpc.Net;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Joining.Wire;

namespace K8sConsul.Server.Joining;

/// <summary>
/// The protocol by which a machine exchanges a join token for its secrets. Like <see cref="SigningProtocol"/>, whose framing it has, it
/// uses a TLS connection to the RPC port with its own ALPN protocol. The server sends a <see cref="JoinGreeting"/>, the machine a
/// <see cref="JoinRequest"/>, and the server a <see cref="JoinReply"/>.
/// </summary>
public static class JoinProtocol
{
    public static readonly SslApplicationProtocol Protocol = new("k8sconsul-join");

    /// <param name="attempt">See <see cref="State.Joining.JoinApplication.AttemptHash"/>.</param>
    /// <param name="formerAgentToken">Empty unless the machine has joined before.</param>
    public static JoinRequest RequestOf(JoinToken token, string node, string attempt, string formerAgentToken) => new()
    {
        TokenId = token.Id,
        Secret = ByteString.CopyFrom(token.Secret),
        IsServer = token.IsServer,
        Signature = ByteString.CopyFrom(token.Signature),
        Node = node,
        Attempt = attempt,
        FormerAgentToken = formerAgentToken,
    };

    /// <summary>Sends the request only to a peer that the token's CAs certify as a server of its datacenter.</summary>
    /// <param name="address">One of the token's.</param>
    /// <param name="now">The time at which the server's certificate must be valid.</param>
    /// <exception cref="DialException">No connection could be made.</exception>
    /// <exception cref="TlsHandshakeException">The peer is not trusted, or takes no joins.</exception>
    /// <exception cref="IOException">The connection broke, or its peer does not speak this protocol.</exception>
    public static async Task<JoinReply> AskAsync(
        string address, JoinToken token, JoinRequest request, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (!JoinToken.TrySplitAddress(address, out string host, out ushort port))
        {
            throw new ArgumentException("the address is not host:port", nameof(address));
        }

        Socket socket = await GoDialer.ConnectAsync(host, port, cancellationToken).ConfigureAwait(false);
        SslStream stream = await TlsDialer
            .AuthenticateAsync(new NetworkStream(socket, ownsSocket: true), Verifying(token, now), cancellationToken)
            .ConfigureAwait(false);
        await using (stream.ConfigureAwait(false))
        {
            if (stream.NegotiatedApplicationProtocol != Protocol)
            {
                throw new IOException("the peer does not speak the protocol for joining");
            }

            JoinGreeting greeting = await SigningProtocol.ReadAsync(stream, JoinGreeting.Parser, cancellationToken).ConfigureAwait(false);
            if (greeting.Refusal is { } refusal)
            {
                return new JoinReply { Refusal = refusal };
            }

            await SigningProtocol.WriteAsync(stream, request, cancellationToken).ConfigureAwait(false);
            return await SigningProtocol.ReadAsync(stream, JoinReply.Parser, cancellationToken).ConfigureAwait(false);
        }
    }

    private static SslClientAuthenticationOptions Verifying(JoinToken token, DateTimeOffset now)
    {
        var authorities = new TrustedAuthorities(token.LoadAuthorities());
        return new SslClientAuthenticationOptions
        {
            TargetHost = token.ServerName,
            ApplicationProtocols = [Protocol],
            CertificateChainPolicy = authorities.Policy(now),

            // A resumed session would have been verified with the CAs of another token.
            AllowTlsResume = false,

            // The CAs may include the root of the mesh, whose services and client agents are no servers.
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) => certificate is X509Certificate2 shown
                && authorities.Judge(chain, errors) == SslPolicyErrors.None
                && !CaCertificates.IdentitiesOf(shown).Any(static id => id.Kind is SpiffeKind.Service or SpiffeKind.Agent),
        };
    }
}
