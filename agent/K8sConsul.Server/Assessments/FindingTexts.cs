using System.Diagnostics;
using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>What each finding means, and what to do. Those of jobs are in <see cref="JobKinds"/>.</summary>
internal static class FindingTexts
{
    public static (string Summary, string Advice) Of(string name, string area)
    {
        if (JobKinds.Find(name) is { } kind)
        {
            return (kind.Summary, kind.Advice);
        }

        return (name, area) switch
        {
            (FindingNames.Silent, "agents") => (
                "An agent is a member, but does not report to the leader.",
                "Run \"consul status\" at that agent. It may not reach the servers, or its agent token may lack node:write."),
            (FindingNames.Silent, _) => (
                "A proxy is registered, but has stopped reporting to its agent.",
                "Check that its process runs, and that its token is valid. If it is gone for good, deregister it."),
            (FindingNames.NotReporting, "agents") => (
                "An agent does not report, because it or a server is of a release before 2.2.",
                "Upgrade all agents. Until then, run \"consul status\" at that agent."),
            (FindingNames.NotReporting, _) => (
                "A proxy is registered, but does not report. It is not running, or is of a release before 2.2.",
                "Start or upgrade it."),
            (FindingNames.Clock, _) => (
                "The clocks of the agents differ, so certificates and tokens may be refused.",
                "Synchronize the clocks, for example with NTP."),
            (FindingNames.DeniedCalls, _) => (
                "Calls to a service are denied.",
                "If that is not intended, run \"consul intention check\" with the caller and the service."),
            (FindingNames.ApplicationErrors, _) => (
                "An application responds with errors, or does not respond.",
                "Read the application's log."),
            (FindingNames.OtherJob, _) => (
                "A job of a later release fails.",
                "Run \"consul status\" at that agent."),
            _ => throw new UnreachableException(name),
        };
    }
}
