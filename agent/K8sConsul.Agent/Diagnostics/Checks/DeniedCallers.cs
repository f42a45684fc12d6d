using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>
/// A denied call is the mesh at work. But a service whose calls keep being denied does not work, whether the intention or the caller is
/// wrong. The calls of a gateway never count, because anybody can send those.
/// </summary>
internal static class DeniedCallers
{
    /// <summary>In the last minute. Fewer are somebody's test of an intention.</summary>
    private const int DenialsMin = 15;

    /// <returns>The finding itself, unless some of its cases are a problem.</returns>
    public static IEnumerable<PartFinding> Split(PartFinding finding, Observations seen)
    {
        FindingCase[] blocked = finding.Name == FindingNames.DeniedCalls ? [.. finding.Cases.Where(found => IsBlocked(found, seen))] : [];
        if (blocked is not [var first, ..])
        {
            yield return finding;
            yield break;
        }

        yield return finding with
        {
            Degrades = true,
            Summary = "Most calls of one service to another are denied.",
            Advice = $"Run \"consul intention check {first.Subject} {first.Service}\". If these calls are wanted, correct their intention, "
                + $"or add one with \"consul intention create {first.Subject} {first.Service}\". Otherwise correct the caller.",
            Count = blocked.Length,
            Cases = blocked,
        };
        if (finding.Count > blocked.Length)
        {
            yield return finding with { Count = finding.Count - blocked.Length, Cases = [.. finding.Cases.Except(blocked)] };
        }
    }

    public static string CauseOf(FindingCase found) => $"The intentions of {found.Service} do not allow these calls from {found.Subject}.";

    private static bool IsBlocked(FindingCase found, Observations seen) =>
        found is { Part: ReportedProblems.SidecarKind, Service.Length: > 0, Failed: >= DenialsMin }
        && found.Failed > found.Succeeded
        && seen.Services.Value?.Services.Exists(service => service.Name == found.Subject + Sidecars.Suffix) == true;
}
