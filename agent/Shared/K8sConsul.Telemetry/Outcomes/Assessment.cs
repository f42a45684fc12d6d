namespace K8sConsul.Outcomes;

/// <summary>What the reports of a datacenter, or of one agent and its proxies, say.</summary>
/// <param name="Settling">Whether the leader is in its first minute, in which it does not judge silence.</param>
/// <param name="Agents">Those with a current report.</param>
/// <param name="Proxies">Those with a current report.</param>
public sealed record Assessment(bool Settling = false, int Agents = 0, int Proxies = 0)
{
    /// <summary>One for each name, area and severity.</summary>
    public IReadOnlyList<PartFinding> Findings { get; init => field = value ?? []; } = [];

    /// <summary>Adds to the leader's findings what only the agent knows: its newest failures, and those that it cannot report.</summary>
    /// <returns>Null if both are null.</returns>
    public static Assessment? Merge(Assessment? leaders, Assessment? local)
    {
        if (leaders is null || local is null)
        {
            return leaders ?? local;
        }

        PartFinding[] merged =
        [
            .. leaders.Findings.Concat(local.Findings)
                .GroupBy(static finding => (finding.Name, finding.Area, finding.Degrades))
                .Select(static same => same.Aggregate(Merge)),
        ];
        IEnumerable<PartFinding> distinct = merged.Select(finding => WithoutProblems(finding, merged)).OfType<PartFinding>();
        return leaders with { Findings = PartFinding.InOrder(distinct) };
    }

    /// <summary>The leader judges an older report than the agent does, so the same case can be a notice there and a problem here.</summary>
    /// <returns>Null for a notice whose cases are all problems too.</returns>
    private static PartFinding? WithoutProblems(PartFinding finding, PartFinding[] all)
    {
        PartFinding? problem = Array.Find(all, other => other.Degrades && other.Name == finding.Name && other.Area == finding.Area);
        if (finding.Degrades || problem is null)
        {
            return finding;
        }

        // Cases without the name of their node cannot be told apart.
        FindingCase[] kept = [.. finding.Cases.Where(found => found.Node.Length == 0 || !IsIn(problem, found))];
        int count = finding.Count - (finding.Cases.Count - kept.Length);
        return count > 0 ? finding with { Count = count, Cases = kept } : null;
    }

    private static PartFinding Merge(PartFinding leaders, PartFinding local)
    {
        FindingCase[] added = [.. local.Cases.ExceptBy(leaders.Cases.Select(KeyOf), KeyOf)];

        // If the leader's list is cut or has hidden names, its count may include the local cases already.
        bool isComplete = leaders.Count == leaders.Cases.Count && !leaders.Cases.Any(static found => found.Hidden);
        int count = Math.Max(isComplete ? leaders.Count + added.Length : leaders.Count, local.Count);
        IEnumerable<FindingCase> cases = local.Cases.Select(WithReason).Concat(leaders.Cases.Where(found => !IsIn(local, found)));
        return leaders with
        {
            Count = count,
            HasMore = leaders.HasMore || local.HasMore,
            Cases = [.. cases.Take(Math.Min(count, PartFinding.CasesMax))],
        };

        // Only the leader knows why calls are denied.
        FindingCase WithReason(FindingCase found) =>
            found is { Error.Length: 0, Hidden: false } && leaders.Cases.FirstOrDefault(other => KeyOf(other) == KeyOf(found)) is { } same
                ? found with { Error = same.Error }
                : found;
    }

    private static bool IsIn(PartFinding finding, FindingCase found) => finding.Cases.Any(other => KeyOf(other) == KeyOf(found));

    private static (string Node, string Service, string ProxyId, string Subject) KeyOf(FindingCase found) =>
        (found.Node, found.Service, found.ProxyId, found.Subject);
}
