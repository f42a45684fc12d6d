using K8sConsul.Contracts.Model;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Summaries;

/// <summary>The number of nodes, service instances or checks in each health status.</summary>
/// <param name="Name">The name of the service or check; null for the totals of all nodes.</param>
internal sealed record HealthTotals(string? Name, int Total, int Passing, int Warning, int Critical)
{
    /// <summary>Whether each instance of a service is in maintenance, or else its node or the instance whose sidecar it is.</summary>
    public bool IsInMaintenance { get; init; }

    /// <summary>Whether a service is one of the <see cref="StartingServices"/>.</summary>
    public bool IsStarting { get; init; }

    /// <summary>The totals of all nodes. A node's status is the worst status of its node-level checks.</summary>
    public static HealthTotals OfNodes(StateSnapshot state) => FromFailures(
        null,
        state.NodeCount,
        WorstStatuses<NodeRecord>(state, check => check.ServiceId.Length == 0 ? [state.Node(check.Node)!] : []).Values);

    /// <summary>The totals of each service. An instance's status is the worst status of its own checks and its node's checks.</summary>
    public static IReadOnlyList<HealthTotals> OfServices(StateSnapshot state)
    {
        ILookup<string, string> failures = WorstStatuses(state, InstancesOf)
            .ToLookup(static failed => failed.Key.Service, static failed => failed.Value, StringComparer.Ordinal);
        Dictionary<string, int> inMaintenance = state.ChecksInState(CheckStatus.Critical).Checks
            .Where(IsMaintenance)
            .GroupBy(static check => check.Node, StringComparer.Ordinal)
            .SelectMany(checks => checks.SelectMany(InstancesOf).Concat(SidecarsOf(checks.Key, checks)))
            .Distinct<ServiceRecord>(ReferenceEqualityComparer.Instance)
            .CountBy(static instance => instance.Service, StringComparer.Ordinal)
            .ToDictionary(StringComparer.Ordinal);
        return
        [
            .. state.ServiceNames.Select(service => FromFailures(service.Value, service.Count, failures[service.Value]) with
            {
                IsInMaintenance = inMaintenance.GetValueOrDefault(service.Value) == service.Count,
            }),
        ];

        IEnumerable<ServiceRecord> InstancesOf(CheckRecord check) =>
            check.ServiceId.Length == 0 ? state.ServicesOfNode(check.Node)
            : state.Service(check.Node, check.ServiceId) is { } instance ? [instance]
            : [];

        // A sidecar's alias check is critical while its instance is in maintenance.
        IEnumerable<ServiceRecord> SidecarsOf(string node, IEnumerable<CheckRecord> checks)
        {
            var ids = checks.Select(static check => check.ServiceId).ToHashSet(StringComparer.Ordinal);
            return state.ServicesOfNode(node).Where(service => service.Proxy is { } proxy && ids.Contains(proxy.DestinationServiceId));
        }
    }

    /// <summary>The totals for each check name.</summary>
    public static IReadOnlyList<HealthTotals> OfChecks(StateSnapshot state) =>
    [
        .. state.CheckNames.GroupBy(static checks => checks.Value.Name, StringComparer.Ordinal).Select(static named =>
        {
            int total = named.Sum(static checks => checks.Count);
            return new HealthTotals(named.Key, total, In(CheckStatus.Passing), In(CheckStatus.Warning), In(CheckStatus.Critical));

            int In(string status) => named.FirstOrDefault(checks => checks.Value.Status == status)?.Count ?? 0;
        }),
    ];

    private static bool IsMaintenance(CheckRecord check) => check.CheckId == HealthCheck.NodeMaintenanceId
        || check.CheckId.StartsWith(HealthCheck.ServiceMaintenancePrefix, StringComparison.Ordinal);

    /// <summary>The status of each record that has a failing check. Passing checks are not visited.</summary>
    private static Dictionary<T, string> WorstStatuses<T>(StateSnapshot state, Func<CheckRecord, IEnumerable<T>> subjectsOf)
        where T : class
    {
        var worst = new Dictionary<T, string>(ReferenceEqualityComparer.Instance);
        foreach (string status in (string[])[CheckStatus.Warning, CheckStatus.Critical])
        {
            foreach (T subject in state.ChecksInState(status).Checks.Where(check => check.Status == status).SelectMany(subjectsOf))
            {
                worst[subject] = status;
            }
        }

        return worst;
    }

    private static HealthTotals FromFailures(string? name, int total, IEnumerable<string> failures)
    {
        int warning = failures.Count(static status => status == CheckStatus.Warning);
        int critical = failures.Count(static status => status == CheckStatus.Critical);
        return new HealthTotals(name, total, total - warning - critical, warning, critical);
    }
}
