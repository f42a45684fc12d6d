namespace K8sConsul.Loops;

/// <summary>The last failure of a loop.</summary>
/// <param name="Name">See <see cref="Loop.Name"/>.</param>
/// <param name="Cause">What the loop threw, or null if it returned.</param>
/// <param name="Streak">The failures since the loop last ran for <see cref="LoopOwner.RecoveryTime"/>, 1 or more.</param>
public sealed record LoopFailure(string Name, Exception? Cause, int Streak)
{
    /// <summary>Describes the failure for a finding. The message of an exception may quote data, so it is left out.</summary>
    public string Error => Cause?.GetType().Name ?? "it ended unexpectedly";
}
