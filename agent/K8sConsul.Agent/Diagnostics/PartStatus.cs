using K8sConsul.Agent.Diagnostics.Observing;

namespace K8sConsul.Agent.Diagnostics;

/// <summary>The result of one check.</summary>
/// <param name="Summary">What was seen, in a few words; empty if nothing was.</param>
/// <param name="Gap">Why the check is incomplete; null if it is complete.</param>
public sealed record PartStatus(string Summary, IReadOnlyList<Problem> Problems, Gap? Gap)
{
    /// <summary>An incomplete check is never well.</summary>
    public Severity Severity =>
        Problems.Select(static problem => problem.Severity).Append(Gap is null ? Severity.Well : Severity.Unknown).Max();

    /// <summary>Whether only the age of an agent's release keeps this check from being complete.</summary>
    public bool IsUnsupported => Severity == Severity.Unknown && Gap?.Kind == GapKind.Unsupported;

    public static PartStatus Unseen(Gap gap) => new(string.Empty, [], gap);
}
