using System.Text.Json.Serialization;

namespace K8sConsul.Outcomes;

/// <summary>The calls of one key in the last minute, by <see cref="CallOutcome"/>.</summary>
public sealed record TrafficRow(TrafficKey Key, long Succeeded = 0, long ApplicationErrors = 0, long Denied = 0, long Failed = 0)
{
    /// <summary>The length of the period that was counted. It is shorter than a minute in a new proxy.</summary>
    public int Seconds { get; init; }

    /// <summary>The part of <see cref="Denied"/> that a rate limit refused. Releases before 2.3 do not tell it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Limited { get; init; }

    /// <summary>The counts of the <see cref="LatencyBuckets"/>, without the zeros at the end.</summary>
    public long[] Latency { get; init => field = value ?? []; } = [];
}
