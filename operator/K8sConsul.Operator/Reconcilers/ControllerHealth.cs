using K8sConsul.Operator.Execution;
using K8sConsul.Outcomes;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Names the registrators, or the service sync, that the leader knows to be failing. Pure.</summary>
/// <remarks>The message leaves out the error, which may change with each attempt, so that a lasting problem gives one Event.</remarks>
internal static class ControllerHealth
{
    private const int NodesMax = 5;

    public static Problem? Failing(Assessment assessment)
    {
        // In a new cluster and after an outage, controllers have been waiting for their tokens or for a leader.
        if (assessment.Settling)
        {
            return null;
        }

        foreach (PartFinding finding in assessment.Findings.OrderByDescending(static finding => finding.Degrades))
        {
            switch (JobKinds.Find(finding.Name)?.Controller)
            {
                case ControllerKinds.Registrator when finding.Degrades:
                    return new Problem("RegistratorFailing", $"{NodesOf(finding)}: {finding.Summary} Run \"consul status\" for the cause");
                case ControllerKinds.ServiceSync:
                    return new Problem("ServiceSyncFailing", $"{finding.Summary} Run \"consul status\" for the cause")
                    {
                        // Its token is weak, so anybody may have sent the report.
                        IsNotice = !finding.Degrades,
                    };
            }
        }

        return null;
    }

    private static string NodesOf(PartFinding finding)
    {
        string[] nodes = [.. finding.Cases.Select(static found => found.Node).Distinct(StringComparer.Ordinal)];
        string more = nodes.Length > NodesMax ? " and others" : string.Empty;
        return string.Join(", ", nodes.Order(StringComparer.Ordinal).Take(NodesMax)) + more;
    }
}
