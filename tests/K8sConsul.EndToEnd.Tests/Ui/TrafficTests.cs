using System.Globalization;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>From the proxies' counters to the screen. Each view follows fresh calls, because it shows only the last minute.</summary>
[FullTier(Part.Integrations)]
public sealed class TrafficTests(Browser browser, LiveMesh mesh) : IClassFixture<LiveMesh>
{
    [Fact]
    public async Task A_failing_subset_shows_in_the_routing_and_on_the_edge_of_its_caller()
    {
        await using Tab tab = await OpenAsync("services/api/routing");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("30% of the calls to api, subset v2 failed");
        await Assertions.Expect(tab.Page.Locator(".step.route")).ToContainTextAsync(["70% success", "100% success"]);
        await Assertions.Expect(tab.Page.Locator(".step.target")).ToContainTextAsync(["70% success", "100% success"]);
        await Views.JudgeAsync(tab.Page, "traffic");

        await mesh.CallAsync();
        await tab.Link("Topology").ClickAsync();
        await Assertions.Expect(tab.Field("Callers").Locator(".wire")).ToContainTextAsync(["85% success", "100% success"]);
        await Views.JudgeAsync(tab.Page, "measured-topology");
    }

    [Fact]
    public async Task A_service_whose_checks_pass_is_degraded_by_its_errors()
    {
        await using Tab tab = await OpenAsync("services?status=warning");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem)).ToContainTextAsync("90% success");
        await Views.JudgeAsync(tab.Page, "measured-services");

        await mesh.CallAsync();
        await tab.Link("api").ClickAsync();
        await tab.Link("Traffic").ClickAsync();
        await Assertions.Expect(tab.Field("Routes and subsets").Locator("tbody tr").First).ToContainTextAsync("Route 1api, subset v2 70%");
        await Views.JudgeAsync(tab.Page, "traffic-tables");

        // Figures that cannot be renewed must not stay.
        await tab.Page.RouteAsync("**/ui/traffic*", static route => route.FulfillAsync(new() { Status = 500, Body = "No cluster leader" }));
        await Tab.SeesAsync(tab.Page.GetByText("No cluster leader"));
        await Assertions.Expect(tab.Page.Locator(".success")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task The_first_tab_and_the_topology_agree_with_the_list()
    {
        await using Tab tab = await OpenAsync("services/api");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("30% of the calls to api, subset v2 failed");
        await Tab.SeesAsync(tab.Page.GetByText("2 of 2 instances healthy, but calls fail"));
        await Assertions.Expect(tab.Page.Locator("tbody", new() { HasText = "Calls fail" })).ToContainTextAsync("api-v2");
        await Views.JudgeAsync(tab.Page, "failing-instances");

        await mesh.CallAsync();
        await tab.Page.GotoAsync("/ui/dc1/services/web/topology");
        await Tab.SeesAsync(tab.Field("Upstreams").GetByLabel("Degraded"));
    }

    [Theory]
    [InlineData("null")]
    [InlineData("""{"Rate":1,"Calls":55,"SuccessRate":1,"ApplicationErrors":0,"Denied":0,"Failed":0,"P50":1,"P95":1,"P99":1}""")]
    public async Task A_service_whose_proxies_miss_the_failures_is_shown_as_its_callers_see_it(string own)
    {
        string traffic = $$$"""
            {"Services":[{"Name":"web","Stats":{{{own}}},"SeenByCallers":
              {"Rate":2,"Calls":110,"SuccessRate":0,"ApplicationErrors":0,"Denied":0,"Failed":110,"P50":1,"P95":1,"P99":1}}],
             "Edges":[],"Routes":[],"Instances":[],"Findings":[]}
            """;
        await using Tab tab = await browser.OpenAsync(mesh.Address);
        await tab.Page.RouteAsync("**/ui/traffic*", route => route.FulfillAsync(new() { Body = traffic }));
        await tab.Page.GotoAsync("/ui/dc1/services?status=warning");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem)).ToContainTextAsync("0% success for callers");

        await tab.Link("web").ClickAsync();
        await Assertions.Expect(tab.Field("Recent traffic as callers see it")).ToContainTextAsync("Last 55 seconds110 calls");
        await Tab.SeesAsync(tab.Page.GetByText("1 of 1 instance healthy, but calls fail"));
    }

    [Fact]
    public async Task A_gateway_shows_its_listeners_routes_and_certificates()
    {
        await using Tab tab = await OpenAsync("services/edge");
        await Assertions.Expect(tab.Field("Listeners").Locator("tbody tr"))
            .ToContainTextAsync([$"plainListening{mesh.GatewayPort}", "secureListening"]);
        ILocator routes = tab.Field("Routes").Locator("tbody tr");
        await Assertions.Expect(routes).ToContainTextAsync(["adminNot boundthe gateway has no http listener", "storeBound"]);
        await Assertions.Expect(routes).ToContainTextAsync(["path starts with /admin → api", "100% success"]);
        await Assertions.Expect(tab.Field("Certificates"))
            .ToContainTextAsync("shopLoaded" + mesh.CertificateExpiry.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture));
        await Views.JudgeAsync(tab.Page, "gateway");

        await tab.Link("Instances").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText($"127.0.0.1:{mesh.GatewayPort}"));
        await tab.Link("Config").ClickAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem).Filter(new() { HasText = "Not bound" })).ToContainTextAsync("admin");
    }

    private async Task<Tab> OpenAsync(string view)
    {
        Tab tab = await browser.OpenAsync(mesh.Address);
        await mesh.CallAsync();
        await tab.Page.GotoAsync("/ui/dc1/" + view);
        return tab;
    }
}
