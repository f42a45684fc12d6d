using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Mesh;
using K8sConsul.Server.Overview;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>
/// Whether all agents run one release, and which format version the servers store. An unfinished upgrade is only a notice, because a
/// rolling upgrade waits for a good status at each step.
/// </summary>
internal static class ReleaseCheck
{
    public static PartStatus Run(Observations seen)
    {
        Observed<List<OverviewMember>> members = seen.Members();

        // During a migration, the agents that name no release are HashiCorp's.
        OverviewMember[] ours = [.. (members.Value ?? []).Where(one => seen.Migration is null || one.Release is not "")];
        OverviewMember[] alive = Array.FindAll(ours, static member => member.IsAlive);
        Gap? gap = members.Gap ?? (Array.Exists(alive, static member => member.Release is null) ? Gap.OlderRelease("the servers") : null);
        string summary =
            string.Join(", ", ByRelease(alive).Select(static one => $"{ReleaseText.Of(one.Key)} on {Phrases.Count(one.Count(), "agent")}"));
        OverviewFormat? format = seen.Cluster.Value?.Format;
        summary += format is null ? string.Empty : Describe(format);
        Problem[] waiting = format is { HasWaitingFixes: true } ? [WaitingFixes(format)] : [];

        // A server that is down still belongs to the cluster, and its release still holds back new features.
        OverviewMember[] counted = [.. alive, .. ours.Where(one => one is { HasFailed: true, Release: not null } && IsPeer(one, seen))];
        IGrouping<string, string>[] releases = ByRelease(counted);
        if (releases.Length < 2)
        {
            return new PartStatus(summary, waiting, gap);
        }

        bool hasOlderServer = Array.Exists(counted, member => member.IsServer && member.Release != releases[^1].Key);
        var problem = new Problem(
            "mixed-releases",
            Severity.Notice,
            "The agents run different releases." + (hasOlderServer ? " New features are refused until all servers have them." : ""),
            $"An upgrade is not finished. The oldest release ({ReleaseText.Of(releases[0].Key)}) runs on {Phrases.List([.. releases[0]])}.",
            hasOlderServer ? "Upgrade the servers one at a time, and then the client agents." : "Upgrade the client agents.");
        return new PartStatus(summary, [problem, .. waiting], gap);
    }

    /// <summary>Gossip also lists the former name of a renamed server, so it decides only without the servers' overview.</summary>
    private static bool IsPeer(OverviewMember member, Observations seen) =>
        seen.Cluster.Value?.Servers.Exists(server => server.Name == member.Name) ?? member.IsServer;

    /// <returns>The names of the members, with the oldest release first.</returns>
    private static IGrouping<string, string>[] ByRelease(OverviewMember[] members) =>
    [
        .. members.Where(static member => member.Release is not null)
            .GroupBy(static member => member.Release!, static member => member.Name, StringComparer.Ordinal)
            .OrderBy(static release => Version.TryParse(release.Key, out Version? version) ? version : new Version()),
    ];

    private static string Describe(OverviewFormat format) =>
        $"; format version {format.Version}" + (format.VersionMax > 0 ? $" (at most {format.VersionMax})" : string.Empty);

    private static Problem WaitingFixes(OverviewFormat format) => new(
        "old-format",
        Severity.Notice,
        "Fixes for the history of keys wait for format version 11. Until then, a transaction that deletes and rewrites a key adds a "
            + "version, and a rollback can bring back the key of a session.",
        $"The cluster stores format version {format.Version}, so that its servers can go back to release 2.3.",
        (format.VersionMax is > 0 and < (int)FormatVersion.Release24
            ? "When you no longer need that, remove max_format_version from the servers, and run \"consul operator raft raise-format\"."
            : "When all servers are upgraded and you no longer need that, run \"consul operator raft raise-format\".")
        + " That also ends the way back to release 2.4.");
}
