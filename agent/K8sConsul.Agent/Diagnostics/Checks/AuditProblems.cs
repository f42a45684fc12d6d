using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Overview;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether all servers audit, or none. A mix is only a notice, because every rolling restart that enables it has one.</summary>
internal static class AuditProblems
{
    public static IEnumerable<Problem> Of(Observations seen)
    {
        OverviewServer[] responding = [.. (seen.Cluster.Value?.Servers ?? []).Where(static server => server.Responds)];
        string[] without = [.. responding.Where(static server => !server.IsAuditing).Select(static server => server.Name)];
        if (without.Length > 0 && without.Length < responding.Length)
        {
            yield return new Problem(
                "partial-audit",
                Severity.Notice,
                $"{Phrases.Count(without.Length, "server has", "servers have")} no audit log while others do: {Phrases.List(without)}.",
                "The settings of the servers differ, or a server is of a release before 2.3. Requests to it may not be logged.",
                "Give all servers the same audit settings, and restart those that have changed.");
        }
    }
}
