namespace K8sConsul.Chaos.Faults;

/// <param name="Do">
/// Breaks something, waits as long as the schedule says, and mends it. Throws <see cref="ChaosException"/> if the cluster reacts wrongly.
/// </param>
internal sealed record Fault(string Name, Func<Scene, Task> Do)
{
    /// <summary>Whether it means anything with so many servers; the reason where not.</summary>
    public Func<int, string?> WhyNot { get; init; } = _ => null;

    public Facilities Needs { get; init; }

    /// <summary>While it lasts another fault may begin.</summary>
    public bool AllowsOthers { get; init; }

    /// <summary>Its check assumes a working network, so it never begins within another fault.</summary>
    public bool RunsAlone { get; init; }
}
