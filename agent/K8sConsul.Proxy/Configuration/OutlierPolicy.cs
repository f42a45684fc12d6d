namespace K8sConsul.Proxy.Configuration;

/// <summary>Consul's <c>passive_health_check</c>. Where a setting is null, instances are judged against each other instead.</summary>
internal sealed record OutlierPolicy
{
    private const int FixedRulesPercent = 10;

    /// <summary>For the first ejection of an instance, counted from its last failed probe.</summary>
    public static readonly TimeSpan DefaultEjectionTime = TimeSpan.FromSeconds(30);

    /// <summary>A caller that leaves after this long without a response has given up. One that leaves earlier says nothing.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>So many failures in a row eject an instance whatever its siblings do, and fewer never do.</summary>
    public int? FailuresMax { get; init; }

    public int EnforcingPercent { get; init; } = 100;

    /// <summary>Null allows half of the instances, and at least one.</summary>
    /// <remarks>A fixed rule can eject a healthy instance or keep a repaired one out, so either keeps Envoy's default.</remarks>
    public int? EjectedPercentMax
    {
        get => field ?? (FailuresMax is null && BaseEjectionTime is null ? null : FixedRulesPercent);
        init;
    }

    /// <summary>An ejection lasts this long times the number of recent ones, and nothing ends it earlier.</summary>
    public TimeSpan? BaseEjectionTime { get; init; }

    /// <summary>Each interval in service makes one of an instance's ejections no longer count as recent.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>No setting says which instances get calls, so the proxy may also lower weights, and undo an ejection that harms.</summary>
    public bool IsAutomatic => this is { FailuresMax: null, EnforcingPercent: >= 100, EjectedPercentMax: null, BaseEjectionTime: null };
}
