using System.Text.Json;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>The browser replaces the list of instances, so that thousands of them do not slow the agent of the other tests.</summary>
[FullTier(Part.Integrations)]
public sealed class InstanceTableTests(Browser browser, DemoAgent agent)
{
    [Fact]
    public async Task Thousands_of_instances_are_grouped_by_the_failing_check_and_few_are_drawn()
    {
        string instances = JsonSerializer.Serialize(Enumerable.Range(1, 5000).Reverse().Select(Instance));
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.RouteAsync("**/v1/health/service/big?*", route => route.FulfillAsync(new() { Body = instances }));
        await tab.Page.GotoAsync("/ui/dc1/services/big");

        await Assertions.Expect(tab.Page.Locator(".group")).ToHaveTextAsync(
        [
            "Critical HTTP health 300 instances", "Critical Aliasing … 20 instances", "Node down 2 instances",
            "Warning HTTP health 8 instances", "Maintenance 1 instance", "Passing 4,669 instances",
        ]);
        ILocator rows = tab.Page.Locator(".instance");
        await Assertions.Expect(rows).ToHaveCountAsync(5 + 5 + 2 + 5 + 1 + 100);
        await Assertions.Expect(rows.First).ToContainTextAsync("big-1node-110.0.0.1:80connection refused +1 failing check");
        await Views.JudgeAsync(tab.Page, "instances");

        await tab.Button("Show 200 of 295 more instances").ClickAsync();
        await Tab.SeesAsync(tab.Button("Show 95 more instances"));
        await Assertions.Expect(rows.Nth(9).GetByRole(AriaRole.Rowheader)).ToHaveTextAsync("big-10");

        await tab.Page.GetByRole(AriaRole.Searchbox).FillAsync("big-4999");
        await Assertions.Expect(rows).ToHaveCountAsync(1);
        await tab.Link("big-4999").ClickAsync();
        await Assertions.Expect(tab.Page.Locator(".check")).ToContainTextAsync("HTTP health");
    }

    private static object Instance(int number)
    {
        string id = $"big-{number}";
        object[] checks = number switch
        {
            <= 300 => [Check("disk", "Disk space", "warning"), Check("http", "HTTP health", "critical")],
            <= 320 => [Check("alias", "Aliasing " + id, "critical")],
            <= 322 => [Check("http", "HTTP health", "critical"), Check("serfHealth", "Serf Health Status", "critical")],
            <= 330 => [Check("http", "HTTP health", "warning")],
            331 => [Check("http", "HTTP health", "critical"), Check("_node_maintenance", "Node Maintenance Mode", "critical")],
            _ => [Check("http", "HTTP health", "passing")],
        };
        return new
        {
            Node = new { Node = $"node-{number}", Address = "10.0.0.1" },
            Service = new { ID = id, Service = "big", Port = 80 },
            Checks = checks,
        };
    }

    private static object Check(string id, string name, string status) =>
        new { CheckID = id, Name = name, Status = status, Notes = "", Output = status == "passing" ? "OK" : "connection refused" };
}
