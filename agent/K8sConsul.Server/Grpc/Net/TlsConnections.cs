using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Go;
using K8sConsul.Posix;
using K8sConsul.Logging;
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
    private const string NoCertificate = "tls: client didn't provide a certificate";

    /// <summary>
    /// Where a client certificate is asked for, a client without one gets the TLS alert. The validation callback is not asked then, so
    /// this does not suit a port whose callback lets such clients in.
    /// </summary>
    public bool AlertsWithoutCertificate { get; init; }

    /// <summary>For a port with thousands of connections, whose buffers are outside the heap and so outside the memory budget.</summary>
    public bool ReleasesIdleBuffers { get; init; }

    /// <summary>A refused certificate is logged as an event of its own, because it explains why a member is silent.</summary>
    public bool IsForAgents { get; init; }

    public ConnectionDelegate Guard(ConnectionDelegate next) => context => ServeAsync(context, next);

    private async Task ServeAsync(ConnectionContext context, ConnectionDelegate next)
    {
        string? refusal = null;
        var transport = new DuplexPipeStream(context.Transport);
        SslStream stream = new(transport, leaveInnerStreamOpen: true);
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

                    if (AlertsWithoutCertificate && handshake.ClientCertificateRequired)
                    {
                        transport.BeforeNextWrite = () => OpenSslHandshake.RequireClientCertificate(stream);
                    }

                    await stream.AuthenticateAsServerAsync(handshake, limit.Token).ConfigureAwait(false);
                }
                catch (Exception e) when (e is AuthenticationException or IOException or OperationCanceledException)
                {
                    LogFailure(context.RemoteEndPoint, refusal, e);
                    return;
                }
            }

            if (ReleasesIdleBuffers)
            {
                OpenSslHandshake.ReleaseIdleBuffers(stream);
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

    private void LogFailure(System.Net.EndPoint? peer, string? refusal, Exception failure)
    {
        string reason = refusal ?? (OpenSslHandshake.IsMissingCertificate(failure) ? NoCertificate : ReasonOf(failure));

        // An agent that does not accept this server's certificate sends an alert.
        if (IsForAgents && (refusal is not null || GoNetError.FindTlsAlert(failure) is not null))
        {
            LogCertificateRefused(logger, peer, reason);
            return;
        }

        LogHandshakeFailed(logger, peer, reason);
    }

    /// <summary>A handshake reports the end of the stream as an <see cref="IOException"/> without a cause.</summary>
    private static string ReasonOf(Exception failure) =>
        failure is IOException { InnerException: null } ? "connection closed" : GoNetError.Reason(failure);

    private static string Describe(X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        certificate is null ? NoCertificate : TlsDialer.Describe(string.Empty, certificate, chain, errors);

    [LoggerMessage(EventId = 7110, Level = LogLevel.Warning, Message = "TLS handshake failed: from={RemoteEndPoint} error={Error}")]
    private static partial void LogHandshakeFailed(ILogger logger, System.Net.EndPoint? remoteEndPoint, string error);

    [LoggerMessage(LogEvents.PeerCertificateRefused, LogLevel.Warning, "TLS handshake failed: from={From} error={Error}")]
    private static partial void LogCertificateRefused(ILogger logger, System.Net.EndPoint? from, string error);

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
