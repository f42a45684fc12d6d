using System.Text.Json.Serialization;

namespace K8sConsul.Outcomes;

/// <summary>Calls of the last minute, summed over proxies.</summary>
/// <param name="Rate">Calls per second.</param>
/// <param name="SuccessRate">From 0 to 1.</param>
/// <param name="P50">Milliseconds; null for TCP connections.</param>
public sealed record TrafficStats(
    double Rate, long Calls, double SuccessRate, long ApplicationErrors, long Denied, long Failed, double? P50, double? P95, double? P99)
{
    /// <inheritdoc cref="TrafficRow.Limited"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Limited { get; init; }
}
