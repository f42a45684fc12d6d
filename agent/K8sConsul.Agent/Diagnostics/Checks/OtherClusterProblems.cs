using K8sConsul.Clustering.Identity;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Reports;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Explains the servers of other clusters. <see cref="QuorumCheck"/> explains those that are members of this one.</summary>
internal static class OtherClusterProblems
{
    private const string UsualCauses =
        "A server has joined with the data of another cluster, or old machines have booted after a recovery or a rebuild.";

    public static List<Problem> Of(ClusterOverview cluster) =>
    [
        .. cluster.OtherClusters.Findings
            .Where(found => found.Kind != Finding.ServerOfAnotherCluster || !cluster.Servers.Exists(server => server.Name == found.Subject))
            .GroupBy(static found => found.Kind, StringComparer.Ordinal)
            .SelectMany(static kind => Describe(kind.Key, [.. kind])),
    ];

    private static IEnumerable<Problem> Describe(string kind, Finding[] findings)
    {
        string subjects = Phrases.List([.. findings.Select(static found => found.Subject)]);
        return kind switch
        {
            Finding.ServerOfAnotherCluster =>
            [
                new Problem(
                    kind,
                    Severity.Degraded,
                    $"The gossip pool has servers of another cluster, which serve other data: {subjects}.",
                    $"{EvidenceOf(findings[0])} {UsualCauses}",
                    StrangerAdvice.TwoClusters + "."),
            ],
            Finding.DatacenterOfTwoClusters => findings.Select(static found => new Problem(
                found.Kind,
                Severity.Degraded,
                $"Datacenter {found.Subject} has servers of two clusters, which serve different data.",
                $"{UsualCauses} From the server that responded, {found.Detail}.",
                StrangerAdvice.TwoRemoteClusters + ".")),
            _ => [Problem.OfLaterRelease(kind, subjects)],
        };
    }

    private static string EvidenceOf(Finding found) => found.Detail.Length > 0
        ? $"{found.Subject} has the cluster ID {found.Detail}."
        : $"{found.Subject} has data, and is not a member of this cluster.";
}
