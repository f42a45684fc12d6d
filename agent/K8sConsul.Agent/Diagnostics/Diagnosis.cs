using K8sConsul.Agent.Diagnostics.Checks;
using K8sConsul.Agent.Diagnostics.Observing;

namespace K8sConsul.Agent.Diagnostics;

/// <summary>What the observations mean: a pure function of them.</summary>
public sealed record Diagnosis(Observations Observations, IReadOnlyList<(string Name, PartStatus Status)> Parts)
{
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
        ("releases", ReleaseCheck.Run),
    ];

    public static IEnumerable<string> PartNames => _checks.Select(static check => check.Name);

    /// <summary>The parts that every datacenter has.</summary>
    public static IEnumerable<string> UsualPartNames => PartNames.Where(static name => name != MigrationCheck.Name);

    /// <summary>
    /// Never <see cref="Severity.Notice"/>. A part that an older release does not report does not make the whole unknown.
    /// </summary>
    public Severity Verdict => Parts
        .Select(static part => part.Status.IsUnsupported || part.Status.Severity == Severity.Notice ? Severity.Well : part.Status.Severity)
        .Max();

    /// <summary>Root causes first, then the worst, and among those causes before effects.</summary>
    public IEnumerable<(string Part, Problem Problem)> Problems => Parts
        .SelectMany(static part => part.Status.Problems.Select(problem => (part.Name, problem)))
        .OrderByDescending(static found => found.problem.IsRootCause)
        .ThenByDescending(static found => found.problem.Severity)
        .ThenBy(static found => found.problem.Rank);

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
                gap.NextStep ?? "Check that the agent runs, and that -http-addr or CONSUL_HTTP_ADDR names it. Or ask another agent.");
            return new Diagnosis(observations, [("agent", new PartStatus("unreachable", [problem], Gap: null))]);
        }

        ILookup<string, Problem> reported = ReportedProblems.ByPart(observations, [.. PartNames]);
        return new Diagnosis(
            observations,
            [
                .. _checks
                    .Where(check => !skipped.Contains(check.Name, StringComparer.Ordinal))
                    .Where(check => check.Name != MigrationCheck.Name || observations.Migration is not null)
                    .Select(check => (check.Name, check.Check(observations).With(reported[check.Name]))),
            ]);
    }
}
