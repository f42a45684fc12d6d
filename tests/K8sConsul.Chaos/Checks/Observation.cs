namespace K8sConsul.Chaos.Checks;

/// <summary>One response to a watcher.</summary>
/// <param name="Content">In the form of <see cref="Versions.Describe"/>.</param>
internal sealed record Observation(string Content, ulong Index, TimeSpan Invoked, TimeSpan Returned)
{
    public int Version { get; } = Versions.Of(Content);

    /// <summary>
    /// Names the responses among which the index must not decrease, such as those of a view between two starts of its agent. Null if the
    /// product promises no order for this one.
    /// </summary>
    public string? OrderedWithin { get; init; }

    public override string ToString() =>
        FormattableString.Invariant($"[{Content}] at index {Index}, from {Invoked.TotalSeconds:0.000} to {Returned.TotalSeconds:0.000} s");
}
