using System.Net.Security;
using System.Security.Authentication;
using K8sConsul.Go;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Upstreams;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Listeners;

/// <summary>A listener of an ingress or API gateway: outside traffic enters the mesh under the gateway's identity.</summary>
internal abstract class EdgeHandler(Protocol protocol, bool usesTls, EdgeSettings settings, Router router, ServiceContext service)
    : HttpListenerHandler
{
    private const int LoggedHostCharactersMax = 255;

    public override bool ServesOutsiders => true;

    protected Router Router => router;

    protected ServiceContext Service => service;

    /// <summary>Null if the listener takes any number.</summary>
    protected virtual int? ConnectionsMax => settings.ConnectionsMax;

    /// <summary>The steps of a connection, in their order.</summary>
    public override async Task ServeAsync(Connection connection)
    {
        using IDisposable? watch = service.Runtime.MemoryGuard?.Watch(connection);

        // 1. Learn the client's address, before the limits count the connection under it.
        bool hasHeader = settings.UsesProxyProtocol && TrustedForwarding.IsFromProxy(connection, settings.TrustedProxies);
        if (hasHeader && !await ReadProxyHeaderAsync(connection))
        {
            return;
        }

        // 2. Take a place, before the handshake, which is expensive.
        using IDisposable? place = ConnectionsMax is { } countMax ? TakePlace(connection, countMax) : null;
        if (place is null && ConnectionsMax is not null)
        {
            return;
        }

        // 3. Count it as unused until its first request, and make the handshake.
        if (protocol != Protocol.Tcp || usesTls)
        {
            connection.Listener.Unused.Add(connection);
        }

        if ((usesTls ? await HandshakeAsync(connection) : protocol) is not { } chosen)
        {
            return;
        }

        // 4. Serve its requests, or relay its bytes.
        connection.Protocol = chosen;
        await (chosen == Protocol.Tcp ? RelayAsync(connection) : HttpServer.ServeAsync(connection));
    }

    public override TrafficMetrics TrafficOf(Connection connection) => router.TrafficTo(string.Empty);

    public override void Review(Connection connection)
    {
        bool lacksTls = usesTls && connection.Link.Stream is not SslStream;
        if (connection.Protocol != Protocol.Tcp && (protocol == Protocol.Tcp || lacksTls))
        {
            connection.Drain();
        }
    }

    /// <summary>A host name that a client has chosen, made fit for the log.</summary>
    protected static string Excerpt(ReadOnlySpan<char> host) =>
        new([.. host[..Math.Min(host.Length, LoggedHostCharactersMax)].ToArray().Select(static c => c is > ' ' and <= '~' ? c : '?')]);

    /// <summary>The first step of a request, so that even one that is refused is logged with its client and its ID.</summary>
    protected void IdentifyClient(Exchange exchange)
    {
        if (settings.TrustedProxies is { } trusted)
        {
            TrustedForwarding.Apply(exchange, trusted);
        }

        if (settings.GeneratesRequestId)
        {
            bool isFromProxy = TrustedForwarding.IsFromProxy(exchange.Connection, settings.TrustedProxies);
            RequestIds.Ensure(exchange.Request.Headers, keepsGiven: isFromProxy, service.Runtime.Random);
        }
    }

    /// <summary>Makes the handshake, or leaves it to the backend. The connection has its server name.</summary>
    /// <param name="hello">Valid until the connection is read.</param>
    /// <returns>How the connection is served.</returns>
    /// <exception cref="AuthenticationException">The client is refused.</exception>
    protected abstract Task<Protocol> AcceptTlsAsync(
        Connection connection, ReadOnlyMemory<byte> hello, CancellationToken cancellationToken);

    /// <summary>Whether the route of a TCP connection allows its client's address.</summary>
    protected virtual bool Admits(Connection connection) => true;

    /// <summary>Where a connection to a TCP listener goes; null if nowhere.</summary>
    protected abstract RouteTable? UpstreamOf(Connection connection);

    /// <returns>False if the connection ends without a valid one.</returns>
    private async Task<bool> ReadProxyHeaderAsync(Connection connection)
    {
        using var deadline = new Deadline(MeshTls.HandshakeTimeout, service.Runtime.Time, CancellationToken.None);
        connection.Listener.Unused.Add(connection);
        try
        {
            if (await ProxyProtocol.ReadAsync(connection.Link.Plain, deadline.Token) is { } header)
            {
                connection.Accept(header);
            }
        }
        catch (InvalidDataException failure)
        {
            service.LogRefusal(connection, $"PROXY protocol: {failure.Message}", ProxyError.RequestError);
        }
        catch (OperationCanceledException) when (deadline.Token.IsCancellationRequested)
        {
            service.LogRefusal(connection, "PROXY protocol: no header arrived in time", ProxyError.RequestError);
        }
        finally
        {
            connection.Listener.Unused.Remove(connection);
        }

        return connection.ProxyHeader is not null;
    }

    /// <returns>Null if the connection is refused.</returns>
    private IDisposable? TakePlace(Connection connection, int countMax)
    {
        IDisposable? place = connection.Listener.Admitted.TryAddClient(connection, countMax, out Connection? displaced);
        if (displaced is not null)
        {
            service.LogRefusal(displaced, "the port has too many connections, and this one made room", ProxyError.ConnectionLimitReached);
        }

        if (place is null)
        {
            service.LogRefusal(connection, "the port has too many connections", ProxyError.ConnectionLimitReached);
        }

        return place;
    }

    /// <returns>Null if the connection ends. A TCP health check closes without a ClientHello, and is no failure.</returns>
    private async Task<Protocol?> HandshakeAsync(Connection connection)
    {
        using var deadline = new Deadline(MeshTls.HandshakeTimeout, service.Runtime.Time, CancellationToken.None);
        try
        {
            ReadOnlyMemory<byte> hello = await ClientHello.PeekAsync(connection.Link.Plain, deadline.Token);
            if (hello.IsEmpty)
            {
                return null;
            }

            if (!ClientHello.IsHandshake(hello.Span))
            {
                throw new AuthenticationException("the client has sent plain text");
            }

            // SslStream's own reading of the name decodes "xn--", and fails for a hello in several records.
            connection.ServerName = ClientHello.ServerName(hello.Span);
            Protocol chosen = await AcceptTlsAsync(connection, hello, deadline.Token);

            // A gateway has many clients, and most of them are idle.
            connection.Link.ReleaseBuffersWhenIdle();
            return chosen;
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            service.Runtime.Metrics.HandshakeFailures.WithLabels(service.Config.Service).Inc();
            string reason = GoNetError.Reason(failure);
            service.LogRefusal(connection, $"TLS handshake: {reason}", ProxyError.TlsProtocolError);
            return null;
        }
    }

    private Task RelayAsync(Connection connection)
    {
        // A TCP connection has no request to wait for.
        connection.Listener.Unused.Remove(connection);
        if (!Admits(connection))
        {
            service.LogRefusal(connection, "the route does not allow the address", ProxyError.RequestDenied);
            return Task.CompletedTask;
        }

        if (UpstreamOf(connection) is { } upstream)
        {
            return router.ServeAsync(connection, upstream with { Protocol = Protocol.Tcp });
        }

        service.LogRefusal(connection, "the listener has no service");
        return Task.CompletedTask;
    }
}
