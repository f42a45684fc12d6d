using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

[FullTier(Part.Integrations)]
public sealed class RoutingTests(Browser browser, DemoAgent agent)
{
    private static readonly string[] _entries =
    [
        """{"Kind":"service-defaults","Name":"catalog","Protocol":"http"}""",
        """
        {"Kind":"service-resolver","Name":"catalog","DefaultSubset":"v1","Failover":{"beta":{"ServiceSubset":"v1"}},"Subsets":{
          "v1":{"Filter":"Node.Node == \"worker-1\""},"v2":{"Filter":"Node.Node == \"worker-2\""},"beta":{"Filter":"beta in Service.Tags"}}}
        """,
        """{"Kind":"service-splitter","Name":"catalog","Splits":[{"Weight":10,"ServiceSubset":"v1"},{"Weight":90,"ServiceSubset":"v2"}]}""",
        """
        {"Kind":"service-router","Name":"catalog","Routes":[
          {"Match":{"HTTP":{"Header":[{"Name":"x-beta","Exact":"1"}]}},"Destination":{"ServiceSubset":"beta"}}]}
        """,
    ];

    [Fact]
    public async Task A_target_without_instances_is_marked_and_is_an_error_unless_its_failover_has_some()
    {
        await RegisterAsync("worker-1", "catalog-1");
        foreach (string entry in _entries)
        {
            await agent.PutAsync("/v1/config", entry);
        }

        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/routing-config/catalog");
        ILocator alert = tab.Page.GetByRole(AriaRole.Alert);
        await Assertions.Expect(alert).ToContainTextAsync("Requests to catalog, subset v2 fail");
        await Assertions.Expect(tab.Page.GetByText("No instances")).ToHaveCountAsync(2);
        await Tab.SeesAsync(tab.Page.GetByText("header x-beta is 1"));
        await Views.JudgeAsync(tab.Page, "routing");

        await RegisterAsync("worker-2", "catalog-2");
        await Assertions.Expect(alert).ToHaveCountAsync(0);
    }

    private async Task RegisterAsync(string node, string id)
    {
        await agent.RegisterAsync(node, "catalog", id, [], "passing");
        await agent.RegisterSidecarAsync(node, "catalog", id, [], "passing");
    }
}
