using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>
/// The parts that are known only from the reports of agents and proxies. These checks say how much was reported, and
/// <see cref="ReportedProblems"/> adds what is wrong.
/// </summary>
internal static class ReportCheck
{
    public static PartStatus Clocks(Observations seen) =>
        Summarize(seen, static all => $"compared on {Phrases.Count(all.Agents, "agent")}");

    public static PartStatus Dns(Observations seen) =>
        Summarize(seen, static all => Phrases.Count(all.Agents, "agent reports", "agents report"));

    public static PartStatus Mesh(Observations seen) => Summarize(
        seen, static all => all.Proxies == 0 ? "no proxy reports" : Phrases.Count(all.Proxies, "proxy reports", "proxies report"));

    private static PartStatus Summarize(Observations seen, Func<Assessment, string> summarize)
    {
        Observed<Assessment> all = seen.LeaderFindings;
        if (!all.HasValue)
        {
            return PartStatus.Unseen(all.Gap);
        }

        // An agent's report includes its proxies, so only a missing agent can add any.
        int? alive = seen.Members().Value?.Count(static member => member.IsAlive);
        bool isIncomplete = all.Value.Settling && (alive is null || all.Value.Agents < alive);
        string settling = isIncomplete ? " so far (the leader is new)" : string.Empty;
        return new PartStatus(summarize(all.Value) + settling, [], Gap: null);
    }
}
