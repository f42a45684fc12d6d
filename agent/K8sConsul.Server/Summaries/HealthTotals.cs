using K8sConsul.Server.Catalog;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Summaries;

/// <summary>The number of nodes, service instances or checks in each health status.</summary>
/// <param name="Name">The name of the service or check; null for the totals of all nodes.</param>
internal sealed record HealthTotals(string? Name, int Total, int Passing, int Warning, int Critical)
{
    /// <summary>The totals of all nodes. A node's status is the worst status of its node-level checks.</summary>
    public static HealthTotals OfNodes(StateSnapshot state) => Sum(null, state.NodeList().Nodes.Select(node => Worst(state.NodeLevelChecks(node.Node))));

    /// <summary>The totals of each service. An instance's status is the worst status of its own checks and its node's checks.</summary>
    public static IReadOnlyList<HealthTotals> OfServices(IEnumerable<HealthRecord> instances) =>
        ByName(instances.Select(static instance => (instance.Service.Service, Worst(instance.Checks))));

    /// <summary>The totals for each check name.</summary>
    public static IReadOnlyList<HealthTotals> OfChecks(StateSnapshot state) =>
        ByName(state.ChecksInState(HealthEndpoints.AnyState).Checks.Select(static check => (check.Name, check.Status)));

    private static HealthTotals[] ByName(IEnumerable<(string Name, string Status)> items) =>
    [
        .. items.GroupBy(static item => item.Name, static item => item.Status, StringComparer.Ordinal)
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
