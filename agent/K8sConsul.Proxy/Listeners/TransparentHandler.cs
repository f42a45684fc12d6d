using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Listeners;

/// <summary>Takes the application's redirected connections, and picks the upstream by the address that was dialed.</summary>
internal sealed class TransparentHandler(TransparentListenerConfig config, Router router, ServiceContext service) : HttpListenerHandler
{
    public override bool ServesLocalApplication => true;

    public override async Task ServeAsync(Connection connection)
    {
        ProxyRuntime runtime = service.Runtime;
        connection.OriginalDestination = runtime.OriginalDestination(connection.Link.Socket);
        if (connection.OriginalDestination is not { } dialed)
        {
            service.LogRefusal(connection, "the connection was not redirected");
        }
        else if (UpstreamOf(connection) is { } upstream)
        {
            await router.ServeAsync(connection, upstream);
        }
        else if (!await router.TryRelayDirectlyAsync(connection, dialed.Address))
        {
            connection.LeavesMesh = true;
            connection.Listener.Handler.Review(connection);
            connection.Aborted.ThrowIfCancellationRequested();
            using Link outside = await Link.ConnectAsync(dialed, RouteCompiler.DefaultConnectTimeout, runtime.Time, connection.Aborted);
            runtime.Links.Watch(outside);
            await service.RelayAsync(connection, outside, runtime.Metrics.Outbound(service.Config.Service, string.Empty));
        }
    }

    public override ValueTask<LocalReply?> HandleAsync(Exchange exchange) => UpstreamOf(exchange.Connection) is { } upstream
        ? router.ForwardAsync(exchange, upstream)
        : new ValueTask<LocalReply?>(LocalReply.NoInstance.Because($"{exchange.Connection.OriginalDestination} is no longer an upstream"));

    public override TrafficMetrics TrafficOf(Connection connection) => router.TrafficTo(UpstreamOf(connection)?.Name ?? string.Empty);

    public override void Review(Connection connection)
    {
        if (connection.LeavesMesh && config.MeshOnly)
        {
            service.LogRefusal(connection, $"{connection.OriginalDestination} is no upstream, and MeshDestinationsOnly is set");
            connection.Abort();
        }
        else if (connection.Protocol != Protocol.Tcp && UpstreamOf(connection) is null or { Protocol: Protocol.Tcp })
        {
            connection.Drain();
        }
    }

    private RouteTable? UpstreamOf(Connection connection) =>
        connection.OriginalDestination is { } dialed ? config.Upstreams.GetValueOrDefault(dialed.Address) : null;
}
