using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Listeners;

/// <summary>The application of a sidecar, at the port that the caller has asked for.</summary>
internal sealed class SidecarTarget(
    PublicListenerConfig config, IReadOnlyDictionary<ApplicationConfig, Application> applications, ServiceContext service) : IInboundTarget
{
    public string Name { get; } = service.Config.Service;

    public Credentials Credentials => service.Credentials;

    public async Task ConnectAsync(Connection connection, Func<Link, Task> use)
    {
        Application application =
            ApplicationOf(connection) ?? throw new ConnectException(NotTargeted(connection), ProxyError.DestinationNotFound);
        using Link local = await application.ConnectAsync(connection.Aborted);
        await use(local);
    }

    public ValueTask<Outcome> SendAsync(Exchange exchange, Protocol protocol) => ApplicationOf(exchange.Connection) is { } application
        ? application.SendAsync(exchange, protocol)
        : new(new Outcome(OutcomeKind.Failed, LocalReply.Unreachable.Because(NotTargeted(exchange.Connection)), Result: null));

    private static string NotTargeted(Connection connection) =>
        $"port {connection.Caller?.TargetPort} is the proxy's own, or no Service targets it";

    /// <returns>Null if the caller asked for a port that no Kubernetes Service targets, or on which this process listens.</returns>
    private Application? ApplicationOf(Connection connection) => connection.Caller?.TargetPort switch
    {
        null => applications[config.Application],
        int port when config.TargetPorts.TryGetValue(port, out ApplicationConfig? target) && !service.Runtime.OwnPorts.Contains(port) =>
            applications[target],
        _ => null,
    };
}
