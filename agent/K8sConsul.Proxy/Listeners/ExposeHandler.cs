using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;

namespace K8sConsul.Proxy.Listeners;

/// <summary>Serves one exact path of the application without TLS and intentions, for health checks and scrapers.</summary>
internal sealed class ExposeHandler(ExposeListenerConfig config, Application application, ProxyRuntime runtime) : HttpListenerHandler
{
    public override Task ServeAsync(Connection connection) => runtime.Http.ServeAsync(connection);

    public override async ValueTask HandleAsync(Exchange exchange)
    {
        // An upgraded connection would no longer be limited to the path.
        LocalReply? refusal = exchange.Normalize(options: null)
            ?? (exchange.View.Path.SequenceEqual(config.Path) && !exchange.IsUpgrade ? null : LocalReply.NoRoute);
        await exchange.ReplyAsync(refusal ?? exchange.ReplyTo(await application.SendAsync(exchange, config.Protocol)));
    }
}
