using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using K8sConsul.Grpc.Net;
using K8sConsul.Logging;
using K8sConsul.Server.Rpc;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.RpcServer;

/// <summary>
/// Recognises HashiCorp's agents when they connect to the RPC port, and responds to their requests with an error in their own protocol.
/// Requests are discarded without being decoded, and the response is a constant, so callers need no certificate.
/// </summary>
internal sealed partial class HashiCorpConnections(IRpcTls? tls, TimeProvider time, ILogger<HashiCorpConnections> logger)
{
    // A yamux frame begins with: version 0, type, flags (2 bytes), stream ID (4), length (4).
    private const int FrameHeaderBytes = 12;
    private const byte DataFrame = 0;
    private const byte WindowFrame = 1;
    private const byte PingFrame = 2;
    private const byte SynFlag = 1;
    private const byte AckFlag = 2;

    /// <summary>The caller reads the response only after it has sent its whole request.</summary>
    private const uint WindowBytes = 16 * 1024 * 1024;

    private const int LoggedAddressesMax = 256;

    private static readonly TimeSpan ConnectionLifetime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);
    private static readonly byte[] _error = HashiCorpRpc.ErrorResponse($"this server runs K8sConsul. {HashiCorpRpc.Advice}");

    private readonly Lock _gate = new();
    private readonly HashSet<IPAddress?> _logged = [];
    private long _loggedSince = time.GetTimestamp();

    public ConnectionDelegate Guard(ConnectionDelegate next) => async connection =>
    {
        // Our own connections begin with HTTP/2's preface or a TLS record. Both first bytes are above HashiCorp's protocol selectors.
        bool hasSelector = await FirstByte.PeekAsync(connection, connection.ConnectionClosed).ConfigureAwait(false)
            <= HashiCorpRpc.AnonymousTls;
        await (hasSelector ? RejectAsync(connection) : next(connection)).ConfigureAwait(false);
    };

    private async Task RejectAsync(ConnectionContext connection)
    {
        CancellationToken stopping =
            connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        using var lifetime = new CancellationTokenSource(ConnectionLifetime, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(lifetime.Token, stopping);
        try
        {
            await using var stream = new DuplexPipeStream(connection.Transport);
            byte selector = await ReadByteAsync(stream, ended.Token).ConfigureAwait(false);
            if (await FirstByte.PeekAsync(connection, ended.Token).ConfigureAwait(false) is { } second && IsHashiCorp(selector, second))
            {
                Report((connection.RemoteEndPoint as IPEndPoint)?.Address);
                await RespondAsync(stream, selector, ended.Token).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException or AuthenticationException)
        {
            LogClosed(connection.RemoteEndPoint, failure.Message);
        }
    }

    private static bool IsHashiCorp(byte selector, byte second) => selector switch
    {
        HashiCorpRpc.Plain or HashiCorpRpc.Snapshot => HashiCorpRpc.IsMap(second),
        HashiCorpRpc.Raft => second <= 4, // The type of a Raft message.
        HashiCorpRpc.Multiplexed => second == 0,
        HashiCorpRpc.Tls or HashiCorpRpc.AnonymousTls => second == HashiCorpRpc.TlsHandshakeRecord,
        _ => false,
    };

    private Task RespondAsync(Stream stream, byte selector, CancellationToken cancellationToken) => selector switch
    {
        HashiCorpRpc.Tls or HashiCorpRpc.AnonymousTls when tls is not null && stream is not SslStream =>
            RespondOverTlsAsync(stream, selector, tls.RpcServer(), cancellationToken),
        HashiCorpRpc.Multiplexed => RespondToStreamsAsync(stream, cancellationToken),
        HashiCorpRpc.Plain or HashiCorpRpc.Snapshot => stream.WriteAsync(_error, cancellationToken).AsTask(),
        _ => Task.CompletedTask,
    };

    private async Task RespondOverTlsAsync(
        Stream stream, byte selector, SslServerAuthenticationOptions options, CancellationToken cancellationToken)
    {
        options.ClientCertificateRequired = false;
        options.RemoteCertificateValidationCallback = null;
        options.AllowTlsResume = false;
        await using var secured = new SslStream(stream, leaveInnerStreamOpen: true);
        await secured.AuthenticateAsServerAsync(options, cancellationToken).ConfigureAwait(false);
        byte first = await ReadByteAsync(secured, cancellationToken).ConfigureAwait(false);
        await RespondAsync(secured, selector == HashiCorpRpc.Tls ? first : HashiCorpRpc.Plain, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>One response per stream is enough: the caller closes a stream after an error.</summary>
    private static async Task RespondToStreamsAsync(Stream stream, CancellationToken cancellationToken)
    {
        byte[] buffer = new byte[4096];
        while (true)
        {
            await stream.ReadExactlyAsync(buffer.AsMemory(0, FrameHeaderBytes), cancellationToken).ConfigureAwait(false);
            byte type = buffer[1];
            uint id = BinaryPrimitives.ReadUInt32BigEndian(buffer.AsSpan(4));
            uint length = BinaryPrimitives.ReadUInt32BigEndian(buffer.AsSpan(8));
            if (buffer[0] != 0 || type > PingFrame)
            {
                return;
            }

            if ((buffer[3] & SynFlag) != 0)
            {
                byte[] response = type == PingFrame
                    ? Frame(PingFrame, AckFlag, id, length)
                    : [.. Frame(WindowFrame, AckFlag, id, WindowBytes), .. Frame(DataFrame, 0, id, (uint)_error.Length), .. _error];
                await stream.WriteAsync(response, cancellationToken).ConfigureAwait(false);
            }

            for (long left = type == DataFrame ? length : 0; left > 0; left -= buffer.Length)
            {
                Memory<byte> discarded = buffer.AsMemory(0, (int)Math.Min(left, buffer.Length));
                await stream.ReadExactlyAsync(discarded, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static byte[] Frame(byte type, byte flags, uint id, uint length)
    {
        byte[] header = new byte[FrameHeaderBytes];
        (header[1], header[3]) = (type, flags);
        BinaryPrimitives.WriteUInt32BigEndian(header.AsSpan(4), id);
        BinaryPrimitives.WriteUInt32BigEndian(header.AsSpan(8), length);
        return header;
    }

    private static async Task<byte> ReadByteAsync(Stream stream, CancellationToken cancellationToken)
    {
        byte[] one = new byte[1];
        await stream.ReadExactlyAsync(one, cancellationToken).ConfigureAwait(false);
        return one[0];
    }

    /// <summary>Logs each address once per interval, because the caller keeps retrying.</summary>
    private void Report(IPAddress? from)
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_loggedSince) > LogInterval)
            {
                _logged.Clear();
                _loggedSince = time.GetTimestamp();
            }

            if (_logged.Count < LoggedAddressesMax && _logged.Add(from))
            {
                LogRejected(from);
            }
        }
    }

    [LoggerMessage(
        LogEvents.HashiCorpRpcRejected,
        LogLevel.Error,
        "rejected RPC from an agent that runs HashiCorp's Consul. " + HashiCorpRpc.Advice + ": from={From}")]
    private partial void LogRejected(IPAddress? from);

    [LoggerMessage(1147, LogLevel.Debug, "closed a connection in another RPC protocol: from={From} reason={Reason}")]
    private partial void LogClosed(EndPoint? from, string reason);
}
