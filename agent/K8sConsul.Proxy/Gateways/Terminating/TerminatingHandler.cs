using System.Security.Authentication;
using K8sConsul.Go;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Upstreams;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Gateways.Terminating;

/// <summary>
/// The listener of a terminating gateway. It chooses a linked service by the TLS server name, and leaves all further steps to that
/// service's <see cref="PublicHandler"/>.
/// </summary>
internal sealed class TerminatingHandler : HttpListenerHandler, IInboundListener
{
    private readonly TerminatingListenerConfig _config;
    private readonly ServiceContext _gateway;
    private readonly Dictionary<LinkKey, PublicHandler> _handlers;

    public TerminatingHandler(TerminatingListenerConfig config, ClusterLookup clusters, ServiceContext gateway)
    {
        _config = config;
        _gateway = gateway;
        _handlers = config.Links.Routes.ToDictionary(
            static pair => LinkKey.Of(pair.Key, pair.Value.Link.Service),
            pair => new PublicHandler(pair.Value.Link.Inbound, new LinkedTarget(pair.Value, clusters, gateway), gateway));
    }

    public override async Task ServeAsync(Connection connection)
    {
        // The service's handler removes it from there after the handshake.
        connection.Listener.Unused.Add(connection);
        using IDisposable? watch = _gateway.Runtime.MemoryGuard?.Watch(connection, () => connection.UnusedEntry is null);
        if (await ReadServerNameAsync(connection) is not { } serverName)
        {
            return;
        }

        if (!_config.Links.Routes.TryGetValue(serverName, out LinkRoute? route))
        {
            _gateway.LogRefusal(connection, $"no service is served as {serverName}: it is not linked, or the token may not read it");
        }
        else if (_gateway.Links.Leaves.GetValueOrDefault(route.Link.Service) is not { Value: not null } and var leaf)
        {
            string problem = leaf?.Problem ?? "its certificate has not arrived yet";
            _gateway.LogRefusal(connection, $"{route.Link.Service} is not served: {problem}", ProxyError.DestinationUnavailable);
        }
        else
        {
            connection.LinkKey = LinkKey.Of(serverName, route.Link.Service);
            await _handlers[connection.LinkKey].ServeAsync(connection);
        }
    }

    public PublicHandler? HandlerOf(Connection connection) => connection.LinkKey is { } key ? _handlers.GetValueOrDefault(key) : null;

    public override ValueTask<LocalReply?> HandleAsync(Exchange exchange) =>
        HandlerOf(exchange.Connection)?.HandleAsync(exchange) ?? new ValueTask<LocalReply?>(LocalReply.Denied);

    public override void Review(Connection connection)
    {
        lock (connection.ReviewLock)
        {
            if (HandlerOf(connection) is { } handler)
            {
                handler.Review(connection);
            }
            else if (connection.LinkKey is not null)
            {
                connection.Abort();
            }
        }
    }

    public override bool IsRelay(Connection connection) => HandlerOf(connection)?.IsRelay(connection) == true;

    public override TrafficMetrics TrafficOf(Connection connection) =>
        HandlerOf(connection)?.TrafficOf(connection) ?? _gateway.Runtime.Metrics.Inbound(string.Empty, _gateway.Config.Service);

    /// <returns>Null if there is none. A health check, which closes without sending anything, is not reported.</returns>
    private async Task<string?> ReadServerNameAsync(Connection connection)
    {
        using var deadline = new Deadline(_config.HandshakeTimeout, _gateway.Runtime.Time, CancellationToken.None);
        try
        {
            ReadOnlyMemory<byte> hello = await ClientHello.PeekAsync(connection.Link.Plain, deadline.Token);
            if (hello.IsEmpty)
            {
                return null;
            }

            return (ClientHello.IsHandshake(hello.Span) ? ClientHello.ServerName(hello.Span) : null)
                ?? throw new AuthenticationException("the caller sent no TLS server name");
        }
        catch (AuthenticationException failure)
        {
            _gateway.Runtime.Metrics.HandshakeFailures.WithLabels(_gateway.Config.Service).Inc();
            _gateway.LogRefusal(connection, $"TLS handshake failed: {GoNetError.Reason(failure)}", ProxyError.TlsProtocolError);
            return null;
        }
    }
}
