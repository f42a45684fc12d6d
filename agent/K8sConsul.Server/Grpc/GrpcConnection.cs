using System.Net.Security;
using System.Net.Sockets;
using Grpc.Net.Client;
using K8sConsul.Go;
using K8sConsul.Grpc.Net;
using K8sConsul.Posix;
using K8sConsul.Timing;

namespace K8sConsul.Grpc;

/// <summary>How a channel connects to its peer. The connection is made at the first call, and again whenever it was lost.</summary>
public sealed record GrpcConnection
{
    /// <summary>IPPROTO_TCP and TCP_USER_TIMEOUT of Linux, for which .NET has no names.</summary>
    private const int IpProtocolTcp = 6;
    private const int TcpUserTimeout = 18;

    /// <summary>Bytes a peer may send on a stream before we read: room for snapshots over long links.</summary>
    public const int StreamWindowBytes = 1024 * 1024;

    /// <summary>Largest message received or sent. Default 4 MiB, as in gRPC elsewhere.</summary>
    public int MessageBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// TLS when set. Called for each connection, so that certificates can be changed while running. The target host is the name that the
    /// certificate is checked for, by default the channel's host.
    /// </summary>
    public Func<SslClientAuthenticationOptions>? Tls { get; init; }

    /// <summary>Longest wait for TCP and TLS. Default 10 s. A call's own deadline may be shorter.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The connection is given up when what was sent stays without TCP's acknowledgement for this long. Default null: as the system has it, a
    /// quarter of an hour with ever longer pauses between attempts. Lower: found sooner after a network was cut and mended. Linux only (TCP_USER_TIMEOUT).
    /// </summary>
    public TimeSpan? UnacknowledgedMax { get; init; }

    /// <summary>
    /// While calls are open, a PING is sent when nothing was heard for this long, and the connection is given up when there is no answer for
    /// as long again. Default 10 s; infinite switches it off.
    /// </summary>
    public TimeSpan KeepAlivePingDelay { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The PINGs are sent without open calls too. Otherwise the first call after a network was cut and mended may be sent on a connection that the peer
    /// has given up, and fails.
    /// </summary>
    public bool PingsWhenIdle { get; init; }

    /// <summary>
    /// Sent as the <c>grpc-timeout</c> of each call; default none. It only informs the peer. <see cref="GrpcDeadline"/> ends the call.
    /// </summary>
    public TimeSpan? AnnouncedTimeout { get; init; }

    /// <summary>Chooses the addresses of the host. Default null: all that the system's resolver returns.</summary>
    public HostResolver? Resolver { get; init; }

    /// <summary>
    /// The full names of the methods whose calls each get a connection without HTTP/2 (<see cref="DirectStream"/>). That suits streams that
    /// stay open and carry many small messages. Default none.
    /// </summary>
    public IReadOnlyList<string> DirectMethods { get; init; } = [];

    /// <summary>A channel that connects in this way. <see cref="GrpcFailure"/> tells why a call of it failed.</summary>
    /// <param name="host">A name or an IP literal, IPv6 without brackets.</param>
    /// <param name="port">1 to 65535.</param>
    /// <param name="time">For the timeouts of connecting. The PINGs use the system's clock, because .NET takes no other.</param>
    public GrpcChannel Open(string host, int port, TimeProvider time)
    {
        SocketsHttpHandler sockets = new()
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
            EnableMultipleHttp2Connections = true,
            InitialHttp2StreamWindowSize = StreamWindowBytes,
            KeepAlivePingDelay = KeepAlivePingDelay,
            KeepAlivePingTimeout = TimeSpan.FromSeconds(10),
            KeepAlivePingPolicy = PingsWhenIdle ? HttpKeepAlivePingPolicy.Always : HttpKeepAlivePingPolicy.WithActiveRequests,
            PooledConnectionIdleTimeout = TimeSpan.FromMinutes(5),
            ConnectCallback = (context, stop) =>
                ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, isDirect: false, time, stop),
        };
        HttpMessageHandler handler = DirectMethods.Count > 0 ? new DirectCallHandler(this, time, sockets) : sockets;
        if (AnnouncedTimeout is { } timeout)
        {
            handler = new TimeoutHeader(timeout, handler);
        }

        var address = new UriBuilder(Tls is null ? "http" : "https", GoIp.WithoutLeadingZeros(host), port);
        return GrpcChannel.ForAddress(address.Uri, new GrpcChannelOptions
        {
            HttpHandler = new NonGrpcAnswers(handler),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = MessageBytesMax,
            MaxSendMessageSize = MessageBytesMax,
        });
    }

    /// <exception cref="HttpRequestException">The <see cref="ConnectTimeout"/> has passed.</exception>
    internal async ValueTask<Stream> ConnectAsync(string host, int port, bool isDirect, TimeProvider time, CancellationToken stop)
    {
        using var deadline = new Deadline(ConnectTimeout, time, stop);
        try
        {
            return await DialAsync(host, port, isDirect, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw TimedOut();
        }
    }

    internal static HttpRequestException TimedOut() => new("the peer did not accept the connection in time", new TimeoutException());

    private async ValueTask<Stream> DialAsync(string host, int port, bool isDirect, CancellationToken stop)
    {
        host = host.Trim('[', ']');
        SslClientAuthenticationOptions? tls = Tls is null ? null : TlsDialer.Copy(Tls());
        Socket socket = await GoDialer.ConnectAsync(host, port, Resolver, stop).ConfigureAwait(false);
        if (isDirect)
        {
            TcpKeepAlive.Enable(socket);
        }

        if (UnacknowledgedMax is { } longest && HostSystem.UsesLinuxCalls)
        {
            socket.SetRawSocketOption(IpProtocolTcp, TcpUserTimeout, BitConverter.GetBytes((int)longest.TotalMilliseconds));
        }

        NetworkStream stream = new(socket, ownsSocket: true);
        if (tls is null)
        {
            return stream;
        }

        tls.ApplicationProtocols = [SslApplicationProtocol.Http2];
        tls.TargetHost ??= host;

        // The handler takes an SslStream as it is, so that the reason for a refused certificate stays ours to tell.
        return await TlsDialer.AuthenticateAsync(stream, tls, stop).ConfigureAwait(false);
    }
}
