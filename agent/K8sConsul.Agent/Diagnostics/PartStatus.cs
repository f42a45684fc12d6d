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

    /// <summary>Adds what agents and proxies report. The summary must then not suggest that all is well.</summary>
    public PartStatus With(IEnumerable<Problem> reported)
    {
        Problem[] added = [.. reported];
        string[] failing =
        [
            .. added.Where(static problem => problem.Severity > Severity.Notice)
                .Select(static problem => problem.Kind)
                .Distinct(StringComparer.Ordinal),
        ];
        string own = Severity is Severity.Degraded or Severity.Down ? Summary : string.Empty;
        string[] summary = failing.Length == 0 ? [Summary] : [own, $"reported: {Phrases.List(failing)}"];
        return new PartStatus(string.Join("; ", summary.Where(static text => text.Length > 0)), [.. Problems, .. added], Gap);
    }
}
