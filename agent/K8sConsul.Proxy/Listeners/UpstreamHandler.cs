using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Listeners;

/// <summary>The local listener of an explicit upstream.</summary>
internal sealed class UpstreamHandler(RouteTable upstream, Router router) : HttpListenerHandler
{
    public override bool ServesLocalApplication => true;

    public override Task ServeAsync(Connection connection) => router.ServeAsync(connection, upstream);

    public override ValueTask<LocalReply?> HandleAsync(Exchange exchange) => router.ForwardAsync(exchange, upstream);

    /// <summary>The client is the proxy's own application, so the upstream's protocol is probably set wrongly.</summary>
    public override void CountOtherProtocol(string reason) => router.CountFailure(upstream, reason);

    public override TrafficMetrics TrafficOf(Connection connection) => router.TrafficTo(upstream.Name);

    public override void Review(Connection connection)
    {
        if (upstream.Protocol == Protocol.Tcp)
        {
            connection.Drain();
        }
    }
}
