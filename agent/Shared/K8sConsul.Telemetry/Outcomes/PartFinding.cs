namespace K8sConsul.Outcomes;

/// <summary>One thing that is wrong, in any number of parts.</summary>
/// <param name="Name">One of <see cref="FindingNames.All"/>, unless it is from a later release.</param>
/// <param name="Area">The part of <c>consul status</c> that shows it.</param>
/// <param name="Degrades">False for a notice.</param>
/// <param name="Count">All cases, also those that <see cref="Cases"/> leaves out.</param>
/// <param name="HasMore">The reports were shortened, so <paramref name="Count"/> is only a lower bound.</param>
public sealed record PartFinding(
    string Name = "", string Area = "", bool Degrades = false, string Summary = "", string Advice = "", int Count = 0, bool HasMore = false)
{
    public const int CasesMax = 20;

    public IReadOnlyList<FindingCase> Cases { get; init => field = value ?? []; } = [];

    /// <summary>Those that degrade come first, and causes before their effects.</summary>
    public static IReadOnlyList<PartFinding> InOrder(IEnumerable<PartFinding> findings) =>
    [
        .. findings
            .OrderByDescending(static finding => finding.Degrades)
            .ThenBy(static finding => FindingNames.RankOf(finding.Name))
            .ThenBy(static finding => finding.Name, StringComparer.Ordinal)
            .ThenBy(static finding => finding.Area, StringComparer.Ordinal),
    ];
}
