using K8sConsul.Mesh;

namespace K8sConsul.State.Records;

/// <summary>The texts of a check's status. The catalog keeps whatever text a registration gives.</summary>
public static class CheckStatus
{
    public const string Passing = "passing";
    public const string Warning = "warning";
    public const string Critical = "critical";

    /// <summary>Exactly one of the three words; agents know no other.</summary>
    public static bool IsKnown(string status) => status is Passing or Warning or Critical;
}

/// <summary>How a check is run. Catalog registrations may say it; agents keep theirs, and only they know the transient fields.</summary>
[WireRecord(GoType, HasGoDecoder = true, IgnoresUnknown = true)]
public sealed partial record CheckDefinitionRecord
{
    private const string GoType =
        "struct { Interval interface {}; Timeout interface {}; DeregisterCriticalServiceAfter interface {}; TTL interface {}; "
        + "*structs.Alias }";

    /// <summary>From the end of one run to the beginning of the next.</summary>
    [Field(OmitEmpty = true)]
    public TimeSpan Interval { get; init; }

    /// <summary>Bytes of output to keep; 0 for the default. Unsigned in the catalog; agents refuse what is below 0.</summary>
    [Field(Codec = "Size", OmitEmpty = true)]
    public long OutputMaxSize { get; init; }

    /// <summary>0: 10 s, for scripts 30 s.</summary>
    [Field(OmitEmpty = true)]
    public TimeSpan Timeout { get; init; }

    [Field(OmitEmpty = true)]
    public TimeSpan DeregisterCriticalServiceAfter { get; init; }

    [Field("HTTP", OmitEmpty = true)]
    public string Http { get; init; } = string.Empty;

    [Field("TLSServerName", OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public string TlsServerName { get; init; } = string.Empty;

    [Field("TLSSkipVerify", OmitEmpty = true)]
    public bool TlsSkipVerify { get; init; }

    /// <summary>Names as given, values in order; ordered by name.</summary>
    [Field(Codec = "Headers", OmitEmpty = true)]
    public IReadOnlyList<KeyValuePair<string, IReadOnlyList<string>>> Header { get; init; } = [];

    /// <summary>Empty: GET.</summary>
    [Field(OmitEmpty = true)]
    public string Method { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    public string Body { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public bool DisableRedirects { get; init; }

    [Field("TCP", OmitEmpty = true)]
    public string Tcp { get; init; } = string.Empty;

    [Field("TCPUseTLS", OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public bool TcpUseTls { get; init; }

    [Field("UDP", OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public string Udp { get; init; } = string.Empty;

    [Field("H2PING", OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public string H2Ping { get; init; } = string.Empty;

    [Field("OSService", OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public string OsService { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    public IReadOnlyList<string> ScriptArgs { get; init; } = [];

    [Field("DockerContainerID", OmitEmpty = true)]
    public string DockerContainerId { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    public string Shell { get; init; } = string.Empty;

    /// <summary><c>host:port</c> or <c>host:port/service</c>.</summary>
    [Field("GRPC", OmitEmpty = true)]
    public string Grpc { get; init; } = string.Empty;

    [Field("GRPCUseTLS", OmitEmpty = true)]
    public bool GrpcUseTls { get; init; }

    [Field(OmitEmpty = true)]
    public string AliasNode { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    public string AliasService { get; init; } = string.Empty;

    /// <summary>A check of type <c>session</c> passes while its node has a session with this name.</summary>
    [Field(OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public string SessionName { get; init; } = string.Empty;

    [Field("TTL", Codec = "Nanoseconds", OmitEmpty = true)]
    public TimeSpan Ttl { get; init; }

    [Field(Transient = true)]
    public int SuccessBeforePassing { get; init; }

    [Field(Transient = true)]
    public int FailuresBeforeCritical { get; init; }

    /// <summary>0: as <see cref="FailuresBeforeCritical"/>.</summary>
    [Field(Transient = true)]
    public int FailuresBeforeWarning { get; init; }

    [Field(Transient = true)]
    public bool H2PingUseTls { get; init; } = true;

    public bool IsScript => ScriptArgs.Count > 0;

    public bool IsAlias => AliasNode.Length > 0 || AliasService.Length > 0;

    /// <summary>The kind of check that this stands for, in Consul's order of preference; empty where what the kind needs is missing.</summary>
    public string Kind
    {
        get
        {
            bool repeats = Interval > TimeSpan.Zero;
            bool runsProgram = repeats && IsScript;
            return repeats && Grpc.Length > 0 ? "grpc"
                : repeats && Http.Length > 0 ? "http"
                : Ttl > TimeSpan.Zero ? "ttl"
                : repeats && Tcp.Length > 0 ? "tcp"
                : IsAlias ? "alias"
                : runsProgram && DockerContainerId.Length > 0 ? "docker"
                : runsProgram ? "script"
                : repeats && Udp.Length > 0 ? "udp"
                : repeats && H2Ping.Length > 0 ? "h2ping"
                : repeats && OsService.Length > 0 ? "os_service"
                : string.Empty;
        }
    }
}

/// <summary>A health check of a node, or of one service instance on it.</summary>
[WireRecord("structs.HealthCheck")]
public sealed partial record CheckRecord
{
    /// <summary>The check that says whether gossip sees the node alive.</summary>
    public const string SerfHealthId = "serfHealth";

    [Field(IgnoreCase = true)]
    public required string Node { get; init; }

    [Field("CheckID", GoType = "types.CheckID")]
    public required string CheckId { get; init; }

    public string Name { get; init; } = string.Empty;

    public string Status { get; init; } = CheckStatus.Critical;

    public string Notes { get; init; } = string.Empty;

    public string Output { get; init; } = string.Empty;

    /// <summary>Empty for a check of the node.</summary>
    [Field("ServiceID")]
    public string ServiceId { get; init; } = string.Empty;

    public string ServiceName { get; init; } = string.Empty;

    public IReadOnlyList<string> ServiceTags { get; init; } = [];

    public string Type { get; init; } = string.Empty;

    /// <summary>How often an agent runs it, as a Go duration; empty for none.</summary>
    [Since(FormatVersion.Version2Fields)]
    public string Interval { get; init; } = string.Empty;

    [Since(FormatVersion.Version2Fields)]
    public string Timeout { get; init; } = string.Empty;

    [Since(FormatVersion.Version2Fields)]
    public int ExposedPort { get; init; }

    /// <summary>Kept as registered. It does not hide the record from reads without <c>?peer</c>.</summary>
    [Field(OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public string PeerName { get; init; } = string.Empty;

    [Field(StoreEmptyAsNil = true, NoFilter = true)]
    public CheckDefinitionRecord? Definition { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}
