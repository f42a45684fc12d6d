using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>What the person on call sees when something is down.</summary>
[FullTier(Part.Integrations)]
public sealed class OutageTests(Browser browser, DemoAgent agent)
{
    [Fact]
    public async Task Services_that_are_down_degraded_and_in_maintenance_differ_and_their_nodes_stay_healthy()
    {
        await agent.RegisterAsync("outage-1", "state-a", "state-a-1", [], "passing");
        await agent.RegisterAsync("outage-1", "state-b", "state-b-1", [], "passing");
        await agent.RegisterAsync("outage-1", "state-c", "state-c-1", [], "critical");
        await agent.RegisterAsync("outage-2", "state-c", "state-c-2", [], "passing");
        await agent.RegisterAsync("outage-1", "state-d", "state-d-1", [], "critical");
        await agent.RegisterAsync("outage-2", "state-d", "state-d-2", [], "critical");
        await agent.PutAsync("/v1/catalog/register", """
            {"Node":"outage-1","SkipNodeUpdate":true,
             "Check":{"CheckID":"_service_maintenance:state-b-1","ServiceID":"state-b-1","Status":"critical"}}
            """);
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/services?filter=state-");
        ILocator rows = tab.Page.GetByRole(AriaRole.Listitem);
        await Assertions.Expect(rows).ToContainTextAsync(["0 of 2 instances", "1 of 2 instances", "1 in maintenance", "1 of 1 instance"]);

        await agent.PutAsync("/v1/catalog/deregister", """{"Node":"outage-1","ServiceID":"state-a-1"}""");
        await agent.RegisterAsync("outage-2", "state-c", "state-c-2", [], "critical");
        await Assertions.Expect(rows.GetByRole(AriaRole.Link)).ToHaveTextAsync(["state-c", "state-d", "state-b"]);

        await tab.Page.GotoAsync("/ui/dc1/nodes?filter=outage-&status=passing");
        await Assertions.Expect(rows).ToContainTextAsync(["2 service checks failing", "2 service checks failing"]);

        // The pictures of the manual are taken from the same agent.
        await agent.PutAsync("/v1/catalog/deregister", """{"Node":"outage-1"}""");
        await agent.PutAsync("/v1/catalog/deregister", """{"Node":"outage-2"}""");
    }

    [Fact]
    public async Task A_dead_node_is_named_and_a_lost_quorum_leaves_the_data_with_a_next_step()
    {
        await using Cluster cluster =
            await Cluster.StartAsync(servers: 3, clients: 0, "-ui", "-hcl=autopilot { cleanup_dead_servers = false }");
        await cluster.WaitForVotersAsync();
        await using Tab tab = await browser.OpenAsync(cluster.Servers[0].Http.BaseAddress!);
        await tab.Page.GotoAsync("/ui/dc1/nodes");
        ILocator rows = tab.Page.GetByRole(AriaRole.Listitem);
        await Assertions.Expect(rows).ToHaveCountAsync(3);
        await cluster.Servers[2].KillAsync();
        await Assertions.Expect(rows.Filter(new LocatorFilterOptions { HasText = "unreachable" }))
            .ToContainTextAsync(cluster.Servers[2].Name);

        await cluster.Servers[1].KillAsync();
        await Tab.SeesAsync(tab.Page.GetByText("dc1 has no leader, so this data"));
        await tab.Page.GotoAsync("/ui/dc1/services");
        await Tab.SeesAsync(tab.Link("consul"));
        await Assertions.Expect(tab.Field("Diagnosis")).ToContainTextAsync("dc1 is down");
        await tab.Link("See which servers are down, and what to do").ClickAsync();
        await Assertions.Expect(tab.Field("Problems")).ToContainTextAsync("consul operator raft recover");
        await Views.JudgeAsync(tab.Page, "no-quorum");
    }

    [Fact]
    public async Task A_failing_proxy_that_names_no_instance_has_its_own_row()
    {
        await agent.RegisterAsync("outage-3", "lone", "lone-1", [], "passing");
        await agent.PutAsync("/v1/catalog/register", """
            {"Node":"outage-3","SkipNodeUpdate":true,"Check":{"CheckID":"lone-proxy","ServiceID":"lone-proxy","Status":"critical"},
             "Service":{"Kind":"connect-proxy","Service":"lone-proxy","Port":20000,"Proxy":{"DestinationServiceName":"lone"}}}
            """);
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/services?filter=lone&status=critical");
        await Tab.SeesAsync(tab.Link("lone-proxy"));
        await agent.PutAsync("/v1/catalog/deregister", """{"Node":"outage-3"}""");
    }
}
