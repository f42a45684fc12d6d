using K8sConsul.Proxy.Http;

namespace K8sConsul.Proxy.Listeners;

/// <summary>What a listener does under one configuration. A change replaces the handler, and keeps the connections.</summary>
internal abstract class ListenerHandler
{
    public abstract Task ServeAsync(Connection connection);

    /// <summary>Applies this configuration to a connection that was opened under an earlier one.</summary>
    public virtual void Review(Connection connection)
    {
    }
}

/// <summary>A handler that may pass connections to <see cref="HttpServer"/>.</summary>
internal abstract class HttpListenerHandler : ListenerHandler
{
    public abstract ValueTask HandleAsync(Exchange exchange);
}
