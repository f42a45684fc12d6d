using System.Net.Security;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Upstreams;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Listeners;

/// <summary>A listener of an ingress gateway: outside traffic enters the mesh under the gateway's identity.</summary>
internal sealed class IngressHandler(IngressListenerConfig config, Router router, ServiceContext service) : HttpListenerHandler
{
    private const int LoggedHostCharactersMax = 255;

    public override bool ServesOutsiders => true;

    public override async Task ServeAsync(Connection connection)
    {
        if (config.Protocol != Protocol.Tcp || config.Tls is not null)
        {
            connection.Listener.Unused.Add(connection);
        }

        if (config.Tls is { } policy
            && !await MeshTls.AcceptAnonymousAsync(connection.Link, config.Protocol, policy, service.Credentials, service.Runtime.Time))
        {
            return;
        }

        connection.Protocol = config.Protocol;
        if (config.Protocol != Protocol.Tcp)
        {
            await service.Runtime.Http.ServeAsync(connection);
            return;
        }

        // A TCP connection has no request to wait for.
        connection.Listener.Unused.Remove(connection);
        if (config.Hosts is [var only, ..])
        {
            await router.ServeAsync(connection, only.Upstream with { Protocol = Protocol.Tcp });
        }
        else
        {
            service.LogRefusal(connection, "the listener has no service");
        }
    }

    public override ValueTask<LocalReply?> HandleAsync(Exchange exchange)
    {
        HeaderList headers = exchange.Request.Headers;
        string host = headers.Text("host") ?? string.Empty;
        string name = new HostString(host).Host;
        if (Array.Find(config.Hosts, candidate => candidate.Matches(name) || candidate.Matches(host)) is not { } match)
        {
            exchange.Observe(service, TrafficOf(exchange.Connection));
            string cause = $"no service has the host {host[..Math.Min(host.Length, LoggedHostCharactersMax)]}";
            return new(exchange.Normalize(service.Config.Normalization) ?? LocalReply.NoRoute.Because(cause));
        }

        // One line, because applications that read only the first one would get the value that the client has chosen.
        headers.Add("X-Forwarded-For", exchange.Connection.Remote?.Address.ToString() ?? "unknown");
        headers.Join("X-Forwarded-For");
        headers.Set("X-Forwarded-Proto", exchange.Connection.Link.Stream is SslStream ? "https" : "http");
        return router.ForwardAsync(exchange, match.Upstream);
    }

    public override TrafficMetrics TrafficOf(Connection connection) => router.TrafficTo(string.Empty);

    public override void Review(Connection connection)
    {
        bool lacksTls = config.Tls is not null && connection.Link.Stream is not SslStream;
        if (connection.Protocol != Protocol.Tcp && (config.Protocol == Protocol.Tcp || lacksTls))
        {
            connection.Drain();
        }
    }
}
