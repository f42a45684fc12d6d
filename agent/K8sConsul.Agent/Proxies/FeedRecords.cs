using System.Collections.ObjectModel;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Proxies;

/// <summary>Converts a registration to the records of a <see cref="ProxyFeed"/>.</summary>
internal static class FeedRecords
{
    public static FeedService Of(ServiceRecord service) => new()
    {
        Id = service.Id,
        Kind = service.Kind,
        Service = service.Service,
        Address = service.Address,
        Port = service.Port,
        Tags = service.Tags,
        Meta = service.Meta?.ToDictionary(StringComparer.Ordinal) ?? [],
        Proxy = Of(service.Proxy ?? ProxyRecord.Empty),
    };

    public static UpstreamDefinition Of(UpstreamRecord upstream) => new()
    {
        DestinationType = upstream.DestinationType,
        DestinationName = upstream.DestinationName,
        Datacenter = upstream.Datacenter,
        LocalBindAddress = upstream.LocalBindAddress,
        LocalBindPort = upstream.LocalBindPort,
        LocalBindSocketPath = upstream.LocalBindSocketPath,
        LocalBindSocketMode = upstream.LocalBindSocketMode,
        Config = ConfigOf(upstream.ConfigJson),
        MeshGateway = new() { Mode = upstream.MeshGateway.Mode },
    };

    private static FeedProxy Of(ProxyRecord proxy) => new()
    {
        DestinationServiceName = proxy.DestinationServiceName,
        DestinationServiceId = proxy.DestinationServiceId,
        LocalServiceAddress = proxy.LocalServiceAddress,
        LocalServicePort = proxy.LocalServicePort,
        LocalServiceSocketPath = proxy.LocalServiceSocketPath,
        Mode = proxy.Mode,
        MutualTlsMode = proxy.MutualTlsMode,
        Config = ConfigOf(proxy.ConfigJson),
        Upstreams = [.. proxy.Upstreams.Select(Of)],
        MeshGateway = new() { Mode = proxy.MeshGateway.Mode },
        TransparentProxy = Of(proxy.TransparentProxy ?? TransparentProxyRecord.Empty),
        Expose = new() { Checks = proxy.Expose.Checks, Paths = [.. proxy.Expose.Paths.Select(Of)] },
        AccessLogs = Of(proxy.AccessLogs ?? AccessLogsRecord.Empty),
    };

    private static TransparentProxyConfig Of(TransparentProxyRecord settings) =>
        new() { OutboundListenerPort = settings.OutboundListenerPort, DialedDirectly = settings.DialedDirectly };

    private static ExposePath Of(ExposePathRecord path) => new()
    {
        ListenerPort = path.ListenerPort,
        Path = path.Path,
        LocalPathPort = path.LocalPathPort,
        Protocol = path.Protocol,
        ParsedFromCheck = path.ParsedFromCheck,
    };

    private static AccessLogsConfig Of(AccessLogsRecord logs) => new()
    {
        Enabled = logs.Enabled,
        DisableListenerLogs = logs.DisableListenerLogs,
        Type = logs.Type,
        Path = logs.Path,
        JsonFormat = logs.JsonFormat,
        TextFormat = logs.TextFormat,
    };

    private static IReadOnlyDictionary<string, object?> ConfigOf(string json)
    {
        try
        {
            object? tree = json.Length > 0 ? MeshJson.ParseTree(Encoding.UTF8.GetBytes(json)) : null;
            return tree as IReadOnlyDictionary<string, object?> ?? ReadOnlyDictionary<string, object?>.Empty;
        }
        catch (MeshFormatException failure)
        {
            throw ApiRefusedException.BadRequest($"The registration has a Config that cannot be read: {failure.Message}");
        }
    }
}
