namespace K8sConsul.Proxy.Upstreams;

/// <summary>An exponentially weighted moving average of a backend's latency, which follows a rise at once and a fall slowly.</summary>
/// <remarks>This is the peak EWMA of Finagle and Linkerd. It also decays without calls, so a slow backend is tried again.</remarks>
/// <param name="Milliseconds">Zero until the first call.</param>
/// <param name="At">The time of the last call.</param>
internal readonly record struct PeakLatency(double Milliseconds, TimeSpan At)
{
    /// <summary>For a backend that fails before it has responded once.</summary>
    private const double FailingMilliseconds = 30;

    /// <summary>Bounds the time for which one call keeps others away from a backend.</summary>
    private const double MillisecondsMax = 10_000;

    private const double MillisecondsMin = 0.001;

    private static readonly TimeSpan _decayTime = TimeSpan.FromSeconds(10);

    public bool IsKnown => Milliseconds > 0;

    /// <summary>A failure has raised it, and not a slow response. The next response then takes back a doubling.</summary>
    private bool IsPenalty { get; init; }

    public double EstimateAt(TimeSpan now) => Milliseconds * WeightAt(now);

    public PeakLatency WithResponse(TimeSpan latency, TimeSpan now)
    {
        double weight = WeightAt(now);
        double average = IsPenalty ? Milliseconds * weight / 2 : (Milliseconds * weight) + (latency.TotalMilliseconds * (1 - weight));
        return Of(Math.Max(average, latency.TotalMilliseconds), now);
    }

    /// <summary>The response would have taken longer than this, so the estimate can only rise.</summary>
    public PeakLatency WithoutResponse(TimeSpan waited, TimeSpan now) => Of(Math.Max(EstimateAt(now), waited.TotalMilliseconds), now);

    /// <summary>Each failure doubles the estimate, or a backend that fails quickly would attract all calls.</summary>
    public PeakLatency WithFailure(TimeSpan waited, TimeSpan now) =>
        Of(Math.Max(DoubledAt(now), waited.TotalMilliseconds), now) with { IsPenalty = true };

    /// <summary>No response takes this doubling back, because a backend at its rate limit responds between its refusals.</summary>
    public PeakLatency WithRefusal(TimeSpan now) => Of(DoubledAt(now), now);

    private static PeakLatency Of(double milliseconds, TimeSpan now) =>
        new(Math.Clamp(milliseconds, MillisecondsMin, MillisecondsMax), now);

    private double DoubledAt(TimeSpan now) => IsKnown ? 2 * EstimateAt(now) : FailingMilliseconds;

    private double WeightAt(TimeSpan now) => now > At ? Math.Exp((At - now) / _decayTime) : 1;
}
