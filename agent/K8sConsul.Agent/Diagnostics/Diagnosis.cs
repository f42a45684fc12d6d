using K8sConsul.Agent.Diagnostics.Checks;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Diagnostics;

/// <summary>What the observations mean: a pure function of them.</summary>
public sealed record Diagnosis(Observations Observations, IReadOnlyList<(string Name, PartStatus Status)> Parts)
{
    private const string RunAgain = "Run this again. If nothing changes, correct what the error names, and read the agent's log.";

    /// <summary>In the order of the screen. Causes come before their effects.</summary>
    private static readonly (string Name, Func<Observations, PartStatus> Check)[] _checks =
    [
        ("clocks", ReportCheck.Clocks),
        ("certificates", CertificateCheck.Run),
        ("disk", DiskCheck.Run),
        ("memory", MemoryCheck.Run),
        ("quorum", QuorumCheck.Run),
        (MigrationCheck.Name, MigrationCheck.Run),
        ("agents", AgentCheck.Run),
        ("dns", ReportCheck.Dns),
        ("services", ServiceCheck.Run),
        ("mesh", ReportCheck.Mesh),
        ("tokens", TokenCheck.Run),
        ("replication", ReplicationCheck.Run),
        ("peerings", PeeringCheck.Run),
        ("gateways", GatewayCheck.Run),
        (BackupCheck.Name, BackupCheck.Run),
        ("releases", ReleaseCheck.Run),
    ];

    public static IEnumerable<string> PartNames => _checks.Select(static check => check.Name);

    /// <summary>The parts that every datacenter has.</summary>
    public static IEnumerable<string> UsualPartNames =>
        PartNames.Where(static name => name is not (MigrationCheck.Name or BackupCheck.Name));

    /// <summary>
    /// Never <see cref="Severity.Notice"/>. A part that an older release does not report does not make the whole unknown.
    /// </summary>
    public Severity Verdict => Parts
        .Select(static part => part.Status.IsUnsupported || part.Status.Severity == Severity.Notice ? Severity.Well : part.Status.Severity)
        .Max();

    /// <summary>All that the checks have found: root causes first, then the worst, and among those causes before effects.</summary>
    public IEnumerable<Problem> Findings => Parts
        .SelectMany(static part => part.Status.Problems.Select(problem => problem with { Part = part.Name }))
        .OrderByDescending(static found => found.IsRootCause)
        .ThenByDescending(static found => found.Severity)
        .ThenBy(static found => found.Rank);

    /// <summary>The verdict as a sentence.</summary>
    public string Headline
    {
        get
        {
            string subject = Observations.Datacenter is { Length: > 0 } name ? $"datacenter {name}" : "the datacenter";
            string unseen = string.Join(", ", Parts.Where(static part => part.Status.Gap is not null).Select(static part => part.Name));
            int problems = Problems().Count(static found => found.Severity > Severity.Notice);
            return Verdict switch
            {
                Severity.Down when Observations.Unreachable is not null => "DOWN: the agent does not respond.",
                Severity.Down => $"DOWN: {subject} does not accept writes through this agent.",
                Severity.Degraded => $"DEGRADED: {subject} has {Phrases.Count(problems, "problem")}.",
                Severity.Unknown when problems > 0 => $"UNKNOWN: {subject} could not be checked in full.",
                Severity.Unknown => $"UNKNOWN: no problem was found, but these parts could not be checked: {unseen}.",
                _ when unseen.Length == 0 => $"WELL: {subject} has no problems.",
                _ when Observations.Relays => $"WELL as far as relaying servers can tell. Not checked: {unseen}.",
                _ => $"WELL as far as an older release reports. Not checked: {unseen}.",
            };
        }
    }

    /// <summary>What only other agents know, and the verdict leaves out without their reports; otherwise empty.</summary>
    public string NotChecked =>
        !Observations.LeaderFindings.HasValue && Observations.Members().Value?.Count(static member => member.IsAlive) > 1
            ? "whether other agents can update the catalog, and the certificates of other client agents. "
                + "Run \"consul status\" on each agent to check them."
            : string.Empty;

    public int ExitCode => Verdict switch
    {
        Severity.Well => 0,
        Severity.Down => 2,
        _ => 1,
    };

    /// <summary>One problem for each cause, with its effects. A failed check is one too, unless there is a worse problem.</summary>
    public IReadOnlyList<Problem> Problems() => Causes.Group([.. Verdict == Severity.Unknown ? FailedChecks() : [], .. Findings]);

    /// <summary>Words what the proxies of one service report, as the whole diagnosis does.</summary>
    public static IReadOnlyList<Problem> OfReports(IEnumerable<PartFinding> findings) =>
        Causes.Group([.. findings.SelectMany(ReportedProblems.Describe)]);

    /// <param name="skipped">Names of parts. At least one part must remain.</param>
    public static Diagnosis Of(Observations observations, IReadOnlyCollection<string> skipped)
    {
        if (observations.Unreachable is { } gap)
        {
            var problem = new Problem(
                "agent-unreachable",
                Severity.Down,
                "The agent cannot be reached, so nothing is known about the datacenter.",
                gap.Reason,
                gap.NextStep ?? "Check that the agent runs, and that -http-addr or CONSUL_HTTP_ADDR names it. If so, it hangs, or a "
                + "firewall drops the requests. \"consul status\" at another agent shows whether it answers gossip.");
            return new Diagnosis(observations, [("agent", new PartStatus("unreachable", [problem], Gap: null))]);
        }

        ILookup<string, Problem> reported = ReportedProblems.ByPart(observations, [.. PartNames]);
        return new Diagnosis(
            observations,
            [
                .. _checks
                    .Where(check => !skipped.Contains(check.Name, StringComparer.Ordinal))
                    .Where(check => check.Name != MigrationCheck.Name || observations.Migration is not null)
                    .Where(check => check.Name != BackupCheck.Name || BackupCheck.Applies(observations))
                    .Select(check => (check.Name, check.Check(observations).With(reported[check.Name]))),
            ]);
    }

    private IEnumerable<Problem> FailedChecks()
    {
        (string Name, Gap Gap)[] failed =
        [
            .. from part in Parts
               where part.Status.Gap?.Kind is GapKind.Failed or GapKind.NoResponse
               select (part.Name, part.Status.Gap!),
        ];
        return failed.GroupBy(part => Innermost(part.Gap), static part => part.Name).Select(same => FailedCheck(same.Key, [.. same]));

        // Errors put their own words before those of their cause.
        Gap Innermost(Gap gap) => failed.Select(static other => other.Gap)
            .Where(other => gap.Reason.EndsWith(other.Reason, StringComparison.Ordinal))
            .MinBy(static other => other.Reason.Length)!;
    }

    private Problem FailedCheck(Gap gap, string[] parts)
    {
        string symptom = $"These parts could not be checked: {string.Join(", ", parts)}.";
        var problem = new Problem("check-failed", Severity.Unknown, symptom, Phrases.Sentence(gap.Reason), gap.NextStep ?? RunAgain)
        {
            Part = parts[0],
            Error = ErrorKinds.Of(gap.Reason),
        };
        if (gap is not { Kind: GapKind.NoResponse, NextStep: null })
        {
            return problem;
        }

        // The leader's address is the smallest response of the servers, and the only one that needs no token.
        if (Observations is { Leader.Value: { Length: > 0 } leader, Cluster.Gap.Kind: GapKind.NoResponse })
        {
            return problem with
            {
                Cause = $"The agent responds and knows the leader, but its requests to the servers get {gap.Reason}.",
                NextStep = $"{ErrorAdvice.CheckLargePackets(leader)} If they pass, run \"consul status\" on another machine, and check "
                    + "the load of the servers.",
            };
        }

        return problem with { NextStep = ErrorAdvice.CheckWayToServers };
    }
}
