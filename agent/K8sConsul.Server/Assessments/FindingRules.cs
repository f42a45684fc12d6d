using K8sConsul.Acl;
using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>
/// Turns reports into findings. It is a pure function, which the leader applies to the datacenter and each agent to itself. Every case
/// names the part that reported, so no sender can make another part look unwell.
/// </summary>
public static class FindingRules
{
    /// <param name="reader">Names and errors that it may not read are hidden. Findings and their counts are the same for everyone.</param>
    public static Assessment Assess(Evidence evidence, Authorizer reader)
    {
        IEnumerable<PartReport> reporting = evidence.Nodes
            .SelectMany(static node => node.Parts)
            .Where(static part => part is { Unreported: false, SilentSeconds: 0 });
        int agents = reporting.Count(static part => ReportRules.IsAgent(part.Kind));
        int proxies = reporting.Count(static part => ReportRules.IsProxy(part.Kind));
        IEnumerable<Sighting> sightings = ClockRule.Sightings(evidence.Nodes).Concat(OfParts(evidence, static _ => true));
        return new Assessment(evidence.IsSettling, agents, proxies) { Findings = Group(sightings, reader) };
    }

    /// <summary>The findings about the proxies of one service, or about one gateway.</summary>
    internal static IReadOnlyList<PartFinding> OfService(Evidence evidence, string service, Authorizer reader) =>
        Group(OfParts(evidence, part => string.Equals(part.Service, service, StringComparison.Ordinal)), reader);

    /// <summary>Whether a traffic row gives a finding. The leader keeps the others only in packed form.</summary>
    internal static bool Concerns(TrafficRow row) => row.Key.Inbound && row.Denied + row.ApplicationErrors > 0;

    private static List<Sighting> OfParts(Evidence evidence, Func<PartReport, bool> isIncluded)
    {
        List<Sighting> sightings = [];
        foreach (NodeEvidence node in evidence.Nodes)
        {
            foreach (PartReport part in node.Parts.Where(isIncluded))
            {
                if (part.Unreported || part.SilentSeconds > 0)
                {
                    sightings.Add(OfAbsence(node, part));
                }
                else if (part.Jobs.Count + part.Traffic.Count > 0)
                {
                    sightings.AddRange(OfJobs(evidence, node, part));
                    sightings.AddRange(OfCalls(node, part));
                }
            }
        }

        return sightings;
    }

    private static Sighting OfAbsence(NodeEvidence node, PartReport part)
    {
        string area = AreaOf(part, kind: null);
        FindingCase found = CaseOf(node, part);
        return part.Unreported
            ? new Sighting(FindingNames.NotReporting, area, Degrades: false, found)
            : new Sighting(FindingNames.Silent, area, Degrades: true, found with { Seconds = Aged(part.SilentSeconds, node) });
    }

    private static IEnumerable<Sighting> OfJobs(Evidence evidence, NodeEvidence node, PartReport part)
    {
        foreach (JobReport job in part.Jobs)
        {
            // Unknown names share one finding, so that senders cannot add findings without limit.
            JobKind? kind = JobKinds.Find(job.Name);
            bool degrades = JobRules.IsFailing(job)
                && !JobRules.IsExplainedByElection(job, node.Age, evidence)
                && !JobRules.IsExplainedByOutage(job, part);

            // The numbers of other jobs are those of polls, retries and lines of the log.
            bool countsRequests = !job.Lasting && !job.OnlyFailures;
            FindingCase found = CaseOf(node, part) with
            {
                Part = ReportRules.IsProxy(part.Kind) ? part.Kind : kind?.Controller ?? part.Kind,
                Subject = kind is null ? job.Name : job.Subject,
                Error = job.Error,
                Seconds = Aged(job.Seconds, node),
                QuietSeconds = degrades || job.Lasting ? 0 : Aged(job.QuietSeconds, node),
                OldestSeconds = job.OldestSeconds,
                Failed = countsRequests ? job.Failed : 0,
                Succeeded = countsRequests ? job.Succeeded : 0,
            };
            yield return new Sighting(kind?.Name ?? FindingNames.OtherJob, AreaOf(part, kind), degrades, found, job.Service)
            {
                HasMore = job.HasMore,
            };
        }
    }

    /// <summary>Denied calls and an application's errors are no fault of Consul. They are shown with the service that was called.</summary>
    private static IEnumerable<Sighting> OfCalls(NodeEvidence node, PartReport part)
    {
        foreach (TrafficRow row in part.Traffic.Where(Concerns))
        {
            FindingCase found = CaseOf(node, part) with { Subject = row.Key.Source, Succeeded = row.Succeeded };
            var sighting = new Sighting(FindingNames.DeniedCalls, AreaOf(part, kind: null), Degrades: false, found, row.Key.Source);
            if (row.Denied > row.Limited)
            {
                yield return sighting with { Case = found with { Failed = row.Denied - row.Limited } };
            }

            if (row.Limited > 0)
            {
                yield return sighting with { Name = FindingNames.LimitedCalls, Case = found with { Failed = row.Limited } };
            }

            if (row.ApplicationErrors > 0)
            {
                yield return sighting with { Name = FindingNames.ApplicationErrors, Case = found with { Failed = row.ApplicationErrors } };
            }
        }
    }

    private static FindingCase CaseOf(NodeEvidence node, PartReport part) => new(part.Kind, node.Node, part.Service, part.ProxyId);

    private static int Aged(int seconds, NodeEvidence node) => seconds + (int)node.Age.TotalSeconds;

    private static string AreaOf(PartReport part, JobKind? kind)
    {
        if (!ReportRules.IsProxy(part.Kind))
        {
            return kind?.Area ?? "agents";
        }

        return ReportRules.IsGateway(part.Kind) ? "gateways" : "mesh";
    }

    internal static IReadOnlyList<PartFinding> Group(IEnumerable<Sighting> sightings, Authorizer reader)
    {
        var filter = new NameFilter(reader);
        var findings = new List<PartFinding>();
        foreach (var same in sightings.GroupBy(static seen => (seen.Name, seen.Area, seen.Degrades)))
        {
            (string summary, string advice) = FindingTexts.Of(same.Key.Name, same.Key.Area, same.Key.Degrades);
            IEnumerable<Sighting> worst = same
                .OrderByDescending(static seen => seen.Case.Failed)
                .ThenBy(static seen => seen.Case.Node, StringComparer.Ordinal)
                .Take(PartFinding.CasesMax);
            findings.Add(new PartFinding(same.Key.Name, same.Key.Area, same.Key.Degrades, summary, advice, same.Count())
            {
                HasMore = same.Any(static seen => seen.HasMore || seen.Case.Subject == ReportLimits.Other),
                Cases = [.. worst.Select(filter.Apply)],
            });
        }

        return PartFinding.InOrder(findings);
    }
}
