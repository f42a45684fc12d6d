using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Control;

/// <summary>A proxy that is defined by flags. Intentions, chains and central settings still come from the agent.</summary>
public sealed class StandaloneProxy : ProxySource
{
    private readonly string _service;
    private readonly (string Host, int Port) _listen = (string.Empty, 0);
    private readonly (string Host, int Port) _application = (string.Empty, 0);
    private readonly UpstreamDefinition[] _upstreams;

    /// <param name="listen">Empty for no public listener.</param>
    /// <param name="upstreams">Each <c>name[.service|.query]:[address:]port</c>.</param>
    /// <exception cref="FormatException">An address or upstream is malformed.</exception>
    public StandaloneProxy(string service, string listen, string application, IEnumerable<string> upstreams)
    {
        _service = service;
        _upstreams = [.. upstreams.Select(ParseUpstream)];
        if (listen.Length > 0)
        {
            _listen = (EndPoints.Split(listen).Host, EndPoints.Bind(listen).Port);
            _application = EndPoints.Split(application);
        }
    }

    /// <summary>The suffix of the ID under which the proxy registers itself; null if it does not.</summary>
    public string? RegisterId { get; init; }

    public IEnumerable<string> UpstreamDescriptions =>
        _upstreams.Select(static upstream => $"{upstream.DestinationName} => {upstream.LocalBindAddress}:{upstream.LocalBindPort}");

    internal override bool IsCheckedByAgent => false;

    /// <summary>Empty if the proxy does not register.</summary>
    private string Id => RegisterId switch
    {
        null => string.Empty,
        "" => $"{_service}-proxy",
        _ => $"{_service}-proxy-{RegisterId}",
    };

    internal override async Task<ProxyFeed> ReadAsync(ConsulClient client, string? hash, TimeSpan wait, CancellationToken cancellationToken)
    {
        IEnumerable<string> names = _upstreams.Where(IsService).Select(static upstream => upstream.DestinationName);
        ConsulRequest<byte[]> request = ProxyApi.Config(_service, names.Distinct(StringComparer.Ordinal), hash, wait);
        ProxyFeed feed = await FetchAsync(client, request, cancellationToken);
        FeedProxy proxy = feed.Service.Proxy with
        {
            DestinationServiceName = _service,
            LocalServiceAddress = _application.Host,
            LocalServicePort = _application.Port,

            // Only the flags open listeners.
            Mode = "direct",
            Expose = new(),
            Config = feed.Service.Proxy.Config
                .Where(static pair => pair.Key is not (ConfigKeys.BindAddress or ConfigKeys.BindPort or ConfigKeys.PrometheusAddress))
                .ToDictionary(StringComparer.Ordinal),
        };
        return feed with
        {
            Service = new FeedService { Id = Id, Kind = "connect-proxy", Address = _listen.Host, Port = _listen.Port, Proxy = proxy },
            Upstreams =
            [
                .. from flag in _upstreams
                   let central = feed.Upstreams.FirstOrDefault(
                       u => IsService(flag) && u.Upstream.DestinationName == flag.DestinationName) ?? new()
                   select central with { Upstream = flag with { Config = central.Upstream.Config } },
            ],
        };
    }

    /// <summary>Keeps the proxy in the catalog, with a TTL check, until it is stopped.</summary>
    internal override async Task AnnounceAsync(AgentSession session, Func<CheckUpdate> health, CancellationToken stop)
    {
        if (RegisterId is null)
        {
            return;
        }

        string id = Id;
        var own = new OwnRegistration(id);
        var registration = new ServiceRegistration
        {
            Kind = "connect-proxy",
            ID = id,
            Name = $"{_service}-proxy",
            Address = _listen.Host is "0.0.0.0" or "::" ? null : _listen.Host,
            Port = _listen.Port,
            Proxy = new ServiceProxy { DestinationServiceName = _service },
            Check = new CheckRegistration { CheckID = $"{id}-ttl", Name = "proxy heartbeat", TTL = "30s", Status = "passing" },
        };
        var watch = new AgentWatch("registration", session) { Interval = HeartbeatInterval };
        await watch.RunAsync(
            async (client, isFresh, cancellationToken) =>
            {
                if (isFresh)
                {
                    await client.SendAsync(AgentApi.RegisterService(own.Mark(registration)), cancellationToken);
                }

                // Also right after registering: only an updated status survives a restart of the agent.
                await SendHeartbeatAsync(watch, client, $"{id}-ttl", health(), cancellationToken);
            },
            stop);
        await own.DeregisterAsync(session);
    }

    private static bool IsService(UpstreamDefinition upstream) => upstream.DestinationType != UpstreamDefinition.PreparedQuery;

    private static UpstreamDefinition ParseUpstream(string text)
    {
        if (text.Split(':', 2) is not [{ Length: > 0 } destination, string bind])
        {
            throw new FormatException($"Upstream value should be name:addr in \"{text}\"");
        }

        (string name, string type) = destination.Split('.') switch
        {
            [string only] => (only, "service"),
            [.. var labels, "service" or ""] => (string.Join('.', labels), "service"),
            [.. var labels, "query"] => (string.Join('.', labels), UpstreamDefinition.PreparedQuery),
            _ => throw new FormatException($"Upstream type must be blank, 'service', or 'query' in \"{text}\""),
        };
        bind = bind.Contains(':', StringComparison.Ordinal) ? bind : ":" + bind;
        return new UpstreamDefinition
        {
            DestinationType = type,
            DestinationName = name,
            LocalBindAddress = EndPoints.Split(bind).Host,
            LocalBindPort = EndPoints.Bind(bind).Port,
        };
    }
}
