using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Grpc.Net;
using K8sConsul.Timing;

namespace K8sConsul.Server.Relaying;

/// <summary>A connection could not be made, so the request that needed it was not sent.</summary>
internal sealed class NotConnectedException(string message) : IOException(message);

/// <summary>
/// The connections to HashiCorp's servers. These accept 200 from one address, which blocking queries would use up. Over TLS they speak
/// HTTP/2, with 250 requests on each connection.
/// </summary>
internal static class SourceConnections
{
    private static readonly TimeSpan _connectTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan _pingInterval = TimeSpan.FromSeconds(5);

    public static SocketsHttpHandler CreateHandler(Func<SslClientAuthenticationOptions> tls, TimeProvider time) => new()
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        ActivityHeadersPropagator = null,
        EnableMultipleHttp2Connections = true,
        KeepAlivePingDelay = _pingInterval,
        KeepAlivePingTimeout = 2 * _pingInterval,
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(20),
        ConnectCallback = (context, cancellationToken) => ConnectAsync(context, tls, time, cancellationToken),
    };

    /// <summary>The handler accepts a finished TLS stream, so each connection has the certificates of the latest reload.</summary>
    private static async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context,
        Func<SslClientAuthenticationOptions> tls,
        TimeProvider time,
        CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_connectTimeout, time, cancellationToken);
        Stream stream = Stream.Null;
        try
        {
            Socket socket = await Dialer.ConnectAsync(context.DnsEndPoint, deadline.Token).ConfigureAwait(false);
            stream = new NetworkStream(socket, ownsSocket: true);
            TcpKeepAlive.Enable(socket);
            if (context.InitialRequestMessage.RequestUri!.Scheme == Uri.UriSchemeHttps)
            {
                var secured = new SslStream(stream);
                stream = secured;
                SslClientAuthenticationOptions options = tls();
                options.ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];
                await secured.AuthenticateAsClientAsync(options, deadline.Token).ConfigureAwait(false);
            }

            return stream;
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException or OperationCanceledException)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw new NotConnectedException(failure switch
            {
                OperationCanceledException => "timeout while connecting",
                AuthenticationException => $"TLS failed; check the CA and migration.tls_server_name: {failure.GetBaseException().Message}",
                _ => GoNetError.Reason(failure),
            });
        }
    }
}
