using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Reports;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether each peer responds and has exchanged its roots, and whether each export names a peering.</summary>
internal static class PeeringCheck
{
    public static PartStatus Run(Observations seen)
    {
        Observed<FeatureReport> report = seen.LeaderReport(static leader => leader.Peerings, "peering:read");
        if (!report.HasValue)
        {
            return PartStatus.Unseen(report.Gap);
        }

        List<Problem> problems = [];
        Gap? gap = null;
        foreach (IGrouping<string, Finding> kind in report.Value.Findings.GroupBy(static found => found.Kind, StringComparer.Ordinal))
        {
            string peers = Phrases.List([.. kind.Select(static found => found.Subject)]);
            if (kind.Key == Finding.PeerUnchecked)
            {
                gap = new Gap(GapKind.NoResponse, $"the leader has not queried {peers} yet");
            }
            else
            {
                problems.Add(Describe(kind.First(), peers));
            }
        }

        return new PartStatus(report.Value.Count == 0 ? "none" : Phrases.Count(report.Value.Count, "peer"), problems, gap);
    }

    /// <param name="peers">All that have a finding of this kind.</param>
    private static Problem Describe(Finding first, string peers) => first.Kind switch
    {
        Finding.PeerFailing => new Problem(
            first.Kind,
            Severity.Degraded,
            $"The peering with {peers} is failing, so its services cannot be found.",
            $"The leader cannot query {first.Subject}: {first.Detail}",
            $"Check that the servers can reach the addresses in \"consul peering read -name {first.Subject}\", "
            + "and run \"consul status\" there. If the peer has lost the peering or has other addresses, establish it with a new token."),
        Finding.PeerOneWay => new Problem(
            first.Kind,
            Severity.Notice,
            $"The peering with {peers} works in one direction only, so its services cannot be found from here.",
            $"{first.Subject} queries this cluster, but the leader cannot query it: {first.Detail}",
            $"If you need its services, let the servers reach the addresses in \"consul peering read -name {first.Subject}\"."),
        Finding.PeerTerminated => new Problem(
            first.Kind,
            Severity.Degraded,
            $"The peering with {peers} has ended, so its services cannot be found.",
            "The other cluster has deleted it.",
            $"Establish it with a new token, or run \"consul peering delete -name {first.Subject}\"."),
        Finding.TrustDomainTaken => new Problem(
            first.Kind,
            Severity.Degraded,
            $"The roots of the peer {peers} are refused, so mesh calls to and from it fail.",
            $"{first.Subject} states the trust domain that the peering {first.Detail} has. Either both lead to one mesh, "
            + "or one of them states a trust domain that is not its own.",
            $"Compare \"consul peering read -name {first.Detail}\" with the TrustDomain in /v1/connect/ca/roots of both peers, "
            + "and delete the peering that is wrong."),
        Finding.PeerUntrusted => new Problem(
            first.Kind,
            Severity.Degraded,
            $"The roots cannot be exchanged with the peer {peers}, so mesh calls to and from it may fail.",
            $"The exchange with {first.Subject} fails: {first.Detail}",
            "Run \"consul status\" in the other cluster too, and correct the cause. The exchange is repeated every 10 seconds."),
        Finding.PeerOutdated => new Problem(
            first.Kind,
            Severity.Notice,
            $"The peering with {peers} supports only discovery, and no mesh calls.",
            "The release of the peer is older than 2.1.",
            "Upgrade the peer if services must call each other through the mesh."),
        Finding.UnknownConsumer => new Problem(
            first.Kind,
            Severity.Notice,
            $"Services are exported to {peers}, but there is no such peering.",
            "The name is misspelled, or the peering was deleted or does not exist yet. A later peering of that name gets the services.",
            "Compare \"consul peering list\" with \"consul config read -kind exported-services -name default\"."),
        _ => Problem.OfLaterRelease(first.Kind, peers),
    };
}
