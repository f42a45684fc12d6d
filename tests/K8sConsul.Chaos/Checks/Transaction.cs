namespace K8sConsul.Chaos.Checks;

/// <summary>An attempt to write a version of a subject that has succeeded, or whose outcome is unknown.</summary>
internal sealed record Transaction(int Version, TimeSpan Invoked, TimeSpan Returned)
{
    /// <summary>The log index at which it was committed; null if the outcome is unknown.</summary>
    public ulong? Index { get; init; }

    /// <summary>Its last operation cannot succeed, so it must have no effect.</summary>
    public bool MustFail { get; init; }
}
