using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Grpc.Net;

/// <summary>TLS below Kestrel's HTTP, without the dependency-injection container that its own needs.</summary>
/// <param name="tls">
/// Makes new ones for each connection, as certificates change. HTTP/2 unless they name protocols. An <see cref="AuthenticationException"/> refuses
/// the connection.
/// </param>
/// <param name="timeout">For a handshake; zero or less waits for ever.</param>
public sealed partial class TlsConnections(Func<SslServerAuthenticationOptions> tls, TimeSpan timeout, TimeProvider time, ILogger logger)
{
    public ConnectionDelegate Guard(ConnectionDelegate next) => context => ServeAsync(context, next);

    private async Task ServeAsync(ConnectionContext context, ConnectionDelegate next)
    {
        string? refusal = null;
        SslStream stream = new(new DuplexPipeStream(context.Transport), leaveInnerStreamOpen: true);
        await using (stream.ConfigureAwait(false))
        {
            using (CancellationTokenSource limit = new(timeout > TimeSpan.Zero ? timeout : Timeout.InfiniteTimeSpan, time))
            {
                try
                {
                    SslServerAuthenticationOptions handshake = tls();
                    handshake.ApplicationProtocols ??= [SslApplicationProtocol.Http2];
                    if (handshake.RemoteCertificateValidationCallback is { } verify)
                    {
                        handshake.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
                        {
                            bool accepted = verify(sender, certificate, chain, errors);
                            refusal = accepted ? null : Describe(certificate as X509Certificate2, chain, errors);
                            return accepted;
                        };
                    }

                    await stream.AuthenticateAsServerAsync(handshake, limit.Token).ConfigureAwait(false);
                }
                catch (Exception e) when (e is AuthenticationException or IOException or OperationCanceledException)
                {
                    LogHandshakeFailed(logger, context.RemoteEndPoint, refusal ?? e.GetBaseException().Message);
                    return;
                }
            }

            context.Features.Set<ITlsConnectionFeature>(new TlsConnection(stream));
            context.Features.Set<ITlsApplicationProtocolFeature>(new NegotiatedProtocol(stream.NegotiatedApplicationProtocol.Protocol));

            IDuplexPipe plain = context.Transport;
            DuplexPipe secured = new(PipeReader.Create(stream, new StreamPipeReaderOptions(leaveOpen: true, useZeroByteReads: true)), PipeWriter.Create(stream, new StreamPipeWriterOptions(leaveOpen: true)));
            context.Transport = secured;
            try
            {
                await next(context).ConfigureAwait(false);
            }
            finally
            {
                await secured.Input.CompleteAsync().ConfigureAwait(false);
                await secured.Output.CompleteAsync().ConfigureAwait(false);
                context.Transport = plain;
            }
        }
    }

    private static string Describe(X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        certificate is null ? "tls: client didn't provide a certificate" : TlsDialer.Describe(string.Empty, certificate, chain, errors);

    [LoggerMessage(EventId = 7110, Level = LogLevel.Warning, Message = "TLS handshake failed: from={RemoteEndPoint} error={Error}")]
    private static partial void LogHandshakeFailed(ILogger logger, System.Net.EndPoint? remoteEndPoint, string error);

    private sealed class TlsConnection(SslStream stream) : ITlsConnectionFeature
    {
        public X509Certificate2? ClientCertificate { get; set; } = stream.RemoteCertificate as X509Certificate2;

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(ClientCertificate);
    }

    private sealed class NegotiatedProtocol(ReadOnlyMemory<byte> protocol) : ITlsApplicationProtocolFeature
    {
        public ReadOnlyMemory<byte> ApplicationProtocol { get; } = protocol;
    }

    private sealed class DuplexPipe(PipeReader input, PipeWriter output) : IDuplexPipe
    {
        public PipeReader Input { get; } = input;

        public PipeWriter Output { get; } = output;
    }
}
