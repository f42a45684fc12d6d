using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Serving;

/// <summary>What a listener does under one configuration. A change replaces the handler, and keeps the connections.</summary>
internal abstract class ListenerHandler
{
    public bool ServesMetrics { get; init; }

    public abstract Task ServeAsync(Connection connection);

    /// <summary>Applies this configuration to a connection that was opened under an earlier one.</summary>
    public virtual void Review(Connection connection)
    {
    }
}

/// <summary>A handler that may pass connections to <see cref="HttpServer"/>.</summary>
internal abstract class HttpListenerHandler : ListenerHandler
{
    /// <summary>Its clients are outside the mesh, and are not told why a request failed.</summary>
    public virtual bool ServesOutsiders => false;

    /// <summary>A body that waits for the client restarts the idle timeout only at the <see cref="Transport.MinimumDataRate"/>.</summary>
    public virtual bool RequiresMinimumDataRate => false;

    /// <summary>Its client is the proxy's own application, which is not suspected of flooding.</summary>
    public virtual bool ServesLocalApplication => false;

    /// <inheritdoc cref="AcceptedConnection.IsRelay"/>
    public virtual bool IsRelay(Connection connection) => false;

    /// <returns>What the proxy itself must respond; null if a response was forwarded.</returns>
    public abstract ValueTask<LocalReply?> HandleAsync(Exchange exchange);

    /// <summary>Takes note that a client has sent something other than HTTP. It has no request, and so no route.</summary>
    public virtual void CountOtherProtocol(string reason)
    {
    }

    /// <summary>Where an error on this connection is counted if it has no route.</summary>
    public abstract TrafficMetrics TrafficOf(Connection connection);
}
