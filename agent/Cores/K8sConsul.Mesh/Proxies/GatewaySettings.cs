using System.Collections.ObjectModel;

namespace K8sConsul.Mesh;

/// <summary>The values of a <c>Config</c> that only gateways have. Null stands for a key that is absent, zero or invalid.</summary>
public sealed record GatewaySettings
{
    /// <summary>The gateway does not listen at the address of its registration.</summary>
    public bool NoDefaultBind { get; init; }

    public bool BindsTaggedAddresses { get; init; }

    /// <summary>By the names that the user gave them.</summary>
    public IReadOnlyDictionary<string, FeedAddress> BindAddresses { get; init; } = ReadOnlyDictionary<string, FeedAddress>.Empty;

    /// <summary>Of a mesh or terminating gateway, for its connections to instances and to other gateways.</summary>
    public TimeSpan? ConnectTimeout { get; init; }

    /// <summary>Of a mesh gateway: whether it sends TCP keep-alive probes to other gateways.</summary>
    public bool KeepsAlive { get; init; } = true;

    public int? KeepAliveIdleSeconds { get; init; }

    public int? KeepAliveIntervalSeconds { get; init; }

    public int? KeepAliveProbes { get; init; }

    internal static GatewaySettings Read(ConfigReader config, string kind)
    {
        var settings = new GatewaySettings
        {
            NoDefaultBind = config.Flag(ConfigKeys.NoDefaultBind) ?? false,
            BindsTaggedAddresses = config.Flag(ConfigKeys.BindTaggedAddresses) ?? false,
            BindAddresses = config.Section(ConfigKeys.BindAddresses).Sections()
                .ToDictionary(static named => named.Key, static named => AddressOf(named.Section), StringComparer.Ordinal),
        };
        if (kind is ServiceKinds.MeshGateway or ServiceKinds.TerminatingGateway)
        {
            settings = settings with { ConnectTimeout = config.Milliseconds(ConfigKeys.ConnectTimeout) };
        }
        else if (kind == ServiceKinds.IngressGateway)
        {
            // Its timeouts come from the discovery chains. But Nomad always sets this key, so a user could not act on a warning.
            _ = config.Text(ConfigKeys.ConnectTimeout);
        }

        return kind != ServiceKinds.MeshGateway ? settings : settings with
        {
            KeepsAlive = config.Flag(ConfigKeys.RemoteKeepAlive) ?? true,
            KeepAliveIdleSeconds = config.Positive(ConfigKeys.RemoteKeepAliveTime),
            KeepAliveIntervalSeconds = config.Positive(ConfigKeys.RemoteKeepAliveInterval),
            KeepAliveProbes = config.Positive(ConfigKeys.RemoteKeepAliveProbes),
        };
    }

    private static FeedAddress AddressOf(ConfigReader address) =>
        new() { Address = address.Text("address") ?? string.Empty, Port = address.Number("port") ?? 0 };
}
