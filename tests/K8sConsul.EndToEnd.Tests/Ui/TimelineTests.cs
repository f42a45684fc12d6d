using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

[FullTier(Part.Integrations)]
public sealed class TimelineTests(Browser browser, DemoAgent agent)
{
    [Fact]
    public async Task Why_a_removed_service_was_missing_is_found_from_the_first_page()
    {
        await agent.RegisterAsync("worker-3", "coupons", "coupons-1", [], "passing");
        await agent.RegisterAsync("worker-3", "coupons", "coupons-1", [], "critical");
        await DeregisterAsync("coupons-1");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/");
        await tab.Page.GetByRole(AriaRole.Searchbox).FillAsync("coupon");
        await tab.Link("Look for a removed one").ClickAsync();
        await Assertions.Expect(Rows(tab)).ToContainTextAsync(["connection refused"]);
        await Views.JudgeAsync(tab.Page, "timeline");
        await tab.Page.SetViewportSizeAsync(360, 2000);
        await Assertions.Expect(tab.Page.Locator("td.reason")).ToBeInViewportAsync(new() { Ratio = 1 });

        await tab.Link("coupons").ClickAsync();
        await Assertions.Expect(Rows(tab)).ToContainTextAsync(["it was deregistered", "Left DNS", "Joined DNS"]);

        await agent.RegisterAsync("worker-3", "coupons", "coupons-1", [], "passing");
        await Assertions.Expect(Rows(tab).First).ToContainTextAsync("Returnedafter");
        await DeregisterAsync("coupons-1");
    }

    [Fact]
    public async Task A_flapping_instance_is_named()
    {
        for (int i = 0; i < 5; i++)
        {
            await agent.RegisterAsync("worker-3", "thumbnails", "thumbnails-1", [], "passing");
            await DeregisterAsync("thumbnails-1");
        }

        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/services/thumbnails");
        await tab.Link("See what happened").ClickAsync();
        await Assertions.Expect(tab.Page.Locator(".notice")).ToContainTextAsync("1 instance is flapping");
        await Tab.SeesAsync(tab.Page.GetByText("thumbnails-1 on worker-3"));
        await Views.JudgeAsync(tab.Page, "flapping");
    }

    [Fact]
    public async Task With_older_servers_the_view_says_which_release_it_needs()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.RouteAsync("**/health/history/*", static route => route.FulfillAsync(new() { Status = 404 }));
        await tab.Page.GotoAsync("/ui/dc1/timeline");
        await Tab.SeesAsync(tab.Page.GetByText("needs release 2.3 or later"));
    }

    private static ILocator Rows(Tab tab) => tab.Page.Locator("tbody tr");

    private Task<string> DeregisterAsync(string id) =>
        agent.PutAsync("/v1/catalog/deregister", $$"""{"Node":"worker-3","ServiceID":"{{id}}"}""");
}
