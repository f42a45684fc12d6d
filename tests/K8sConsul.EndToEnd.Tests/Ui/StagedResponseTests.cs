using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>Failures that are slow to bring about in a real cluster. The browser replaces the responses that would show them.</summary>
public sealed class StagedResponseTests(Browser browser, DemoAgent agent)
{
    [Fact]
    public async Task A_service_says_when_its_sidecars_cannot_be_read()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await StageAsync(tab, "/v1/health/connect/api", new RouteFulfillOptions { Status = 500, Body = "Too many requests" });
        await tab.Page.GotoAsync("/ui/dc1/services/api");
        await Tab.SeesAsync(tab.Page.GetByText("Too many requests"));
    }

    [Theory]
    [InlineData(2, "out of date. It was last current 2 days ago. Changes")]
    [InlineData(9 * 365, "out of date. Changes")]
    public async Task The_banner_gives_the_age_of_the_data_only_if_the_server_knows_it(int days, string text)
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        string age = (days * 86_400_000L).ToString(CultureInfo.InvariantCulture);
        await StageAsync(tab, "/v1/status/leader", new RouteFulfillOptions { Body = "\"\"" });
        await StageAsync(tab, "/v1/catalog/service/consul", new RouteFulfillOptions { Body = "[]", Headers = [new("X-Consul-LastContact", age)] });
        await tab.Page.GotoAsync("/ui/dc1/settings");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync(text);
    }

    /// <summary>The page waits ten seconds for a response.</summary>
    [Fact]
    [FullTier(Part.Integrations)]
    public async Task An_agent_that_stops_responding_is_reported_above_the_last_data()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/nodes");
        await Tab.SeesAsync(tab.Link("worker-9"));
        await tab.Page.RouteAsync("**/v1/**", static _ => Task.CompletedTask);
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("has not responded");
        await Tab.SeesAsync(tab.Link("worker-9"));
    }

    [Fact]
    public async Task A_server_with_a_stalled_disk_is_not_called_healthy()
    {
        JsonNode cluster = JsonNode.Parse(await agent.Http.GetStringAsync("/v1/operator/cluster"))!;
        cluster["Servers"]![0]!["Disk"]!["Stalled"] = true;
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await StageAsync(tab, "/v1/operator/cluster", new RouteFulfillOptions { Body = cluster.ToJsonString() });
        await tab.Page.GotoAsync("/ui/dc1/cluster");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Table)).ToContainTextAsync("Disk stalled");
    }

    private static async Task StageAsync(Tab tab, string path, RouteFulfillOptions response) =>
        await tab.Page.RouteAsync(url => url.Contains(path, StringComparison.Ordinal), route => route.FulfillAsync(response));
}
