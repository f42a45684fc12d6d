using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Reports;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>
/// Whether the servers have the same data, and whether a secondary datacenter copies ACLs and config entries from the primary. The leader
/// reports both. Servers of other clusters show without a leader too.
/// </summary>
internal static class ReplicationCheck
{
    private const string Guide = "\"A server with different data\" in the recovery guide";

    public static PartStatus Run(Observations seen)
    {
        PartStatus status = OfLeader(seen);
        List<Problem> others = seen.Cluster.Value is { } cluster ? OtherClusterProblems.Of(cluster) : [];
        if (others.Count == 0)
        {
            return status;
        }

        const string Summary = "servers of another cluster";
        return new PartStatus(
            status.Problems.Count > 0 ? $"{status.Summary}, {Summary}" : Summary, [.. status.Problems, .. others], status.Gap);
    }

    private static PartStatus OfLeader(Observations seen)
    {
        Observed<OverviewServer> leader = seen.LeaderStatus();
        if (!leader.HasValue)
        {
            return PartStatus.Unseen(leader.Gap);
        }

        List<Problem> problems =
        [
            .. (leader.Value.Replicas?.Findings ?? [])
                .GroupBy(static found => found.Kind, StringComparer.Ordinal)
                .SelectMany(kind => Describe(kind.Key, [.. kind], leader.Value.Name)),
        ];
        string summary = problems.Count > 0 ? "servers have different data" : "no errors";
        if (leader.Value.ReplicationErrors is [string first, ..])
        {
            summary = "failing";
            problems.Add(new Problem(
                "replication-failing",
                Severity.Degraded,
                "Replication from the primary datacenter fails, so its changes do not arrive here.",
                first,
                "Check the primary with \"consul members -wan\", and the servers' replication token (acl.tokens.replication).")
            {
                Error = ErrorKinds.Of(first),
            });
        }

        return new PartStatus(summary, problems, Gap: null);
    }

    private static IEnumerable<Problem> Describe(string kind, Finding[] findings, string leader)
    {
        string servers = Phrases.List([.. findings.Select(static found => found.Subject)]);
        return kind switch
        {
            Finding.ReplicaDiffers => findings.Select(found => DescribeOddServer(found, leader)),
            Finding.ReplicasDisagree =>
            [
                new Problem(
                    kind,
                    Severity.Degraded,
                    $"The servers {servers} have different data, and no majority shows which is right.",
                    CauseOf(findings[0]),
                    $"Start or upgrade the other servers, and wait for the next comparison. If there are none, see {Guide}."),
            ],
            _ => [Problem.OfLaterRelease(kind, servers)],
        };
    }

    private static Problem DescribeOddServer(Finding found, string leader)
    {
        string replace = $"Replace {found.Subject} by a server with an empty data directory. See {Guide}.";
        return string.Equals(found.Subject, leader, StringComparison.Ordinal)
            ? new Problem(
                found.Kind,
                Severity.Degraded,
                $"The leader {found.Subject} has different data than most servers, and has not handed over its leadership.",
                CauseOf(found),
                $"Start the other voters, and run \"consul operator raft transfer-leader\". {replace}")
            : new Problem(
                found.Kind,
                Severity.Degraded,
                $"Server {found.Subject} has different data than most servers. From release 2.3 on, it answers no reads itself.",
                CauseOf(found),
                replace);
    }

    private static string CauseOf(Finding found) => $"These tables differ at the same log index: {found.Detail}.";
}
