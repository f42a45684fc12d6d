using K8sConsul.Cli.Commands.Status.Observing;

namespace K8sConsul.Cli.Commands.Status.Checks;

/// <summary>Whether a secondary datacenter copies ACLs and config entries from the primary. That is the leader's work.</summary>
internal static class ReplicationCheck
{
    public static PartStatus Run(Observations seen)
    {
        Observed<ServerStatus> leader = seen.LeaderStatus();
        if (!leader.HasValue)
        {
            return PartStatus.Unseen(leader.Gap);
        }

        if (leader.Value.ReplicationErrors is not [string first, ..])
        {
            return new PartStatus("no errors", [], Gap: null);
        }

        var problem = new Problem(
            Severity.Degraded,
            "Replication from the primary datacenter fails, so its changes do not arrive here.",
            first,
            "Check the primary with \"consul members -wan\", and the servers' replication token (acl.tokens.replication).");
        return new PartStatus("failing", [problem], Gap: null);
    }
}
