using K8sConsul.Agent.Diagnostics;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;

namespace K8sConsul.Cli.Commands.Troubleshoot;

/// <summary>Shows what the proxies on both sides have really seen, in the words of <c>consul status</c>.</summary>
internal sealed class ReportCheck(MeshReader reader, string source, DiscoveryChain chain)
{
    /// <summary>Fewer calls may all have met one short interruption.</summary>
    private const int UnlistedCallsMin = 10;

    private const string ApplicationFix = "If this lasts, read the logs of the called application and its proxies.";

    private const string EjectionFix = "Read the log of that instance. The proxy tries it again by itself, and uses it once it works.";

    /// <returns>None if the proxies report no failure.</returns>
    public List<Finding> Run()
    {
        // The leader has only the reports of its own datacenter.
        IEnumerable<string> called = chain.Targets.Values
            .Where(target => target.Peer.Length == 0 && target.Datacenter == chain.Datacenter)
            .Select(static target => target.Service);
        string[] services = [.. called.Prepend(source).Distinct(StringComparer.Ordinal)];
        TrafficSummary?[] reports;
        try
        {
            reports = Array.ConvertAll(services, reader.ProxyReports);
        }
        catch (ConsulException failure)
        {
            string text = $"the reports of the proxies cannot be read, so their calls are unknown: {failure.Message}";
            return [new(Severity.Warning, "reports", text, $"Run `consul connect proxy status` beside each proxy of {source}.")];
        }

        // The merge shortens each list of cases, so the others are left out first.
        Assessment ofLeader = OfThisCall(reports.SelectMany(static report => report?.Findings ?? []));
        Assessment ofAgent = OfThisCall((reader.AgentFindings()?.Findings ?? []).Select(finding => WithCasesOf(services, finding)));
        IReadOnlyList<PartFinding> ofCalls = Assessment.Merge(ofLeader, ofAgent)!.Findings;
        FindingCase[] failing =
        [
            .. ofCalls.Where(static finding => finding.Name == JobKinds.Upstream.Name && finding.Degrades)
                .SelectMany(static finding => finding.Cases),
        ];
        TrafficStats[] traffic =
        [
            .. (reports[0]?.Edges ?? [])
                .Where(edge => edge.Source == source && IsCalled(edge.Destination.Split('@')[0]))
                .Select(static edge => edge.Stats),
        ];
        bool mostFail = MakeMostCalls(failing, traffic);
        return
        [
            .. Diagnosis.OfReports(PartFinding.InOrder(ofCalls.Where(static finding => finding.Degrades)))
                .Select(problem => Describe(problem, mostFail)),
            .. DescribeApplicationErrors(traffic),
            .. ofCalls.Where(static finding => finding.Name == JobKinds.Ejection.Name).SelectMany(static one => one.Cases).Select(Describe),
            .. failing.Length == 0 ? DescribeUnlisted(traffic) : [],
        ];
    }

    /// <summary>The failing proxies count with their successes, because an outage may be younger than a report's minute.</summary>
    /// <param name="traffic">Of all the caller's proxies. One whose calls work has no case.</param>
    internal static bool MakeMostCalls(FindingCase[] failing, TrafficStats[] traffic)
    {
        double ofOthers = traffic.Sum(static stats => stats.Calls * stats.SuccessRate) - failing.Sum(static found => found.Succeeded);

        // The list of cases is shortened, so the traffic may show more failures than they do.
        bool mostHaveFailed = traffic.Sum(static stats => stats.Failed) * 2 > traffic.Sum(static stats => stats.Calls);
        return failing.Length > 0 && (mostHaveFailed || failing.Sum(static found => found.Failed + found.Succeeded) > ofOthers);
    }

    /// <summary>The run of failures may be too short or over, or the leader's list has only the caller's other upstreams.</summary>
    private Finding[] DescribeUnlisted(TrafficStats[] traffic)
    {
        long failed = traffic.Sum(static stats => stats.Failed);
        long calls = traffic.Sum(static stats => stats.Calls);
        string text = $"the proxies of {source} could not deliver {failed} of their {calls} calls in the last minute";
        Severity severity = failed == calls && calls >= UnlistedCallsMin ? Severity.Failure : Severity.Warning;
        return failed * 2 > calls ? [new(severity, "calls", text, ErrorAdvice.ReadProxyLogs)] : [];
    }

    /// <summary>These are no fault of the mesh, so they are only a warning, as they are only a notice in <c>consul status</c>.</summary>
    private Finding[] DescribeApplicationErrors(TrafficStats[] traffic)
    {
        long errors = traffic.Sum(static stats => stats.ApplicationErrors);
        long calls = traffic.Sum(static stats => stats.Calls);
        string text = $"{errors} of the {calls} calls of {source} in the last minute got an application error or no response";
        return errors * 2 > calls ? [new(Severity.Warning, "application", text, ApplicationFix)] : [];
    }

    private static Finding Describe(Problem problem, bool mostFail)
    {
        bool isOfCalls = problem.Kind == JobKinds.Upstream.Name;
        bool failsCalls = isOfCalls || problem.Effects.Any(static effect => effect.Kind == JobKinds.Upstream.Name);
        return new Finding(
            mostFail && failsCalls ? Severity.Failure : Severity.Warning,
            isOfCalls ? "calls" : "proxy",
            $"{problem.Symptom} {problem.Cause}".TrimEnd(),
            problem.NextStep);
    }

    private static PartFinding WithCasesOf(string[] services, PartFinding finding)
    {
        FindingCase[] cases = [.. finding.Cases.Where(found => services.Contains(found.Service, StringComparer.Ordinal))];
        return finding with { Cases = cases, Count = cases.Length };
    }

    private Assessment OfThisCall(IEnumerable<PartFinding> findings) =>
        new() { Findings = [.. findings.Select(WithCasesOfThisCall).Where(static finding => finding.Cases.Count > 0)] };

    /// <summary>Leaves out what concerns the caller's other upstreams, and those of the called service.</summary>
    private PartFinding WithCasesOfThisCall(PartFinding finding)
    {
        if (finding.Name != JobKinds.Upstream.Name && finding.Name != JobKinds.Ejection.Name)
        {
            return finding;
        }

        FindingCase[] cases = [.. finding.Cases.Where(found => found.Service == source && IsCalled(found.Subject.Split('@')[0]))];
        return finding with { Cases = cases, Count = cases.Length };
    }

    private bool IsCalled(string service) => service == chain.ServiceName || chain.Targets.Values.Any(target => target.Service == service);

    private Finding Describe(FindingCase ejection)
    {
        string node = ejection.Node.Length > 0 ? $" on {ejection.Node}" : string.Empty;
        string instances = ejection.Error.Length > 0 ? ejection.Error : "the token may not read which, or why";
        string text = $"the proxy of {source}{node} leaves out instances of {ejection.Subject}: {instances}";
        return new Finding(Severity.Warning, "ejection", text, EjectionFix);
    }
}
