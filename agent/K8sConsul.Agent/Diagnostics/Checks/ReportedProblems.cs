using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Words the findings from reports. It judges nothing, so it also shows the findings of a later release.</summary>
internal static class ReportedProblems
{
    /// <summary>A failure is over after this time. A report is up to ten seconds old, and a program may try less often.</summary>
    private const int QuietSecondsMax = 30;

    /// <summary>Takes the findings of a part that this release does not know.</summary>
    private const string DefaultPart = "agents";

    private const string SidecarKind = "connect-proxy";

    /// <summary>Each error of a finding is a problem of its own, up to this number.</summary>
    private const int ErrorsMax = 3;

    public static ILookup<string, Problem> ByPart(Observations seen, IReadOnlyCollection<string> parts)
    {
        Problem[] problems =
        [
            .. seen.Findings()
                .Where(finding => !RepeatsCertificateCheck(finding, seen))
                .Where(finding => !RepeatsMigrationCheck(finding, seen))
                .SelectMany(Describe),
        ];
        var members = new MemberNames(problems.Length > 0 ? seen.Members().Value ?? [] : []);
        int sinceRestore = seen.Departures.SecondsSinceRestore;
        Problem[] shown =
        [
            .. problems
                .Select(found => WithNamedNodes(found, members.In(found.Cause)))
                .Select(found => WithStoppedProxy(found, seen))
                .Select(WithTroubleshooting)
                .Select(found => RestoreProblems.WithHint(sinceRestore, found))
                .Select(found => found with { FormerNodes = [.. found.NeededServices.Select(seen.Departures.FailedAgentOf)] })
                .Where(found => !IsAboutStranger(found, problems, seen)),
        ];
        return shown.Concat(RestoreProblems.Of(sinceRestore, shown))
            .ToLookup(found => parts.Contains(found.Part, StringComparer.Ordinal) ? found.Part : DefaultPart, StringComparer.Ordinal);
    }

    /// <summary>The reader knows the machines by their names, and most errors have only an address.</summary>
    private static Problem WithNamedNodes(Problem found, string[] named)
    {
        string[] unnamed = [.. named.Except([.. found.Nodes, .. MemberNames.WordsOf(found.Cause)], StringComparer.Ordinal)];
        string note = unnamed.Length > 0 ? $" The error has the address of {Phrases.List(unnamed)}." : string.Empty;
        return found with { Symptom = found.Symptom + note, NamedNodes = named };
    }

    /// <summary>That command shows the same problems, so it is no part of their own advice.</summary>
    private static Problem WithTroubleshooting(Problem found) =>
        (found.Kind == JobKinds.Upstream.Name && found.Nodes.Count > 0) || found.Error == ErrorKind.IntentionAllows
            ? found with { NextStep = $"{found.NextStep} \"consul troubleshoot upstream\" checks the whole way." }
            : found;

    /// <summary>The health check of a silent proxy shows whether its process still runs.</summary>
    private static Problem WithStoppedProxy(Problem found, Observations seen)
    {
        if (found is not { Kind: FindingNames.Silent, FailingServices: [_, ..] proxies } || proxies.Count != found.Nodes.Count)
        {
            return found;
        }

        List<HealthCheck> critical = seen.CriticalChecks.Value ?? [];
        bool haveStopped = found.Nodes.Zip(proxies).All(proxy => critical.Exists(check =>
            (check.Node, check.ServiceName) == proxy && check.Type != ServiceCheck.AliasType && CheckAdvice.ShowsStop(check.Output)));
        return haveStopped
            ? found with { Cause = "Its process has stopped: nothing listens at its port.", NextStep = CheckAdvice.StartProxy }
            : found;
    }

    /// <summary>Anybody can ask for a certificate, and so does each new agent. A refusal matters only while a member is missed.</summary>
    private static bool IsAboutStranger(Problem found, Problem[] all, Observations seen)
    {
        if (found.Kind != JobKinds.RefusedAgent.Name || found.Severity != Severity.Notice)
        {
            return false;
        }

        IEnumerable<string> silent = all.Where(static one => one is { Kind: FindingNames.Silent, Part: DefaultPart })
            .SelectMany(static one => one.Nodes);
        IEnumerable<string> unregistered = (seen.BareNodes.Value ?? []).Select(static node => node.Node);

        // The check of the quorum says more about a server.
        IEnumerable<string> servers = (seen.Cluster.Value?.Servers ?? []).Select(static server => server.Name);
        IEnumerable<string> missed = silent.Concat(unregistered).Except(servers, StringComparer.Ordinal);
        return !found.NamedNodes.Intersect(missed, StringComparer.Ordinal).Any();
    }

    /// <summary><see cref="CertificateCheck"/> says more about the certificates of the agent that is asked.</summary>
    private static bool RepeatsCertificateCheck(PartFinding finding, Observations seen) =>
        finding.Name == JobKinds.CertificateExpiry.Name
        && finding is { Count: 1, Cases: [var only] }
        && only.Node == seen.Agent.Value?.Name;

    /// <summary>HashiCorp's clients send no reports, and no upgrade changes that. <see cref="MigrationCheck"/> names them.</summary>
    private static bool RepeatsMigrationCheck(PartFinding finding, Observations seen) =>
        finding is { Name: FindingNames.NotReporting, Area: DefaultPart } && finding.Count <= seen.Migration?.Value?.RemainingClients.Count;

    public static IEnumerable<Problem> Describe(PartFinding finding)
    {
        Severity severity = finding.Degrades ? Severity.Degraded : Severity.Notice;
        var general = new Problem(finding.Name, severity, finding.Summary, Cause: string.Empty, finding.Advice)
        {
            Part = finding.Area,
            Rank = FindingNames.RankOf(finding.Name),
        };
        FindingCase[][] errors =
        [
            .. finding.Cases.GroupBy(static found => found.Error, StringComparer.Ordinal)
                .Select(static same => same.ToArray())
                .OrderByDescending(static same => same[0].Error.Length > 0)
                .ThenByDescending(static same => same.Length)
                .Take(ErrorsMax),
        ];
        if (errors.Length == 0)
        {
            yield return general with { Symptom = $"{finding.Summary} It applies to {Phrases.Count(finding.Count, "part")}." };
        }

        int unlisted = finding.Count - errors.Sum(static same => same.Length);
        foreach (FindingCase[] same in errors)
        {
            string names = Phrases.List([.. same.Select(NameWithId)]);
            string rest = same == errors[^1] ? UnlistedText(unlisted, finding.HasMore) : string.Empty;
            yield return general with
            {
                Symptom = string.Join(' ', ExtentOf(same).Prepend($"{finding.Summary} Seen at {names}.{rest}")),
                Cause = CauseOf(finding, same),
                NextStep = ErrorAdvice.For(finding.Name, same[0]) ?? finding.Advice,
                IsQuiet = Array.TrueForAll(same, static found => found.QuietSeconds > QuietSecondsMax),
                Error = ErrorKinds.Of(same[0].Error),
                HasOwnError = same[0].Error.Length > 0,
                Nodes = Array.ConvertAll(same, static found => found.Node),
                IsOfServers = Array.TrueForAll(same, static found => found.Part == PartReport.Server),
                HasMeshGateway = Array.Exists(same, static found => found.Part == ServiceKinds.MeshGateway),
                Seconds = same.Max(static found => found.Seconds),
                FailingServices = [.. same.Select(found => FailingServiceOf(finding.Name, found)).OfType<string>()],
                NeededServices = [.. same.Select(found => NeededServiceOf(finding.Name, found)).OfType<string>()],
            };
        }
    }

    /// <returns>Null unless the case keeps a service or its sidecar from working.</returns>
    private static string? FailingServiceOf(string name, FindingCase found)
    {
        if (name == JobKinds.Delivery.Name)
        {
            return DeliveredServiceOf(found);
        }

        bool stopsProxy = name == FindingNames.Silent || name == JobKinds.Listener.Name || name == JobKinds.ProxyConfig.Name
            || name == JobKinds.ProxyCertificate.Name || name == JobKinds.ProxyReady.Name;
        return stopsProxy ? RegisteredNameOf(found) : null;
    }

    /// <returns>Null unless the failure of a service or a sidecar would explain the case.</returns>
    private static string? NeededServiceOf(string name, FindingCase found)
    {
        if (name == JobKinds.Upstream.Name || name == JobKinds.Ejection.Name || name == JobKinds.EmptyLookups.Name)
        {
            return found.Subject;
        }

        if (name == JobKinds.ProxyReady.Name || (name == FindingNames.NotReporting && found.Service.Length > 0))
        {
            return RegisteredNameOf(found);
        }

        if (name == FindingNames.ApplicationErrors)
        {
            return found.Part == SidecarKind ? found.Service : found.Subject;
        }

        return name == JobKinds.Delivery.Name ? DeliveredServiceOf(found) : null;
    }

    /// <summary>The caller's proxy counts these failures, with the called service as their subject.</summary>
    private static string DeliveredServiceOf(FindingCase found) => found.Subject.Length > 0 ? found.Subject : found.Service;

    private static string RegisteredNameOf(FindingCase found) =>
        found is { Part: SidecarKind, Service.Length: > 0 } ? found.Service + Sidecars.Suffix : found.Service;

    private static string UnlistedText(int unlisted, bool hasMore)
    {
        if (unlisted <= 0)
        {
            return hasMore ? " There may be more cases." : string.Empty;
        }

        return $" Not listed: {(hasMore ? "at least " : string.Empty)}{Phrases.Count(unlisted, "more case")}.";
    }

    /// <summary>A node can have several proxies of a service. So the ID is shown, unless it is the default for the service.</summary>
    private static string NameWithId(FindingCase found) =>
        found.ProxyId.Length == 0 || found.ProxyId == RegisteredNameOf(found) ? NameOf(found) : $"{NameOf(found)} [{found.ProxyId}]";

    private static string NameOf(FindingCase found)
    {
        string name = found.Part switch
        {
            PartReport.Agent or PartReport.Server => found.Node.Length > 0 ? $"{found.Part} {found.Node}" : $"a hidden {found.Part}",
            ControllerKinds.Registrator => "the registrator on " + (found.Node.Length > 0 ? found.Node : "a hidden node"),
            ControllerKinds.ServiceSync => "service sync",
            ControllerKinds.Operator => "the operator",
            FindingCase.ConfigEntry => found.Hidden ? "a hidden config entry" : "a config entry",
            _ => ProxyName(found) + (found.Node.Length > 0 ? $" on {found.Node}" : string.Empty),
        };
        return found.Subject.Length > 0 ? $"{name} ({found.Subject})" : name;
    }

    private static string ProxyName(FindingCase found)
    {
        bool isSidecar = found.Part == SidecarKind;
        if (found.Service.Length > 0)
        {
            return isSidecar ? $"the proxy of {found.Service}" : $"the {found.Part} {found.Service}";
        }

        // The leader drops a name that the catalog does not confirm.
        return $"{(found.Hidden ? "a hidden" : "an unregistered")} {(isSidecar ? "proxy" : found.Part)}";
    }

    /// <param name="cases">All have the same error.</param>
    private static string CauseOf(PartFinding finding, FindingCase[] cases)
    {
        if (cases[0].Error.Length > 0)
        {
            return Phrases.Sentence(cases[0].Error);
        }

        if (Array.Exists(cases, static found => found.Hidden))
        {
            return "The token may not read the details.";
        }

        return finding switch
        {
            { Name: FindingNames.Silent, Area: DefaultPart } =>
                "Its gossip works, so the servers refuse its agent token or its certificate, or its calls do not reach them.",
            { Name: FindingNames.Silent } => "Its process has stopped or hangs, or its agent refuses its connections or its token.",
            { Name: FindingNames.DeniedCalls } => "The intentions do not allow these calls, or their JWTs are refused.",
            _ => string.Empty,
        };
    }

    /// <returns>Sentences that say how many requests failed, and when.</returns>
    private static IEnumerable<string> ExtentOf(FindingCase[] cases)
    {
        long failed = cases.Sum(static found => found.Failed);
        long succeeded = cases.Sum(static found => found.Succeeded);
        if (failed > 0)
        {
            yield return $"In the last minute, {Phrases.Number(failed)} of {Phrases.Number(failed + succeeded)} failed.";
        }

        if (cases.Max(static found => found.OldestSeconds) is > 0 and int oldest)
        {
            yield return $"Work has been unfinished for at least {Phrases.Duration(TimeSpan.FromSeconds(oldest))}.";
        }

        if (cases.Min(static found => found.QuietSeconds) is > 0 and int quiet)
        {
            yield return $"The last reported failure was {Phrases.Duration(TimeSpan.FromSeconds(quiet))} ago.";
        }
        else if (cases.Max(static found => found.Seconds) is > 0 and int seconds)
        {
            yield return $"It began {Phrases.Duration(TimeSpan.FromSeconds(seconds))} ago.";
        }
    }
}
