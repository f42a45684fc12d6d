using K8sConsul.Mesh;

namespace K8sConsul.State.Records;

/// <summary>How traffic reaches other datacenters.</summary>
[WireRecord("structs.MeshGatewayConfig")]
public sealed partial record MeshGatewayRecord
{
    [Field(OmitEmpty = true, GoType = "structs.MeshGatewayMode")]
    [Values(typeof(MeshGatewayModes))]
    public string Mode { get; init; } = string.Empty;
}

/// <summary>A service that a proxy offers to its application on a local port.</summary>
[WireRecord("structs.Upstream")]
public sealed partial record UpstreamRecord
{
    [Values(typeof(UpstreamDestinationTypes))]
    public string DestinationType { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    public string DestinationNamespace { get; init; } = string.Empty;

    /// <summary>The peering whose exported service is meant; empty for a service of this cluster.</summary>
    [Field(OmitEmpty = true)]
    [Since(FormatVersion.Release21)]
    public string DestinationPeer { get; init; } = string.Empty;

    public string DestinationName { get; init; } = string.Empty;

    [Field(OmitEmptyAtAgent = true)]
    public string Datacenter { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    public string LocalBindAddress { get; init; } = string.Empty;

    public int LocalBindPort { get; init; }

    [Field(OmitEmpty = true)]
    [Since(FormatVersion.ServiceMesh)]
    public string LocalBindSocketPath { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    [Since(FormatVersion.ServiceMesh)]
    public string LocalBindSocketMode { get; init; } = string.Empty;

    /// <summary>Opaque to the catalog: compact JSON as the registration gave it, or empty.</summary>
    [Field("Config", Codec = "Opaque", OmitEmptyAtAgent = true)]
    public string ConfigJson { get; init; } = string.Empty;

    public MeshGatewayRecord MeshGateway { get; init; } = MeshGatewayRecord.Empty;
}

/// <summary>A path that a proxy exposes without mutual TLS.</summary>
[WireRecord("structs.ExposePath")]
public sealed partial record ExposePathRecord(
    int ListenerPort,
    string Path,
    int LocalPathPort,
    [property: Field(OmitEmpty = true), Values(typeof(ExposeProtocols))] string Protocol,
    bool ParsedFromCheck);

/// <summary>What a proxy exposes without mutual TLS.</summary>
[WireRecord("structs.ExposeConfig")]
public sealed partial record ExposeRecord
{
    [Field(OmitEmpty = true)]
    public bool Checks { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<ExposePathRecord> Paths { get; init; } = [];
}

/// <summary>Settings of a proxy that receives redirected traffic.</summary>
[WireRecord("structs.TransparentProxyConfig")]
public sealed partial record TransparentProxyRecord
{
    [Field(OmitEmpty = true)]
    public int OutboundListenerPort { get; init; }

    /// <summary>Callers may use an instance's own address instead of a virtual IP.</summary>
    [Field(OmitEmpty = true)]
    public bool DialedDirectly { get; init; }
}

/// <summary>Where and how a proxy logs connections and requests.</summary>
[WireRecord("structs.AccessLogsConfig")]
public sealed partial record AccessLogsRecord
{
    [Field(OmitEmpty = true)]
    public bool Enabled { get; init; }

    [Field(OmitEmpty = true)]
    public bool DisableListenerLogs { get; init; }

    [Field(OmitEmpty = true)]
    [Values(typeof(AccessLogTypes))]
    public string Type { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    public string Path { get; init; } = string.Empty;

    [Field("JSONFormat", OmitEmpty = true)]
    public string JsonFormat { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    public string TextFormat { get; init; } = string.Empty;
}

/// <summary>What a registration of kind <c>connect-proxy</c> or a gateway says about the proxy.</summary>
[WireRecord(GoType, HasGoDecoder = true)]
public sealed partial record ProxyRecord
{
    private const string GoType =
        """struct { DestinationServiceNameSnake string "json:\"destination_service_name\""; """
        + """DestinationServiceIDSnake string "json:\"destination_service_id\""; """
        + """LocalServiceAddressSnake string "json:\"local_service_address\""; """
        + """LocalServicePortSnake int "json:\"local_service_port\""; *structs.Alias }""";

    [Field(OmitEmpty = true)]
    public string DestinationServiceName { get; init; } = string.Empty;

    [Field("DestinationServiceID", OmitEmpty = true)]
    public string DestinationServiceId { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    public string LocalServiceAddress { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    public int LocalServicePort { get; init; }

    [Field(OmitEmpty = true)]
    [Since(FormatVersion.ServiceMesh)]
    public string LocalServiceSocketPath { get; init; } = string.Empty;

    /// <summary><c>direct</c>, <c>transparent</c>, or empty to inherit.</summary>
    [Field(OmitEmpty = true, GoType = "structs.ProxyMode")]
    [Since(FormatVersion.ServiceMesh)]
    [Values(typeof(ProxyModes))]
    public string Mode { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    [Since(FormatVersion.ServiceMesh)]
    public TransparentProxyRecord? TransparentProxy { get; init; }

    [Field("MutualTLSMode", OmitEmpty = true)]
    [Since(FormatVersion.ServiceMesh)]
    [Values(typeof(MutualTlsModes))]
    public string MutualTlsMode { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    [Since(FormatVersion.ServiceMesh)]
    public AccessLogsRecord? AccessLogs { get; init; }

    /// <summary>Opaque to the catalog: compact JSON as the registration gave it, or empty.</summary>
    [Field("Config", Codec = "Opaque", OmitEmpty = true)]
    public string ConfigJson { get; init; } = string.Empty;

    [Field(OmitEmpty = true, GoType = "structs.Upstreams")]
    public IReadOnlyList<UpstreamRecord> Upstreams { get; init; } = [];

    public MeshGatewayRecord MeshGateway { get; init; } = MeshGatewayRecord.Empty;

    public ExposeRecord Expose { get; init; } = ExposeRecord.Empty;
}

public static class UpstreamDestinationTypes
{
    public static ValueSet All { get; } = new("service", "prepared_query");
}
