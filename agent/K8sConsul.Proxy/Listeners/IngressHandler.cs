using System.Net.Security;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Upstreams;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Listeners;

/// <summary>A listener of an ingress gateway: outside traffic enters the mesh under the gateway's identity.</summary>
internal sealed class IngressHandler(IngressListenerConfig config, Router router, ServiceContext service) : HttpListenerHandler
{
    public override async Task ServeAsync(Connection connection)
    {
        if (config.Tls is { } policy
            && !await MeshTls.AcceptAnonymousAsync(connection.Link, config.Protocol, policy, service.Credentials, service.Runtime.Time))
        {
            return;
        }

        connection.Protocol = config.Protocol;
        if (config.Protocol != Protocol.Tcp)
        {
            await service.Runtime.Http.ServeAsync(connection);
        }
        else if (config.Hosts is [var only, ..])
        {
            await router.ServeAsync(connection, only.Upstream with { Protocol = Protocol.Tcp });
        }
        else
        {
            service.LogRefusal(connection, "the listener has no service");
        }
    }

    public override ValueTask HandleAsync(Exchange exchange)
    {
        IHeaderDictionary headers = exchange.Context.Request.Headers;
        var host = new HostString(headers.Host.ToString());
        string name = host.Host;
        if (Array.Find(config.Hosts, candidate => candidate.Matches(name) || candidate.Matches(host.Value)) is not { } match)
        {
            exchange.Observe(service, service.Runtime.Metrics.Outbound(service.Config.Service, string.Empty));
            return new ValueTask(exchange.ReplyAsync(exchange.Normalize(service.Config.Normalization) ?? LocalReply.NoRoute));
        }

        headers.Append("X-Forwarded-For", exchange.Connection.Remote?.Address.ToString());
        headers["X-Forwarded-Proto"] = exchange.Connection.Link.Stream is SslStream ? "https" : "http";
        return router.ForwardAsync(exchange, match.Upstream);
    }

    public override void Review(Connection connection)
    {
        bool lacksTls = config.Tls is not null && connection.Link.Stream is not SslStream;
        if (connection.Protocol != Protocol.Tcp && (config.Protocol == Protocol.Tcp || lacksTls))
        {
            connection.Drain();
        }
    }
}
