using System.Collections.ObjectModel;

namespace K8sConsul.Mesh;

/// <summary>Settings of all proxies.</summary>
[MeshRecord(Enterprise = "FailoverPolicy")]
[Since(FormatVersion.ServiceMesh)]
public sealed partial record ProxyDefaultsEntry : ConfigEntry
{
    public const string EntryName = "global";

    public override string Kind => ConfigEntryKinds.ProxyDefaults;

    /// <summary>Free-form. The values are trees: see <see cref="MeshJson.ParseTree"/>.</summary>
    [MeshField(Always = true)]
    public IReadOnlyDictionary<string, object?> Config { get; init; } = ReadOnlyDictionary<string, object?>.Empty;

    [Values(typeof(ProxyModes))]
    public string Mode { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public TransparentProxyConfig TransparentProxy { get; init; } = new();

    [MeshField("MutualTLSMode")]
    [Values(typeof(MutualTlsModes))]
    public string MutualTlsMode { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public MeshGatewayConfig MeshGateway { get; init; } = new();

    [MeshField(Always = true)]
    public ExposeConfig Expose { get; init; } = new();

    [MeshField(Always = true)]
    public AccessLogsConfig AccessLogs { get; init; } = new();

    public IReadOnlyList<EnvoyExtension> EnvoyExtensions { get; init; } = [];

    [Since(FormatVersion.Release21)]
    public LocalityPriority? PrioritizeByLocality { get; init; }

    /// <summary>The <c>protocol</c> of <see cref="Config"/> in lower case; empty if there is none.</summary>
    [Values(typeof(ServiceProtocols))]
    public string Protocol => (Config.GetValueOrDefault("protocol") as string)?.ToLowerInvariant() ?? string.Empty;
}

[MeshRecord]
public sealed partial record TransparentProxyConfig
{
    public int OutboundListenerPort { get; init; }

    public bool DialedDirectly { get; init; }
}

[MeshRecord]
public sealed partial record MeshGatewayConfig
{
    [Values(typeof(MeshGatewayModes))]
    public string Mode { get; init; } = string.Empty;
}

[MeshRecord]
public sealed partial record ExposeConfig
{
    public bool Checks { get; init; }

    public IReadOnlyList<ExposePath> Paths { get; init; } = [];
}

[MeshRecord]
public sealed partial record ExposePath
{
    public int ListenerPort { get; init; }

    public string Path { get; init; } = string.Empty;

    public int LocalPathPort { get; init; }

    [Values(typeof(ExposeProtocols))]
    public string Protocol { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public bool ParsedFromCheck { get; init; }
}

[MeshRecord]
public sealed partial record AccessLogsConfig
{
    public bool Enabled { get; init; }

    public bool DisableListenerLogs { get; init; }

    [Values(typeof(AccessLogTypes))]
    public string Type { get; init; } = string.Empty;

    public string Path { get; init; } = string.Empty;

    [MeshField("JSONFormat")]
    public string JsonFormat { get; init; } = string.Empty;

    public string TextFormat { get; init; } = string.Empty;
}

/// <summary>Refused in writes; only imported entries have one.</summary>
[MeshRecord]
public sealed partial record EnvoyExtension
{
    public string Name { get; init; } = string.Empty;

    public bool Required { get; init; }

    public IReadOnlyDictionary<string, object?> Arguments { get; init; } = ReadOnlyDictionary<string, object?>.Empty;

    public string ConsulVersion { get; init; } = string.Empty;

    public string EnvoyVersion { get; init; } = string.Empty;
}
