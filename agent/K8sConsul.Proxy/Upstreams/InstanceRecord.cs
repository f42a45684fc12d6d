namespace K8sConsul.Proxy.Upstreams;

/// <summary>All that calls have shown of one instance. Ejection, the balancing policies and the reports read it.</summary>
/// <remarks>Its times are those that its <see cref="InstanceJudge"/> is given.</remarks>
internal sealed class InstanceRecord
{
    /// <summary>Earlier than every time that matters, and safe to subtract from one.</summary>
    private static readonly TimeSpan _never = TimeSpan.FromDays(-1);

    public CallCounts Counts { get; } = new();

    public PeakLatency Latency { get; set; }

    public Suspicion Suspicion { get; } = new();

    /// <summary>Null if no call has been abandoned since its last response.</summary>
    public Silence? Silence { get; set; }

    /// <summary>Failures since its last answer or refusal.</summary>
    public int Streak { get; set; }

    /// <summary>The keys of its latest failed calls. Null if none has had one.</summary>
    public List<ulong>? FailedKeys { get; set; }

    /// <summary>When it was first listed.</summary>
    public TimeSpan? ListedAt { get; set; }

    public TimeSpan FailedAt { get; set; } = _never;

    public TimeSpan AbandonedAt { get; set; } = _never;

    /// <summary>When it was last found to hang while it also got the calls of an ejected sibling.</summary>
    public TimeSpan HungUnderLoadAt { get; set; } = _never;

    /// <summary>The time and the latency of its last response, as far as responses have been noted.</summary>
    public (TimeSpan At, TimeSpan Latency) LastResponse { get; set; } = (_never, TimeSpan.Zero);

    /// <summary>Null while it is in service. It may have ended since the last review.</summary>
    public Ejection? Ejection { get; set; }

    /// <summary>Its recent ejections. Each makes the next one longer.</summary>
    public int Ejections { get; set; }

    public TimeSpan ReturnedAt { get; set; } = _never;

    /// <summary>Until then it counts as failing, although it could not be ejected.</summary>
    public TimeSpan RetainedUntil { get; set; } = _never;

    /// <summary>Of its last failure, for reports.</summary>
    public string Cause { get; set; } = string.Empty;

    /// <summary>The part of its weight that it deserves, up to 1.</summary>
    public double Share { get; set; } = 1;

    public bool IsEjected(TimeSpan now) => Ejection is { } ejection && ejection.End > now;
}
