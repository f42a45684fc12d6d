using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Catalog;

/// <summary>Merges <c>proxy-defaults</c> and <c>service-defaults</c> into a proxy's registration. Pure; agents use it too.</summary>
public sealed class CentralConfig(IConfigEntries entries)
{
    internal const string Parameter = "merge-central-config";

    private readonly ProxyDefaultsEntry _global = entries.ProxyDefaults() ?? new();

    /// <summary>The service whose identity and settings a proxy or gateway has; null for other instances.</summary>
    public static string? SubjectOf(ServiceRecord instance) => instance.Kind switch
    {
        "connect-proxy" => instance.MeshName,
        "api-gateway" or "ingress-gateway" or "terminating-gateway" or "mesh-gateway" => instance.Service,
        _ => null,
    };

    /// <summary>Merges in this order, and later values win: <c>proxy-defaults</c>, <c>service-defaults</c>, the registration.</summary>
    public ServiceRecord Merge(ServiceRecord instance)
    {
        if (SubjectOf(instance) is not { } service)
        {
            return instance;
        }

        ProxyRecord own = instance.Proxy ?? ProxyRecord.Empty;
        ServiceDefaultsEntry defaults = DefaultsOf(service);
        return instance with
        {
            Proxy = own with
            {
                ConfigJson = ConfigOf(defaults).Under(own.ConfigJson),
                Mode = ModeOf(service, own.Mode),
                MutualTlsMode = Last(_global.MutualTlsMode, defaults.MutualTlsMode, own.MutualTlsMode),
                MeshGateway = new() { Mode = Last(_global.MeshGateway.Mode, defaults.MeshGateway.Mode, own.MeshGateway.Mode) },
                TransparentProxy = Inherit(Inherit(own.TransparentProxy, defaults.TransparentProxy), _global.TransparentProxy),
                Expose = Inherit(Inherit(own.Expose, defaults.Expose), _global.Expose),
                AccessLogs = Inherit(own.AccessLogs, _global.AccessLogs),
                Upstreams = [.. own.Upstreams.Select(upstream => Merge(instance, upstream))],
            },
        };
    }

    /// <summary>
    /// Merges in this order, and later values win: the global protocol, the upstream's <c>service-defaults</c>, the caller's
    /// <c>UpstreamConfig.Defaults</c>, the caller's <c>Overrides</c>, the upstream in the registration.
    /// </summary>
    /// <param name="caller">The calling proxy as it was registered, without central configuration.</param>
    public UpstreamRecord Merge(ServiceRecord caller, UpstreamRecord upstream)
    {
        if (upstream.DestinationType == "prepared_query" || SubjectOf(caller) is not { } service)
        {
            return upstream;
        }

        ServiceDefaultsEntry defaults = DefaultsOf(service);
        UpstreamConfig general = defaults.UpstreamConfig?.Defaults ?? new();
        UpstreamConfig specific = defaults.UpstreamConfig?.Overrides
            .FirstOrDefault(o => o.Name == upstream.DestinationName && o.Peer == upstream.DestinationPeer) ?? new();

        // Local entries say nothing about the protocol of a peer's service. TCP, the default, carries every protocol.
        string protocol =
            upstream.DestinationPeer.Length > 0 ? string.Empty : Last(_global.Protocol, DefaultsOf(upstream.DestinationName).Protocol);
        ConfigMap config = new ConfigMap().Set(ConfigKeys.Protocol, protocol);
        string gatewayMode = Last(
            _global.MeshGateway.Mode,
            defaults.MeshGateway.Mode,
            general.MeshGateway.Mode,
            caller.Proxy?.MeshGateway.Mode ?? string.Empty,
            specific.MeshGateway.Mode,
            upstream.MeshGateway.Mode);
        return upstream with
        {
            ConfigJson = Apply(Apply(config, general), specific).Under(upstream.ConfigJson),
            MeshGateway = new() { Mode = gatewayMode },
        };
    }

    /// <returns>Null unless the read has <c>?merge-central-config</c>.</returns>
    internal static CentralConfig? IfRequested(ApiRequest request, StateSnapshot state, WatchSet? watches, ref ulong index)
    {
        // Config entries are not exported to peers.
        if (!request.Query.Has(Parameter) || request.Grants is not null)
        {
            return null;
        }

        index = Math.Max(index, state.MeshIndex());
        return new CentralConfig(state.ConfigEntryView(watches));
    }

    internal string ModeOf(string service, string registered) => Last(_global.Mode, DefaultsOf(service).Mode, registered);

    private ServiceDefaultsEntry DefaultsOf(string service) => entries.ServiceDefaults(service) ?? new();

    private ConfigMap ConfigOf(ServiceDefaultsEntry defaults) => new ConfigMap(_global.Config)
        .Set(ConfigKeys.Protocol, defaults.Protocol)
        .Set(ConfigKeys.MaxInboundConnections, NonZero(defaults.MaxInboundConnections))
        .Set(ConfigKeys.LocalConnectTimeout, NonZero(defaults.LocalConnectTimeoutMs))
        .Set(ConfigKeys.LocalRequestTimeout, NonZero(defaults.LocalRequestTimeoutMs))
        .Set(ConfigKeys.BalanceInboundConnections, defaults.BalanceInboundConnections)
        .Set(ConfigKeys.MaxRequestHeadersKb, defaults.MaxRequestHeadersKb);

    private static ConfigMap Apply(ConfigMap config, UpstreamConfig upstream) => config
        .Set(ConfigKeys.Protocol, upstream.Protocol)
        .Set(ConfigKeys.ConnectTimeout, NonZero(upstream.ConnectTimeoutMs))
        .Set(ConfigKeys.BalanceOutboundConnections, upstream.BalanceOutboundConnections)
        .Set(ConfigKeys.EnvoyListenerJson, upstream.EnvoyListenerJson)
        .Set(ConfigKeys.EnvoyClusterJson, upstream.EnvoyClusterJson)
        .Set(ConfigKeys.Limits, upstream.Limits is not { } limits ? null : new ConfigMap()
            .Set(ConfigKeys.MaxConnections, limits.MaxConnections)
            .Set(ConfigKeys.MaxPendingRequests, limits.MaxPendingRequests)
            .Set(ConfigKeys.MaxConcurrentRequests, limits.MaxConcurrentRequests))
        .Set(ConfigKeys.PassiveHealthCheck, upstream.PassiveHealthCheck is not { } check ? null : new ConfigMap()
            .Set(ConfigKeys.Interval, NonZero(check.Interval.Ticks * TimeSpan.NanosecondsPerTick))
            .Set(ConfigKeys.MaxFailures, NonZero(check.MaxFailures))
            .Set(ConfigKeys.EnforcingConsecutive5xx, check.EnforcingConsecutive5xx)
            .Set(ConfigKeys.MaxEjectionPercent, check.MaxEjectionPercent)
            .Set(ConfigKeys.BaseEjectionTime, check.BaseEjectionTime?.Ticks * TimeSpan.NanosecondsPerTick));

    private static TransparentProxyRecord? Inherit(TransparentProxyRecord? own, TransparentProxyConfig central) =>
        central is { OutboundListenerPort: 0, DialedDirectly: false } ? own : new()
        {
            OutboundListenerPort = own is { OutboundListenerPort: > 0 } ? own.OutboundListenerPort : central.OutboundListenerPort,
            DialedDirectly = own is { DialedDirectly: true } || central.DialedDirectly,
        };

    private static ExposeRecord Inherit(ExposeRecord own, ExposeConfig central) => new()
    {
        Checks = own.Checks || central.Checks,
        Paths = own.Paths.Count > 0
            ? own.Paths
            : [.. central.Paths.Select(p => new ExposePathRecord(p.ListenerPort, p.Path, p.LocalPathPort, p.Protocol, p.ParsedFromCheck))],
    };

    private static AccessLogsRecord? Inherit(AccessLogsRecord? own, AccessLogsConfig central) =>
        own is { Enabled: true } || !central.Enabled ? own : new()
        {
            Enabled = true,
            DisableListenerLogs = central.DisableListenerLogs,
            Type = central.Type,
            Path = central.Path,
            JsonFormat = central.JsonFormat,
            TextFormat = central.TextFormat,
        };

    private static long? NonZero(long value) => value == 0 ? null : value;

    private static string Last(params string[] values) => Array.FindLast(values, static value => value.Length > 0) ?? string.Empty;
}
