using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Google.Protobuf;
using K8sConsul.Grpc.Net;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Certificates;

/// <summary>
/// The protocol by which a client agent without a certificate requests one from a server. It uses a TLS connection with its own ALPN
/// protocol, which carries one message in each direction. Each message is prefixed with its length.
/// </summary>
public static class SigningProtocol
{
    /// <summary>Far more than a key, its names and a token need.</summary>
    public const int MessageBytesMax = 16 * 1024;

    /// <summary>
    /// The ALPN protocol by which a server recognizes a signing connection. A server that does not sign refuses the handshake.
    /// </summary>
    public static readonly SslApplicationProtocol Protocol = new("k8sconsul-sign");

    /// <param name="server">The IP:port of the server's RPC port.</param>
    /// <param name="tls">The options that verify the server. Their client certificate and application protocols are overwritten.</param>
    /// <exception cref="DialException">No connection to the server could be made.</exception>
    /// <exception cref="TlsHandshakeException">The server is not trusted, or does not sign.</exception>
    /// <exception cref="IOException">The connection broke, or its peer does not speak this protocol.</exception>
    public static async Task<SignReply> AskAsync(string server, SslClientAuthenticationOptions tls, SignRequest request, CancellationToken cancellationToken)
    {
        var endPoint = IPEndPoint.Parse(server);
        Socket socket = await GoDialer.ConnectAsync(endPoint.Address.ToString(), endPoint.Port, cancellationToken).ConfigureAwait(false);
        tls.ApplicationProtocols = [Protocol];
        tls.ClientCertificateContext = null;
        SslStream stream = await ConnectAsync(new NetworkStream(socket, ownsSocket: true), tls, cancellationToken).ConfigureAwait(false);
        await using (stream.ConfigureAwait(false))
        {
            await WriteAsync(stream, request, cancellationToken).ConfigureAwait(false);
            return await ReadAsync(stream, SignReply.Parser, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<SslStream> ConnectAsync(Stream transport, SslClientAuthenticationOptions tls, CancellationToken cancellationToken)
    {
        try
        {
            return await TlsDialer.AuthenticateAsync(transport, tls, cancellationToken).ConfigureAwait(false);
        }
        catch (TlsHandshakeException refused) when (IsProtocolRefused(refused))
        {
            throw new TlsHandshakeException("the server does not sign certificates: set auto_encrypt.allow_tls there", refused);
        }
    }

    /// <summary>Whether a handshake has failed because the server does not have the ALPN protocol.</summary>
    internal static bool IsProtocolRefused(TlsHandshakeException failure) =>
        failure.GetBaseException().Message.Contains("no application protocol", StringComparison.Ordinal);

    internal static async Task WriteAsync(Stream stream, IMessage message, CancellationToken cancellationToken)
    {
        byte[] bytes = new byte[sizeof(int) + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(bytes, bytes.Length - sizeof(int));
        message.WriteTo(bytes.AsSpan(sizeof(int)));
        await stream.WriteAsync(bytes, cancellationToken).ConfigureAwait(false);
        await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <exception cref="IOException">The message is truncated, too long or malformed.</exception>
    internal static async Task<T> ReadAsync<T>(Stream stream, MessageParser<T> parser, CancellationToken cancellationToken)
        where T : IMessage<T>
    {
        byte[] head = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(head, cancellationToken).ConfigureAwait(false);
        int length = BinaryPrimitives.ReadInt32BigEndian(head);
        if (length is < 0 or > MessageBytesMax)
        {
            throw new IOException($"a message of {length} bytes exceeds {MessageBytesMax}");
        }

        byte[] body = new byte[length];
        await stream.ReadExactlyAsync(body, cancellationToken).ConfigureAwait(false);
        return parser.ParseFrom(body);
    }
}
