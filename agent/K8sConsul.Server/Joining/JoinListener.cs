using System.Net;
using System.Net.Security;
using Google.Protobuf;
using K8sConsul.Go;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Joining.Wire;
using K8sConsul.Server.Rpc;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Joining;

/// <summary>
/// Adds the <see cref="JoinProtocol"/> to the RPC port of a server that signs for client agents. Its callers have no certificate, so it
/// reads nothing from them unless the rate limit admits them and the datacenter has a join token.
/// </summary>
/// <param name="signer">Lets callers without a certificate complete the handshake, and closes their other connections.</param>
internal sealed partial class JoinListener(CertificateSigner signer, JoinExchange exchange, TimeProvider time, ILogger<JoinListener> logger)
    : IRpcTls
{
    /// <summary>It includes two waits for a leader, of <c>rpc_hold_timeout</c> each.</summary>
    internal static readonly TimeSpan ExchangeTimeout = TimeSpan.FromSeconds(20);

    private readonly JoinLimiter _limiter = new(time);

    public bool VerifiesRpcClients => signer.VerifiesRpcClients;

    public bool VerifiesRpcServers => signer.VerifiesRpcServers;

    public bool VerifiesServerHostname => signer.VerifiesServerHostname;

    public SslClientAuthenticationOptions RpcClient(string datacenter) => signer.RpcClient(datacenter);

    public SslClientAuthenticationOptions? VerifyingRpcClient(string datacenter) => signer.VerifyingRpcClient(datacenter);

    public SslServerAuthenticationOptions RpcServer()
    {
        SslServerAuthenticationOptions options = signer.RpcServer();
        options.ApplicationProtocols = [.. options.ApplicationProtocols!, JoinProtocol.Protocol];
        return options;
    }

    public ConnectionDelegate Guard(ConnectionDelegate next)
    {
        ConnectionDelegate others = signer.Guard(next);
        return connection => IsJoin(connection) ? ServeAsync(connection) : others(connection);
    }

    private static bool IsJoin(ConnectionContext connection) =>
        connection.Features.Get<ITlsApplicationProtocolFeature>() is { } tls
        && tls.ApplicationProtocol.Span.SequenceEqual(JoinProtocol.Protocol.Protocol.Span);

    private async Task ServeAsync(ConnectionContext connection)
    {
        using var deadline = new Deadline(ExchangeTimeout, time, connection.ConnectionClosed);
        var sender = (IPEndPoint)connection.RemoteEndPoint!;
        bool isAdmitted = _limiter.TryAdmit(sender.Address);
        try
        {
            JoinRefusal? refusal = isAdmitted
                ? await exchange.FindClosureAsync(deadline.Token).ConfigureAwait(false)
                : new JoinRefusal { Reason = "too many machines are joining", IsTemporary = true };
            await SendAsync(new JoinGreeting { Refusal = refusal }).ConfigureAwait(false);
            if (refusal is null)
            {
                Stream input = connection.Transport.Input.AsStream(leaveOpen: true);
                JoinRequest request = await SigningProtocol.ReadAsync(input, JoinRequest.Parser, deadline.Token).ConfigureAwait(false);
                JoinReply reply = await exchange.AnswerAsync(request, sender, deadline.Token).ConfigureAwait(false);
                if (reply.Refusal is null)
                {
                    _limiter.Refund(sender.Address);
                }

                await SendAsync(reply).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            string reason = failure is EndOfStreamException or OperationCanceledException
                ? "the machine has closed the connection"
                : GoNetError.Reason(failure);
            if (isAdmitted)
            {
                bool isLate = deadline.Token.IsCancellationRequested && !connection.ConnectionClosed.IsCancellationRequested;
                LogBroken(sender, isLate ? "i/o timeout" : reason);
            }
        }

        // A machine that has its reply may close the connection before the write completes, which is no failure. Both messages fit into
        // the connection's buffer, so a write never waits for the machine.
        Task SendAsync(IMessage message) =>
            SigningProtocol.WriteAsync(connection.Transport.Output.AsStream(leaveOpen: true), message, CancellationToken.None);
    }

    [LoggerMessage(1641, LogLevel.Warning, "a request to join did not end: from={From} error={Error}")]
    private partial void LogBroken(IPEndPoint from, string error);
}
