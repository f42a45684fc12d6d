using K8sConsul.Server.Catalog;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Summaries;

/// <summary>How many of a kind of thing there are, by health.</summary>
/// <param name="Name">Null for all nodes together.</param>
internal sealed record HealthTotals(string? Name, int Total, int Passing, int Warning, int Critical)
{
    /// <summary>All nodes in one line. A node is as healthy as the worst of its own checks.</summary>
    public static HealthTotals OfNodes(StateSnapshot state) => Sum(null, state.NodeList().Nodes.Select(node => Worst(state.NodeLevelChecks(node.Node))));

    /// <summary>A line for each service. An instance is as healthy as the worst of its checks and of its node's.</summary>
    public static IReadOnlyList<HealthTotals> OfServices(IEnumerable<HealthRecord> instances) =>
        ByName(instances.Select(static instance => (instance.Service.Service, Worst(instance.Checks))));

    /// <summary>A line for each name of checks.</summary>
    public static IReadOnlyList<HealthTotals> OfChecks(StateSnapshot state) =>
        ByName(state.ChecksInState(HealthEndpoints.AnyState).Checks.Select(static check => (check.Name, check.Status)));

    private static HealthTotals[] ByName(IEnumerable<(string Name, string Status)> things) =>
    [
        .. things.GroupBy(static thing => thing.Name, static thing => thing.Status, StringComparer.Ordinal)
            .OrderBy(static group => group.Key, StringComparer.Ordinal)
            .Select(static group => Sum(group.Key, group)),
    ];

    private static HealthTotals Sum(string? name, IEnumerable<string> statuses)
    {
        ILookup<string, string> found = statuses.ToLookup(static status => status, StringComparer.Ordinal);
        return new HealthTotals(
            name, found.Sum(static group => group.Count()), found[CheckStatus.Passing].Count(), found[CheckStatus.Warning].Count(), found[CheckStatus.Critical].Count());
    }

    private static string Worst(IEnumerable<CheckRecord> checks)
    {
        string worst = CheckStatus.Passing;
        foreach (CheckRecord check in checks)
        {
            if (check.Status == CheckStatus.Critical)
            {
                return CheckStatus.Critical;
            }

            worst = check.Status == CheckStatus.Warning ? CheckStatus.Warning : worst;
        }

        return worst;
    }
}
