using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Overview;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>
/// Whether all servers deny by default, or none. The rolling restart that changes the policy has a mix, and waits for a good status at each
/// step. So a mix is only a notice until the restarts have stopped.
/// </summary>
internal static class DefaultPolicyProblems
{
    public static IEnumerable<Problem> Of(Observations seen)
    {
        List<OverviewServer> servers = seen.Cluster.Value?.Servers ?? [];
        string[] open = [.. servers.Where(static server => server.AllowsByDefault == true).Select(static server => server.Name)];
        if (open.Length > 0 && servers.Exists(static server => server.AllowsByDefault == false))
        {
            string count = Phrases.Count(open.Length, "server allows", "servers allow");
            yield return new Problem(
                "mixed-default-policy",
                servers.Exists(static server => server.HasStartedRecently) ? Severity.Notice : Severity.Degraded,
                $"{count} requests without a token while others deny them: {Phrases.List(open)}.",
                "The servers differ in acl.default_policy or acl.enabled, and each applies its own to the requests that it serves.",
                "Give all servers the same ACL settings, and restart those that have changed.");
        }
    }
}
