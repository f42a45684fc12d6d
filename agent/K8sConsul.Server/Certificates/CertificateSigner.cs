using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Threading.RateLimiting;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Certificates;

/// <summary>
/// The RPC port of a server that signs certificates for client agents (<c>auto_encrypt.allow_tls</c>): it takes clients that have such a certificate, and
/// lets those that have none ask for one, and do nothing else.
/// </summary>
/// <remarks>
/// A TLS handshake cannot know yet what the client wants. So it lets clients without a certificate through, and <see cref="Guard"/>, which stands before
/// all else that reads from the connection, closes those that must have one.
/// </remarks>
/// <param name="tls">By the files of the agent.</param>
/// <param name="authorities">Sign and are trusted.</param>
/// <param name="findAuthorizer">What a token grants; null for an unknown one.</param>
internal sealed partial class CertificateSigner(
    IRpcTls tls,
    CaStateCache authorities,
    Func<string, CancellationToken, ValueTask<Authorizer?>> findAuthorizer,
    string datacenter,
    TimeProvider time,
    ILogger<CertificateSigner> logger) : IRpcTls, IDisposable
{
    /// <summary>As Consul's <c>csr_max_per_second</c>. Clients that find no room try again later.</summary>
    private const int RequestsPerSecond = 50;

    /// <summary>For the whole exchange. It has to look a token up, for which the state may have to catch up.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Of all clients together.</summary>
    public RateLimiter Pace { get; init; } = new TokenBucketRateLimiter(new TokenBucketRateLimiterOptions
    {
        TokenLimit = RequestsPerSecond,
        TokensPerPeriod = RequestsPerSecond,
        ReplenishmentPeriod = TimeSpan.FromSeconds(1),
        QueueLimit = 0,
    });

    public bool VerifiesRpcClients => tls.VerifiesRpcClients;

    public bool VerifiesRpcServers => tls.VerifiesRpcServers;

    public bool VerifiesServerHostname => tls.VerifiesServerHostname;

    public SslClientAuthenticationOptions RpcClient(string datacenter) => tls.RpcClient(datacenter);

    public SslServerAuthenticationOptions RpcServer()
    {
        SslServerAuthenticationOptions options = tls.RpcServer();
        options.ApplicationProtocols = [SslApplicationProtocol.Http2, SigningCall.Protocol];
        if (options.RemoteCertificateValidationCallback is { } isTrusted)
        {
            options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
                certificate is null
                || isTrusted(sender, certificate, chain, errors)
                || authorities.Current.TrustsAgent((X509Certificate2)certificate, datacenter, time.GetUtcNow());
        }

        return options;
    }

    public ConnectionDelegate Guard(ConnectionDelegate next) => async connection =>
    {
        if (connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol.Span.SequenceEqual(SigningCall.Protocol.Protocol.Span) == true)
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

    public void Dispose() => Pace.Dispose();

    private async Task ServeAsync(ConnectionContext connection)
    {
        using RateLimitLease room = Pace.AttemptAcquire();
        using var limit = new CancellationTokenSource(RequestTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, connection.ConnectionClosed);
        try
        {
            SignReply reply = room.IsAcquired
                ? await AnswerAsync(
                    await SigningCall.ReadAsync(connection.Transport.Input.AsStream(leaveOpen: true), SignRequest.Parser, either.Token).ConfigureAwait(false),
                    either.Token).ConfigureAwait(false)
                : new SignReply { Refusal = "too many requests for certificates; try again later" };

            // A client that has its answer may close the connection before the write ends here.
            await SigningCall.WriteAsync(connection.Transport.Output.AsStream(leaveOpen: true), reply, limit.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            LogBroken(connection.RemoteEndPoint, failure.Message);
        }
    }

    private async ValueTask<SignReply> AnswerAsync(SignRequest request, CancellationToken cancellationToken)
    {
        try
        {
            CertificateSigningRequest wish = CertificateSigningRequest.TryRead(request, datacenter, out string error) ?? throw ApiRefusedException.BadRequest(error);
            Authorizer authority = await findAuthorizer(request.Token, cancellationToken).ConfigureAwait(false) ?? throw AclDenial.UnknownToken;
            authority.Demand(AclAccess.Write, AclResource.Node, wish.Node);
            CaState ca = authorities.Current;
            string certificate = ca.SignAgent(wish, time.GetUtcNow());
            LogSigned(wish.Node);

            // Only the chain of this certificate: all roots together could exceed the size of a message.
            return new SignReply { Certificate = certificate, Roots = ca.AgentIssuers(time.GetUtcNow()) };
        }
        catch (ApiRefusedException refused)
        {
            LogRefused(request.Node, refused.Message);
            return new SignReply { Refusal = refused.Message };
        }
    }

    [LoggerMessage(1151, LogLevel.Warning, "refused a connection without a certificate, as verify_incoming is set: from={From}")]
    private partial void LogWithoutCertificate(System.Net.EndPoint? from);

    [LoggerMessage(1152, LogLevel.Warning, "a request for a certificate did not end: from={From} error={Error}")]
    private partial void LogBroken(System.Net.EndPoint? from, string error);

    [LoggerMessage(1153, LogLevel.Warning, "refused a certificate to a client agent: node={Node} error={Error}")]
    private partial void LogRefused(string node, string error);

    [LoggerMessage(1154, LogLevel.Information, "signed a certificate for a client agent: node={Node}")]
    private partial void LogSigned(string node);
}
