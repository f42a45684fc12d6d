using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Listeners;

/// <summary>The local listener of an explicit upstream.</summary>
internal sealed class UpstreamHandler(RouteTable upstream, Router router) : HttpListenerHandler
{
    public override Task ServeAsync(Connection connection) => router.ServeAsync(connection, upstream);

    public override ValueTask HandleAsync(Exchange exchange) => router.ForwardAsync(exchange, upstream);

    public override void Review(Connection connection)
    {
        if (upstream.Protocol == Protocol.Tcp)
        {
            connection.Drain();
        }
    }
}
