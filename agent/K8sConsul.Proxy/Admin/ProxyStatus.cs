using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Admin;

/// <summary>What a proxy believes: the response of <c>/status</c> on its admin port.</summary>
[MeshRecord]
public sealed partial record ProxyStatus
{
    public const string Path = "/status";

    [MeshField(Always = true)]
    public bool Ready { get; init; }

    public string NotReadyReason { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public double UptimeSeconds { get; init; }

    /// <summary>Lacks a service that is still waiting for its configuration or its certificates.</summary>
    [MeshField(KeepEmpty = true)]
    public IReadOnlyList<ServiceStatus> Services { get; init; } = [];

    /// <summary>Why calls to the agent fail at present.</summary>
    public IReadOnlyList<string> AgentErrors { get; init; } = [];

    /// <summary>Why an API gateway cannot read its ConfigMap or Secret at present.</summary>
    public IReadOnlyList<string> KubernetesErrors { get; init; } = [];

    [MeshField(KeepEmpty = true)]
    public IReadOnlyList<TrafficStatus> Traffic { get; init; } = [];
}

[MeshRecord]
public sealed partial record ServiceStatus
{
    public string Name { get; init; } = string.Empty;

    /// <summary>Empty for an API gateway that has not needed the agent.</summary>
    public CertificateStatus Certificate { get; init; } = new();

    public IReadOnlyList<ListenerStatus> Listeners { get; init; } = [];

    /// <summary>By precedence, and then the default. Empty without a public listener.</summary>
    public IReadOnlyList<string> Intentions { get; init; } = [];

    public IReadOnlyList<ListenerCertificateStatus> ListenerCertificates { get; init; } = [];

    public IReadOnlyList<GatewayRuleStatus> Rules { get; init; } = [];

    public IReadOnlyList<RouteStatus> Routes { get; init; } = [];

    public IReadOnlyList<TargetStatus> Targets { get; init; } = [];

    public IReadOnlyList<string> Warnings { get; init; } = [];
}

[MeshRecord]
public sealed partial record CertificateStatus
{
    [MeshField("URI")]
    public string Uri { get; init; } = string.Empty;

    public string Serial { get; init; } = string.Empty;

    public DateTimeOffset Expires { get; init; }
}

[MeshRecord]
public sealed partial record ListenerStatus
{
    public string Kind { get; init; } = string.Empty;

    public string Address { get; init; } = string.Empty;

    public string Protocol { get; init; } = string.Empty;

    public string Destination { get; init; } = string.Empty;
}

/// <summary>One split of one route. The routes of an upstream are in the order in which they are tried.</summary>
[MeshRecord]
public sealed partial record RouteStatus
{
    public string Upstream { get; init; } = string.Empty;

    public string Protocol { get; init; } = string.Empty;

    public HttpMatch Match { get; init; } = new();

    [MeshField(Always = true)]
    public double Weight { get; init; }

    /// <summary>Names of <see cref="ServiceStatus.Targets"/>: the target, then its failover targets.</summary>
    public IReadOnlyList<string> Targets { get; init; } = [];

    /// <summary>Why there are no targets.</summary>
    public string Problem { get; init; } = string.Empty;
}

[MeshRecord]
public sealed partial record TargetStatus
{
    public string Name { get; init; } = string.Empty;

    /// <summary>Why no instance is healthy.</summary>
    public string Problem { get; init; } = string.Empty;

    public IReadOnlyList<InstanceStatus> Instances { get; init; } = [];
}

[MeshRecord]
public sealed partial record InstanceStatus
{
    public string Address { get; init; } = string.Empty;

    /// <summary><c>passing</c>, <c>warning</c> or <c>critical</c>.</summary>
    public string Health { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public int Weight { get; init; }

    /// <summary>Requests or TCP connections in progress.</summary>
    [MeshField(Always = true)]
    public int Active { get; init; }

    /// <summary>Of its recent calls; null without any.</summary>
    public int? SuccessPercent { get; init; }

    /// <summary>The rest of an ejection, unless probes end it earlier or prolong it.</summary>
    [MeshField(AsText = true)]
    public TimeSpan EjectedFor { get; init; }

    /// <summary>Empty unless it is ejected, or fails and cannot be ejected.</summary>
    public string EjectionCause { get; init; } = string.Empty;
}

/// <summary>The counts for one pair of services, since its metrics began.</summary>
[MeshRecord]
public sealed partial record TrafficStatus
{
    public string Direction { get; init; } = string.Empty;

    public string Source { get; init; } = string.Empty;

    public string Destination { get; init; } = string.Empty;

    [MeshField(Always = true)]
    public long Requests { get; init; }

    /// <summary>Requests that ended with a 5xx status or a gRPC status that corresponds to one, or whose callers gave up.</summary>
    [MeshField(Always = true)]
    public long FailedRequests { get; init; }

    [MeshField(Always = true)]
    public long OpenConnections { get; init; }

    /// <summary>The histogram of the requests' durations, in ascending order, without the unbounded bucket.</summary>
    public IReadOnlyList<LatencyBucket> Latency { get; init; } = [];
}

[MeshRecord]
public sealed partial record LatencyBucket
{
    public double Seconds { get; init; }

    /// <summary>Of the requests that took at most <see cref="Seconds"/>.</summary>
    [MeshField(Always = true)]
    public long Count { get; init; }
}
