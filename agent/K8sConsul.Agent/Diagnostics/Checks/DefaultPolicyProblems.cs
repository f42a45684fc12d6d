using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Outcomes;
using K8sConsul.Server.Overview;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>
/// Whether all servers deny by default, or none. The rolling restart that changes the policy has a mix, and waits for a good status at each
/// step. So a mix is only a notice until the restarts have stopped.
/// </summary>
internal static class DefaultPolicyProblems
{
    public const string Kind = "mixed-default-policy";

    public static IEnumerable<Problem> Of(Observations seen)
    {
        List<OverviewServer> servers = seen.Cluster.Value?.Servers ?? [];
        string[] open = [.. servers.Where(static server => server.AllowsByDefault == true).Select(static server => server.Name)];
        if (open.Length > 0 && servers.Exists(static server => server.AllowsByDefault == false))
        {
            string count = Phrases.Count(open.Length, "server allows", "servers allow");

            // A server without ACLs has no token to report with. No step of that restart has such a server beside one that denies.
            bool lacksAcls = seen.Findings().Any(finding =>
                finding is { Name: FindingNames.Silent, Degrades: true } && finding.Cases.Any(found => IsOpenServer(found, open)));
            bool isRestarting = !lacksAcls && servers.Exists(static server => server.HasStartedRecently);
            yield return new Problem(
                Kind,
                isRestarting ? Severity.Notice : Severity.Degraded,
                $"{count} requests without a token while others deny them: {Phrases.List(open)}.",
                "The servers differ in acl.default_policy or acl.enabled, and each applies its own to the requests that it serves.",
                "Give all servers the same ACL settings, and restart those that have changed.")
            {
                Nodes = open,
            };
        }
    }

    private static bool IsOpenServer(FindingCase found, string[] open) =>
        found.Part == PartReport.Server && open.Contains(found.Node, StringComparer.Ordinal);
}
