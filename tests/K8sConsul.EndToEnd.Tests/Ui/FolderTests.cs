using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

[FullTier(Part.Integrations)]
public sealed class FolderTests(Browser browser, DemoAgent agent)
{
    [Fact]
    public async Task A_large_folder_comes_in_pages_that_follow_changes_and_the_search_covers_them_all()
    {
        await FillAsync("paged", 10_100);
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/kv/paged/");
        await Tab.SeesAsync(tab.Page.GetByText("1,000 entries on this page"));
        await tab.Link("Next page").ClickAsync();
        await Tab.SeesAsync(tab.Link("01000"));

        await agent.PutAsync("/v1/kv/paged/01000-new", "1");
        await Tab.SeesAsync(tab.Link("01000-new"));
        (await agent.Http.DeleteAsync("/v1/kv/paged/01000")).Dispose();
        await Assertions.Expect(tab.Link("01000")).ToHaveCountAsync(0);

        await tab.Link("First page").ClickAsync();
        await Tab.SeesAsync(tab.Link("00000"));
        await tab.Page.GetByRole(AriaRole.Searchbox).FillAsync("10099");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem)).ToHaveTextAsync(["10099"]);
    }

    [Fact]
    public async Task With_older_servers_a_folder_comes_whole_and_draws_only_what_is_in_the_window()
    {
        await FillAsync("many", 10_000);
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.RouteAsync(
            static url => url.Contains("/v1/kv-", StringComparison.Ordinal),
            static route => route.FulfillAsync(new RouteFulfillOptions { Status = 404 }));
        await tab.Page.GotoAsync("/ui/dc1/kv/many/");
        await Tab.SeesAsync(tab.Page.GetByText("10,000 entries"));
        await Tab.SeesAsync(tab.Link("00000"));
        await tab.Page.EvaluateAsync("scrollTo(0, document.documentElement.scrollHeight)");
        await Tab.SeesAsync(tab.Link("09999"));
        Assert.InRange(await tab.Page.Locator(".row").CountAsync(), 10, 60);

        await agent.PutAsync("/v1/kv/many/below/deep", "1");
        await Tab.SeesAsync(tab.Page.GetByText("10,001 entries"));
        await tab.Page.GetByRole(AriaRole.Searchbox).FillAsync("deep");
        await tab.Link("below/deep").ClickAsync();
        await tab.Field("Value").FillAsync("2");
        await tab.SaveKeyAsync();
        await tab.Link("History").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("an older release, which has no history"));
    }

    [Theory]
    [InlineData(403)]
    [InlineData(503)]
    public async Task Behind_a_proxy_that_refuses_the_new_routes_a_key_is_listed_and_saved(int status)
    {
        await agent.PutAsync($"/v1/kv/proxied-{status}/key", "1");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.RouteAsync(
            static url => url.Contains("/v1/kv-", StringComparison.Ordinal),
            route => route.FulfillAsync(new RouteFulfillOptions { Status = status, ContentType = "text/html", Body = "<html>" }));

        await tab.Page.GotoAsync($"/ui/dc1/kv/proxied-{status}/");
        await tab.Link("key").ClickAsync();
        await tab.Field("Value").FillAsync("2");
        await tab.SaveKeyAsync();

        Assert.Equal("2", await agent.Http.GetStringAsync($"/v1/kv/proxied-{status}/key?raw"));
    }

    [Fact]
    public async Task A_folder_shows_the_short_values_that_are_text()
    {
        await agent.PutAsync("/v1/txn", """[{"KV":{"Verb":"set","Key":"shown/binary","Value":"AP8="}}]""");
        await agent.PutAsync("/v1/kv/shown/large", new string('x', 101));
        await agent.PutAsync("/v1/kv/shown/markup", "<b>ü");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/kv/shown/");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem)).ToHaveTextAsync(["binary", "large", "markup<b>ü"]);
    }

    private async Task FillAsync(string folder, int keys)
    {
        foreach (int[] some in Enumerable.Range(0, keys).Chunk(100))
        {
            IEnumerable<string> writes = some.Select(i => $$$"""{"KV":{"Verb":"set","Key":"{{{folder}}}/{{{i:00000}}}","Value":""}}""");
            await agent.PutAsync("/v1/txn", $"[{string.Join(',', writes)}]");
        }
    }
}
