using System.Diagnostics;
using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>What each finding means, and what to do. Those of jobs are in <see cref="JobKinds"/>.</summary>
internal static class FindingTexts
{
    public static (string Summary, string Advice) Of(string name, string area, bool degrades)
    {
        if (JobKinds.Find(name) is { } kind)
        {
            string summary = degrades ? kind.Summary : kind.PastSummary ?? kind.Summary;
            return (summary, area == "gateways" ? kind.GatewayAdvice ?? kind.Advice : kind.Advice);
        }

        return (name, area) switch
        {
            (FindingNames.Silent, "agents") => (
                "An agent is a member, but does not report to the leader.",
                "Run \"consul status\" at that agent. Check that it can connect to port 8300, and that its agent token has node:write."),
            (FindingNames.Silent, _) => (
                "A proxy is registered, but has stopped reporting to its agent.",
                "Check that it runs, can connect to its agent and has a valid token, and read its log. If it is gone, deregister it."),
            (FindingNames.NotReporting, "agents") => (
                "An agent does not report, because it or a server is of a release before 2.2.",
                "Upgrade all agents. Until then, run \"consul status\" at that agent."),
            (FindingNames.NotReporting, _) => (
                "A proxy is registered, but does not report.",
                "Start it, or upgrade it if it is older than 2.2. Otherwise read its log, and check its connection to the agent."),
            (FindingNames.Clock, _) => (
                "The clocks of the agents differ, so certificates and tokens may be refused.",
                "Synchronize the clocks, for example with NTP."),
            (FindingNames.DeniedCalls, _) => (
                "Calls to a service were denied.",
                "If that is not intended, run \"consul troubleshoot upstream\" for the caller and the service, which shows the rule."),
            (FindingNames.LimitedCalls, _) => (
                "Calls to a service exceeded its rate limit.",
                "If that is not intended, raise the RateLimits in its service-defaults, or add instances."),
            (FindingNames.RuleWarning, _) => (
                "A rule does not take effect as it is written.",
                "Correct the config entry. Writing it again with \"consul config write\" shows its other warnings."),
            (FindingNames.UncheckedInstance, _) => (
                "Nothing checks an instance, so DNS returns it also when it is gone.",
                "If it is gone, remove it with PUT /v1/catalog/deregister. Otherwise register it with a health check."),
            (FindingNames.ApplicationErrors, _) => (
                "An application responded with errors or not in time, or its proxy could not reach it.",
                "Read the logs of the application and its proxy."),
            (FindingNames.OtherJob, _) => (
                "A job of a later release fails.",
                "Run \"consul status\" at that agent."),
            _ => throw new UnreachableException(name),
        };
    }
}
