namespace K8sConsul.Mesh;

/// <summary>The values of a proxy's <c>Config</c>. Null stands for a key that is absent, zero or invalid.</summary>
public sealed record ProxySettings
{
    /// <summary>In lower case.</summary>
    public string? Protocol { get; init; }

    public string? BindAddress { get; init; }

    public string? PrometheusAddress { get; init; }

    public int? BindPort { get; init; }

    public TimeSpan? LocalConnectTimeout { get; init; }

    public TimeSpan? LocalRequestTimeout { get; init; }

    public TimeSpan? LocalIdleTimeout { get; init; }

    public TimeSpan? HandshakeTimeout { get; init; }

    public int? MaxInboundConnections { get; init; }

    public int? MaxRequestHeadersKb { get; init; }

    /// <param name="isSidecar">Only a sidecar has the public listener that most keys are for.</param>
    /// <param name="warnings">Gets a line for each key that is invalid or has no effect.</param>
    public static ProxySettings Read(IReadOnlyDictionary<string, object?> values, bool isSidecar, ICollection<string> warnings)
    {
        var config = new ConfigReader("Proxy.Config", values, warnings);
        var settings = new ProxySettings
        {
            Protocol = config.Text(ConfigKeys.Protocol)?.ToLowerInvariant(),
            BindAddress = config.Text(ConfigKeys.BindAddress),
            PrometheusAddress = config.Text(ConfigKeys.PrometheusAddress),
        };
        if (isSidecar)
        {
            settings = settings with
            {
                BindPort = config.Positive(ConfigKeys.BindPort),
                LocalConnectTimeout = config.Milliseconds(ConfigKeys.LocalConnectTimeout),
                LocalRequestTimeout = config.Milliseconds(ConfigKeys.LocalRequestTimeout),
                LocalIdleTimeout = config.Milliseconds(ConfigKeys.LocalIdleTimeout),
                HandshakeTimeout = config.Milliseconds(ConfigKeys.HandshakeTimeout),
                MaxInboundConnections = config.Positive(ConfigKeys.MaxInboundConnections),
                MaxRequestHeadersKb = config.Positive(ConfigKeys.MaxRequestHeadersKb),
            };
        }

        config.WarnOfUnread();
        return settings;
    }
}
