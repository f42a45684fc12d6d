using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

[FullTier(Part.Integrations)]
public sealed class ElectionTests(Browser browser)
{
    [Fact]
    public async Task The_loss_of_a_leader_is_followed_in_the_view_of_the_cluster()
    {
        // The client serves the page, whichever server leads. The dead server stays in the lists, however slow the test is.
        await using Cluster cluster = await Cluster.StartAsync(servers: 3, clients: 1, "-ui", "-hcl=autopilot { cleanup_dead_servers = false }");
        await cluster.WaitForVotersAsync();
        await using Tab tab = await browser.OpenAsync(cluster.Clients[0].Http.BaseAddress!);
        await tab.Page.GotoAsync("/ui/dc1/cluster");
        ILocator summary = tab.Page.GetByRole(AriaRole.Status).Filter(new LocatorFilterOptions { HasText = "Voting servers" });
        await Assertions.Expect(summary).ToContainTextAsync(OneLeads(cluster.Servers));
        string before = await summary.InnerTextAsync();
        AgentProcess leader = cluster.Servers.Single(server => before.Contains($"{server.Name} is the leader", StringComparison.Ordinal));

        await leader.KillAsync();
        await Assertions.Expect(summary).ToContainTextAsync(OneLeads(cluster.Servers.Where(server => server != leader)));
        ILocator elections = tab.Page.GetByRole(AriaRole.List, new PageGetByRoleOptions { Name = "Role changes, newest first" });
        await Assertions.Expect(elections).ToContainTextAsync(leader.Name);
        await Tab.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new PageGetByRoleOptions { Name = "failed" }));

        await Views.JudgeAsync(tab.Page, "cluster");
    }

    private static Regex OneLeads(IEnumerable<AgentProcess> servers) => new($"({string.Join('|', servers.Select(static server => server.Name))}) is the leader");
}
