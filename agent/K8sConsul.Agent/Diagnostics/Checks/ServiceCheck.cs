using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Contracts.Model;
using K8sConsul.Outcomes;
using K8sConsul.Server.Timelines;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether each service has a healthy instance. As in DNS, an instance with a warning counts as healthy.</summary>
internal static class ServiceCheck
{
    /// <summary>Such a check of a sidecar repeats the status and the output of its service's checks.</summary>
    public const string AliasType = "alias";

    private const string Down = "service-down";

    private const string Maintenance = "service-maintenance";

    private const string EndMaintenance = "To end it, run \"consul maint -disable\" on each node, with -service=ID for an instance.";

    /// <summary>Each service with a failing check of its own is a problem of its own, up to this number.</summary>
    private const int CausesMax = 5;

    /// <summary>An instance that is critical for a shorter time may just be restarting.</summary>
    private const int RestartSeconds = 60;

    public static PartStatus Run(Observations seen)
    {
        if (!seen.Services.HasValue)
        {
            return PartStatus.Unseen(seen.Relays ? Gap.Relayed : seen.Services.Gap);
        }

        List<ServiceTotals> services = seen.Services.Value.Services;
        ServiceTotals[] down = [.. services.Where(static service => service.Critical >= service.Instances)];
        ILookup<bool, ServiceTotals> excused = down.ToLookup(service => IsExcused(service, seen));
        List<Problem> problems = [.. Describe([.. excused[false]], seen), .. Notices([.. excused[true]], seen)];
        problems.AddRange(ServiceDemand.Gone(seen).Take(CausesMax));
        Gap? gap = seen.Services.Gap;
        string[] absent =
            [.. seen.ExpectedServices.Except(services.Select(static service => service.Name), StringComparer.OrdinalIgnoreCase)];
        if (absent.Length > 0 && services.Exists(static service => service.IsHidden))
        {
            // It may be one of the hidden services.
            gap ??= Gap.Denied($"service:read for {Phrases.List(absent)}, or it is absent");
            absent = [];
        }
        else if (absent.Length > 0)
        {
            problems.Add(new Problem(
                "service-absent",
                Severity.Degraded,
                $"{Phrases.Count(absent.Length, "service has", "services have")} no instance at all: {Phrases.List(absent)}.",
                "No instance was registered, ACLs denied the registration, or all instances were deregistered.",
                "Start an instance. If one runs, run \"consul status\" on its node."
                + (seen.MayBeOnKubernetes ? " For a pod, read the Events in \"kubectl describe pod\"." : string.Empty)));
        }

        if (PartlyInMaintenance(down, seen.CriticalChecks.Value ?? []) is { } maintenance)
        {
            problems.Add(maintenance);
        }

        if (PartlyFailing(services, seen) is { } failing)
        {
            problems.Add(failing);
        }

        if (seen.Services.Value.Flapping is { Count: > 0 } flapping)
        {
            problems.Add(NoticeOf(flapping));
        }

        string summary = $"{Phrases.Number(services.Count - down.Length)} of {Phrases.Number(services.Count + absent.Length)} available";

        // A failing agent or proxy takes services down, which in turn fails their callers.
        int rank = FindingNames.RankOf(JobKinds.Delivery.Name);
        bool isOld = seen.Services.Gap == Gap.OutOfDate;
        return new PartStatus(summary, [.. problems.Select(problem => problem with { Rank = rank, IsFromOldData = isOld })], gap);
    }

    /// <returns>The name itself, unless it is that of a sidecar.</returns>
    public static string ServedBy(string name) =>
        name.EndsWith(Sidecars.Suffix, StringComparison.Ordinal) ? name[..^Sidecars.Suffix.Length] : name;

    /// <summary>Whoever names a service with <c>-service</c> needs a healthy instance of it now.</summary>
    private static bool IsExcused(ServiceTotals service, Observations seen) =>
        (service.IsInMaintenance || service.IsStarting) && !seen.ExpectedServices.Contains(service.Name, StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<Problem> Notices(ServiceTotals[] excused, Observations seen)
    {
        if (Array.FindAll(excused, static service => service.IsInMaintenance) is { Length: > 0 } paused)
        {
            yield return new Problem(
                Maintenance,
                Severity.Notice,
                $"{Phrases.Count(paused.Length, "service is", "services are")} in maintenance: {NamesOf(paused)}.",
                $"All instances are in maintenance, or their nodes are.{NodesInMaintenance(seen)}{MaintenanceOf(paused[0], seen)}",
                EndMaintenance)
            {
                FailingServices = Array.ConvertAll(paused, static service => service.Name),
            };
        }

        // A first deployment may well be broken, so each service is listed with its own failing check.
        List<HealthCheck> critical = seen.CriticalChecks.Value ?? [];
        IGrouping<string, ServiceTotals>[] starting =
        [
            .. excused.Where(static service => !service.IsInMaintenance)
                .GroupBy(service => StartingFailure(service, critical), StringComparer.Ordinal),
        ];
        foreach (IGrouping<string, ServiceTotals> same in starting.Take(CausesMax))
        {
            yield return Starting([.. same], same.Key, critical);
        }

        if (starting.Length > CausesMax)
        {
            yield return Starting([.. starting[CausesMax..].SelectMany(static same => same)], failure: string.Empty, critical: []);
        }
    }

    /// <summary>Nothing else reminds anybody of a maintenance while other instances serve.</summary>
    /// <param name="down">These services have a finding of their own, which names their maintenance.</param>
    private static Problem? PartlyInMaintenance(ServiceTotals[] down, List<HealthCheck> critical)
    {
        bool areNodesNamed = Array.Exists(down, static service => service.IsInMaintenance);
        HashSet<string> named = down.Select(static service => service.Name).ToHashSet(StringComparer.Ordinal);
        List<HealthCheck> paused = critical.FindAll(check =>
            check.CheckID == HealthCheck.NodeMaintenanceId ? !areNodesNamed : !IsFailure(check) && !named.Contains(check.ServiceName));
        if (paused.Count == 0)
        {
            return null;
        }

        return new Problem(
            "instance-maintenance",
            Severity.Notice,
            $"Maintenance mode keeps these out of DNS and the mesh: {Phrases.List(paused.ConvertAll(NameOf))}.",
            paused.Find(static check => check.Notes.Length > 0) is { } first
                ? Phrases.Sentence($"The reason for {NameOf(first)} is: {first.Notes}")
                : string.Empty,
            EndMaintenance);

        static string NameOf(HealthCheck check) => check.CheckID == HealthCheck.NodeMaintenanceId
            ? $"the node {check.Node}"
            : $"{check.CheckID[HealthCheck.ServiceMaintenancePrefix.Length..]} on {check.Node}";
    }

    /// <summary>Nothing else reminds anybody of such an instance while others serve. Its sidecar would only repeat it.</summary>
    private static Problem? PartlyFailing(List<ServiceTotals> services, Observations seen)
    {
        HashSet<string> served = [.. services.Where(static one => one.Critical < one.Instances).Select(static one => one.Name)];
        List<HealthCheck> failing = (seen.CriticalChecks.Value ?? []).FindAll(check =>
            served.Contains(check.ServiceName)
            && check.Type != AliasType
            && seen.Departures.Of(check.ServiceName) is { Cause: HealthEventCauses.Check } last
            && (last.Node, last.CheckId) == (check.Node, check.CheckID)
            && seen.Departures.SecondsSince(check.ServiceName) >= RestartSeconds);
        if (failing is not [var first, ..])
        {
            return null;
        }

        List<string> names = failing.ConvertAll(static check => $"{check.ServiceName} on {check.Node}");
        return new Problem(
            "instance-failing",
            Severity.Notice,
            $"These instances have been critical for over a minute, while others serve: {Phrases.List(names)}.",
            Quote(first),
            WithAdviceFor(first, ShowHealth(first.ServiceName)))
        {
            Nodes = failing.ConvertAll(static check => check.Node),
            NeededServices = failing.ConvertAll(static check => check.ServiceName),
        };
    }

    private static string MaintenanceOf(ServiceTotals service, Observations seen) =>
        seen.CriticalChecks.Value?.Find(check => check.ServiceName == service.Name && !IsFailure(check)) is { } paused
            ? " " + Phrases.Sentence($"{service.Name} is in maintenance on {paused.Node}: {paused.Notes}".TrimEnd(':', ' '))
            : string.Empty;

    private static string NodesInMaintenance(Observations seen)
    {
        List<HealthCheck> paused = seen.CriticalChecks.Value?.FindAll(static one => one.CheckID == HealthCheck.NodeMaintenanceId) ?? [];
        string reason = paused.Find(static check => check.Notes.Length > 0) is { } first
            ? " " + Phrases.Sentence($"The reason for {first.Node} is: {first.Notes}")
            : string.Empty;
        return paused.Count > 0 ? $" These nodes are: {Phrases.List(paused.ConvertAll(static one => one.Node))}.{reason}" : string.Empty;
    }

    /// <summary>It explains the failed calls to these services, as it would if they were not new.</summary>
    private static Problem Starting(ServiceTotals[] services, string failure, List<HealthCheck> critical)
    {
        string[] names = Array.ConvertAll(services, static service => service.Name);
        HealthCheck? own = critical.Find(check => names[0].Length > 0 && check.ServiceName == names[0] && check.Type != AliasType);
        const string Wait = "Wait for its checks to pass. It becomes a problem two minutes after its registration.";
        return new Problem(
            "service-starting",
            Severity.Notice,
            $"{Phrases.Count(services.Length, "service is", "services are")} starting: {NamesOf(services)}.",
            $"The service is new, and has not had a healthy instance yet. {failure}".TrimEnd(),
            WithAdviceFor(own, Wait))
        {
            FailingServices = own is null ? names : [.. names, .. names.Select(ServedBy)],
            NeededServices = own is null && ServedBy(names[0]) != names[0] ? Array.ConvertAll(names, ServedBy) : [],
        };
    }

    /// <returns>Empty if no check has failed yet. One that has not run has no output.</returns>
    private static string StartingFailure(ServiceTotals service, List<HealthCheck> critical)
    {
        HealthCheck? failing = service.IsHidden
            ? null
            : critical.Find(check => check.ServiceName == service.Name && IsFailure(check) && check.Output.Length > 0);
        return failing is null ? string.Empty : Quote(failing);
    }

    /// <summary>It is only a notice, because the service may have other instances, and is a problem of its own while it has none.</summary>
    private static Problem NoticeOf(List<FlappingInstance> flapping)
    {
        string[] names = [.. flapping.Select(static one => one.Node.Length == 0 ? "a hidden instance" : $"{one.ServiceId} on {one.Node}")];
        return new Problem(
            "instance-flapping",
            Severity.Notice,
            $"{Phrases.Count(flapping.Count, "instance is", "instances are")} flapping: {Phrases.List(names)}.",
            "A flapping instance has left DNS at least five times in the last ten minutes.",
            flapping[0].Node.Length == 0
                ? "Run this again with a token that has service:read and node:read."
                : $"Run \"consul health -history {flapping[0].Service}\" to see why.")
        {
            Nodes = flapping.ConvertAll(static one => one.Node),
            NeededServices = flapping.ConvertAll(static one => ServedBy(one.Service)),
        };
    }

    private static string NamesOf(ServiceTotals[] services) => Phrases.List(Array.ConvertAll(
        services,
        static service => $"{(service.IsHidden ? "a hidden service" : service.Name)} (0 of {Phrases.Number(service.Instances)})"));

    /// <summary>Failures come before planned maintenance.</summary>
    private static IEnumerable<Problem> Describe(ServiceTotals[] down, Observations seen)
    {
        Observed<List<HealthCheck>> critical = seen.CriticalChecks;
        ILookup<string, HealthCheck> checks = (critical.Value ?? []).ToLookup(static check => check.ServiceName, StringComparer.Ordinal);
        ServiceTotals[] named = Array.FindAll(down, static service => !service.IsHidden);
        ServiceTotals[] failing = Array.FindAll(named, service => checks[service.Name].Any(IsFailure));
        foreach (ServiceTotals service in failing.Take(CausesMax))
        {
            yield return WithOwnChecks(service, [.. checks[service.Name].Where(IsFailure)]) with
            {
                Seconds = seen.Departures.SecondsSince(service.Name),
            };
        }

        if (failing.Length > CausesMax)
        {
            yield return ProblemOf(Down, failing[CausesMax..], "Each has a critical check of its own.");
        }

        IEnumerable<IGrouping<string?, ServiceTotals>> onFailedNodes = named
            .Where(service => !checks.Contains(service.Name))
            .GroupBy(service => seen.Departures.Of(service.Name)?.Cause, StringComparer.Ordinal);
        foreach (IGrouping<string?, ServiceTotals> same in onFailedNodes)
        {
            yield return WithNodeChecks([.. same], [.. checks[string.Empty]], seen);
        }

        if (down.Length - named.Length is > 0 and int hidden)
        {
            yield return new Problem(
                Down,
                Severity.Degraded,
                $"{Phrases.Count(hidden, "service has", "services have")} no healthy instance.",
                "The token may not read the details.",
                "Run this again with a token that has service:read.");
        }

        if (named.Except(failing).Where(service => checks.Contains(service.Name)).ToArray() is [var first, ..] paused)
        {
            HealthCheck check = checks[first.Name].First();
            string kind = Array.TrueForAll(paused, static service => service.IsInMaintenance) ? Maintenance : Down;
            yield return ProblemOf(kind, paused, $"{first.Name} is in maintenance on {check.Node}: {check.Notes}");
        }
    }

    private static Problem ProblemOf(string kind, ServiceTotals[] services, string cause) => new(
        kind,
        Severity.Degraded,
        $"{Phrases.Count(services.Length, "service has", "services have")} no healthy instance: {NamesOf(services)}.",
        cause,
        ShowHealth(services[0].Name))
    {
        FailingServices = Array.ConvertAll(services, static service => service.Name),
    };

    /// <summary>A sidecar fails together with its service, through an alias check. If it fails alone, calls to that fail.</summary>
    private static Problem WithOwnChecks(ServiceTotals service, HealthCheck[] failing)
    {
        HealthCheck? own = Array.Find(failing, static check => check.Type != AliasType);
        Problem problem = ProblemOf(Down, [service], Quote(own ?? failing[0]));
        string served = ServedBy(service.Name);
        problem = problem with
        {
            NextStep = WithAdviceFor(own, problem.NextStep),
            Nodes = [.. failing.Select(static check => check.Node).Distinct(StringComparer.Ordinal)],
        };
        if (served == service.Name)
        {
            return problem;
        }

        if (own is null)
        {
            return problem with { NeededServices = [served] };
        }

        return problem with { NeededServices = [service.Name], FailingServices = [service.Name, served] };
    }

    /// <summary>Only the departures say which of the nodes with a critical check have the services.</summary>
    private static Problem WithNodeChecks(ServiceTotals[] services, HealthCheck[] all, Observations seen)
    {
        HashSet<(string?, string?)> departed =
            [.. services.Select(service => seen.Departures.Of(service.Name)).Select(static last => (last?.Node, last?.CheckId))];
        HealthCheck[] known = Array.FindAll(all, check => departed.Contains((check.Node, check.CheckID)));
        HealthCheck[] checks = known.Length > 0 ? known : all;
        Problem problem = ProblemOf(Down, services, NodeCause(checks, isComplete: seen.CriticalChecks.Gap is null));
        return problem with
        {
            NextStep = checks is [{ CheckID: HealthCheck.NodeMaintenanceId }]
                ? EndMaintenance
                : WithAdviceFor(checks is [var only] ? only : null, problem.NextStep),
            Nodes = Array.ConvertAll(checks, static check => check.CheckID == CheckRecord.SerfHealthId ? check.Node : string.Empty),
            IsOfFailedAgents = Array.TrueForAll(checks, static check => check.CheckID == CheckRecord.SerfHealthId),
        };
    }

    private static string NodeCause(HealthCheck[] checks, bool isComplete)
    {
        if (!isComplete || checks.Length == 0)
        {
            return "A check of each instance or of its node is critical.";
        }

        string nodes = Phrases.List([.. checks.Select(static check => $"{check.CheckID} on {check.Node}")]);
        string output = checks[0] is { CheckID: not CheckRecord.SerfHealthId, Output.Length: > 0 } ? $" {Quote(checks[0])}" : string.Empty;
        return $"A check of each instance's node is critical. The critical checks of nodes are {nodes}.{output}";
    }

    private static string ShowHealth(string service) => $"Run \"consul health {service}\" to see each instance and its failing checks.";

    private static string WithAdviceFor(HealthCheck? check, string nextStep) =>
        check is not null && CheckAdvice.For(check.Output, isOfSidecar: ServedBy(check.ServiceName) != check.ServiceName) is { } advice
            ? $"{advice} {nextStep}"
            : nextStep;

    private static bool IsFailure(HealthCheck check) =>
        !check.CheckID.StartsWith(HealthCheck.ServiceMaintenancePrefix, StringComparison.Ordinal);

    private static string Quote(HealthCheck check) =>
        $"The check {check.CheckID} on {check.Node} is critical" + (check.Output.Length > 0 ? $": {check.Output}" : ".");
}
