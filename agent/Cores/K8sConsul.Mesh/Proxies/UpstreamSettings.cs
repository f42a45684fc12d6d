namespace K8sConsul.Mesh;

/// <summary>The values of an upstream's <c>Config</c>. Null stands for a key that is absent or invalid.</summary>
public sealed record UpstreamSettings
{
    /// <summary>In lower case.</summary>
    public string? Protocol { get; init; }

    public TimeSpan? ConnectTimeout { get; init; }

    /// <summary>Whether TCP connections may share a tunnel.</summary>
    public bool Multiplex { get; init; } = true;

    public UpstreamLimits Limits { get; init; } = new();

    public PassiveHealthCheck PassiveHealthCheck { get; init; } = new();

    /// <param name="warnings">Gets a line for each key that is invalid or has no effect.</param>
    public static UpstreamSettings Read(UpstreamDefinition upstream, ICollection<string> warnings)
    {
        var config = new ConfigReader($"upstream {upstream.DestinationName}", upstream.Config, warnings);
        ConfigReader limits = config.Section(ConfigKeys.Limits);
        ConfigReader health = config.Section(ConfigKeys.PassiveHealthCheck);
        var settings = new UpstreamSettings
        {
            Protocol = config.Text(ConfigKeys.Protocol)?.ToLowerInvariant(),
            ConnectTimeout = config.Milliseconds(ConfigKeys.ConnectTimeout),
            Multiplex = config.Flag(ConfigKeys.Multiplex) ?? true,
            Limits = new UpstreamLimits
            {
                MaxConnections = limits.Positive(ConfigKeys.MaxConnections),
                MaxPendingRequests = limits.Number(ConfigKeys.MaxPendingRequests),
                MaxConcurrentRequests = limits.Positive(ConfigKeys.MaxConcurrentRequests),
            },
            PassiveHealthCheck = new PassiveHealthCheck
            {
                Interval = health.Duration(ConfigKeys.Interval) ?? TimeSpan.Zero,
                MaxFailures = health.Number(ConfigKeys.MaxFailures) ?? 0,
                EnforcingConsecutive5xx = health.Number(ConfigKeys.EnforcingConsecutive5xx),
                MaxEjectionPercent = health.Number(ConfigKeys.MaxEjectionPercent),
                BaseEjectionTime = health.Duration(ConfigKeys.BaseEjectionTime),
            },
        };
        config.WarnOfUnread();
        return settings;
    }

    /// <summary>What an upstream changes in the discovery chain of its service.</summary>
    public static ChainOverrides OverridesOf(UpstreamDefinition upstream)
    {
        // The proxy reports the warnings.
        UpstreamSettings settings = Read(upstream, warnings: []);
        return new ChainOverrides
        {
            OverrideProtocol = settings.Protocol ?? string.Empty,
            OverrideConnectTimeout = settings.ConnectTimeout ?? TimeSpan.Zero,
            OverrideMeshGateway = upstream.MeshGateway,
        };
    }
}
