using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Certificates;

/// <summary>
/// Secures the RPC port of a server that signs certificates for client agents (<c>auto_encrypt.allow_tls</c>). It accepts clients that have
/// such a certificate. A client without a certificate may request one, and do nothing else.
/// </summary>
/// <remarks>
/// During the TLS handshake the server does not yet know what the client wants, so it accepts clients without a certificate.
/// <see cref="Guard"/> runs before anything else reads from the connection, and closes connections that lack a required certificate.
/// </remarks>
/// <param name="tls">The TLS settings from the agent's certificate files.</param>
/// <param name="states">The CA, which signs and verifies the certificates of client agents.</param>
/// <param name="findAuthorizer">Resolves a token to its permissions; returns null for an unknown token.</param>
internal sealed partial class CertificateSigner(
    IRpcTls tls,
    CaStateCache states,
    CaSigners signers,
    Func<string, CancellationToken, ValueTask<Authorizer?>> findAuthorizer,
    string datacenter,
    IReadOnlyList<string> domains,
    TimeProvider time,
    ILogger<CertificateSigner> logger) : IRpcTls
{
    /// <summary>The default of Consul's <c>csr_max_per_second</c>. Clients that exceed the limit try again later.</summary>
    internal const int RequestsPerSecond = 50;

    /// <summary>The timeout of the whole exchange. It includes a token lookup, which may have to wait for the state to catch up.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Limits the signing requests of all clients together.</summary>
    private readonly RateLimiter _limiter = new(time);

    public bool VerifiesRpcClients => tls.VerifiesRpcClients;

    public bool VerifiesRpcServers => tls.VerifiesRpcServers;

    public bool VerifiesServerHostname => tls.VerifiesServerHostname;

    public SslClientAuthenticationOptions RpcClient(string datacenter) => tls.RpcClient(datacenter);

    public SslClientAuthenticationOptions? VerifyingRpcClient(string datacenter) => tls.VerifyingRpcClient(datacenter);

    public SslServerAuthenticationOptions RpcServer()
    {
        SslServerAuthenticationOptions options = tls.RpcServer();
        options.ApplicationProtocols = [SslApplicationProtocol.Http2, SigningProtocol.Protocol];
        if (options.RemoteCertificateValidationCallback is { } isTrusted)
        {
            options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
                certificate is null
                || isTrusted(sender, certificate, chain, errors)
                || states.Current.TrustsAgent((X509Certificate2)certificate, datacenter, time.GetUtcNow());
        }

        return options;
    }

    public ConnectionDelegate Guard(ConnectionDelegate next) => async connection =>
    {
        if (connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol.Span.SequenceEqual(SigningProtocol.Protocol.Protocol.Span) == true)
        {
            await ServeAsync(connection).ConfigureAwait(false);
        }
        else if (tls.VerifiesRpcClients && connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is null)
        {
            LogWithoutCertificate(connection.RemoteEndPoint);
            connection.Abort();
        }
        else
        {
            await next(connection).ConfigureAwait(false);
        }
    };

    private async Task ServeAsync(ConnectionContext connection)
    {
        bool isAdmitted = _limiter.TryTake(RequestsPerSecond, burst: RequestsPerSecond);
        using var limit = new CancellationTokenSource(RequestTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, connection.ConnectionClosed);
        try
        {
            SignReply reply = isAdmitted
                ? await SignAsync(
                    await SigningProtocol.ReadAsync(connection.Transport.Input.AsStream(leaveOpen: true), SignRequest.Parser, either.Token).ConfigureAwait(false),
                    either.Token).ConfigureAwait(false)
                : new SignReply { Refusal = "too many requests for certificates; try again later" };

            // A client that has its reply may close the connection before this write completes, so only the timeout cancels it.
            await SigningProtocol.WriteAsync(connection.Transport.Output.AsStream(leaveOpen: true), reply, limit.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // A client of an earlier release that does not accept this server's certificate closes the connection before it asks.
            string reason = failure is EndOfStreamException or OperationCanceledException
                ? "the client has closed the connection"
                : GoNetError.Reason(failure);
            LogBroken(connection.RemoteEndPoint, limit.IsCancellationRequested ? "i/o timeout" : reason);
        }
    }

    private async ValueTask<SignReply> SignAsync(SignRequest request, CancellationToken cancellationToken)
    {
        try
        {
            CertificateSigningRequest csr = CertificateSigningRequest.TryRead(request, datacenter, domains, out string error)
                ?? throw ApiRefusedException.BadRequest(error);
            Authorizer authorizer = await findAuthorizer(request.Token, cancellationToken).ConfigureAwait(false)
                ?? throw AclDenial.UnknownToken;
            authorizer.Demand(AclAccess.Write, AclResource.Node, csr.Node);
            CaState ca = states.Current;
            string certificate = await signers.SignAgentAsync(ca, csr, cancellationToken).ConfigureAwait(false);
            LogSigned(csr.Node);

            // Send only the chain of this certificate: all roots together could exceed the maximum size of a message.
            var reply = new SignReply { Certificate = certificate, Roots = ca.AgentIssuers(time.GetUtcNow()) };
            return request.WantsServerCas ? WithServerCas(reply) : reply;
        }
        catch (ApiRefusedException refused)
        {
            LogRefused(request.Node, refused.Message);
            return new SignReply { Refusal = refused.Message };
        }
    }

    /// <summary>The client needs its certificate more urgently, so CAs that do not fit into the message are left out.</summary>
    private SignReply WithServerCas(SignReply reply)
    {
        reply.ServerCas = tls.ServerCas(time.GetUtcNow());
        if (reply.CalculateSize() > SigningProtocol.MessageBytesMax)
        {
            LogTooManyCas(reply.ServerCas.Length);
            reply.ServerCas = string.Empty;
        }

        return reply;
    }

    [LoggerMessage(1660, LogLevel.Warning, "ca_file is too large to be sent to clients with auto_encrypt.follow_ca: bytes={Bytes}")]
    private partial void LogTooManyCas(int bytes);

    [LoggerMessage(LogEvents.RpcWithoutCertificate, LogLevel.Warning,
        "refused a connection without a certificate, as verify_incoming is set: from={From}")]
    private partial void LogWithoutCertificate(System.Net.EndPoint? from);

    [LoggerMessage(LogEvents.SigningBrokenOff, LogLevel.Warning, "a request for a certificate did not end: from={From} error={Error}")]
    private partial void LogBroken(System.Net.EndPoint? from, string error);

    [LoggerMessage(LogEvents.SigningRefused, LogLevel.Warning, "refused a certificate to a client agent: node={Node} error={Error}")]
    private partial void LogRefused(string node, string error);

    [LoggerMessage(1154, LogLevel.Information, "signed a certificate for a client agent: node={Node}")]
    private partial void LogSigned(string node);
}
