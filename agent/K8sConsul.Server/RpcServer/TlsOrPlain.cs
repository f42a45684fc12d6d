using K8sConsul.Grpc.Net;
using K8sConsul.Server.Rpc;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.RpcServer;

/// <summary>
/// Lets the RPC port accept both TLS and plaintext connections, so that a cluster can switch between them without an outage. The first byte
/// tells them apart.
/// </summary>
/// <param name="timeout">The timeout of a TLS handshake; zero or less means no limit.</param>
internal sealed partial class TlsOrPlain(IRpcTls tls, TimeSpan timeout, TimeProvider time, ILogger<TlsOrPlain> logger)
{
    /// <summary>The record type of a TLS handshake. Plain HTTP/2 begins with the P of PRI.</summary>
    private const byte HandshakeRecord = 0x16;

    public ConnectionDelegate Guard(ConnectionDelegate next)
    {
        ConnectionDelegate secured =
            new TlsConnections(tls.RpcServer, timeout, time, logger) { ReleasesIdleBuffers = true, IsForAgents = true }.Guard(next);
        return async connection =>
        {
            byte? first = await FirstByte.PeekAsync(connection, connection.ConnectionClosed).ConfigureAwait(false);
            if (first is null)
            {
                return;
            }

            if (first == HandshakeRecord)
            {
                await secured(connection).ConfigureAwait(false);
            }
            else if (tls.VerifiesRpcClients)
            {
                LogPlainRefused(connection.RemoteEndPoint);
                connection.Abort();
            }
            else
            {
                await next(connection).ConfigureAwait(false);
            }
        };
    }

    [LoggerMessage(1141, LogLevel.Warning, "refused a connection without TLS, as verify_incoming is set: from={From}")]
    private partial void LogPlainRefused(System.Net.EndPoint? from);
}
