using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>The order, the search and the names in lists and forms.</summary>
public sealed class ListTests(Browser browser, DemoAgent agent)
{
    [Fact]
    public async Task A_node_lists_its_failing_services_first_and_says_since_when_they_fail()
    {
        await agent.RegisterAsync("sorted-1", "sorted-a", "sorted-a-1", [], "passing");
        await agent.RegisterAsync("sorted-1", "sorted-z", "sorted-z-1", [], "critical");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/nodes/sorted-1");
        ILocator services = tab.Page.GetByRole(AriaRole.Table).First.GetByRole(AriaRole.Link);
        await Assertions.Expect(services).ToHaveTextAsync(["sorted-z", "sorted-a"]);
        await Assertions.Expect(tab.Page.Locator(".check.critical")).ToContainTextAsync("Critical for ");

        await tab.Link("sorted-z").ClickAsync();
        await Tab.SeesAsync(tab.Heading("sorted-z"));
        await Assertions.Expect(tab.Page.Locator(".instance")).ToContainTextAsync("connection refused for ");
        await agent.PutAsync("/v1/catalog/deregister", """{"Node":"sorted-1"}""");
    }

    [Fact]
    public async Task Numbers_in_names_are_sorted_by_their_value()
    {
        string[] names = ["n", "n1", "n1-2", "n1-10", "n02", "n2", "n2a", "n10", "n18446744073709551616", "n18446744073709551617", "na"];
        foreach (string name in names)
        {
            await agent.PutAsync("/v1/kv/natural/" + name, string.Empty);
        }

        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/kv/natural/");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem)).ToHaveTextAsync(names);

        await agent.PutAsync("/v1/catalog/register", """{"Node":"natural-10","Address":"192.0.2.10"}""");
        await agent.PutAsync("/v1/catalog/register", """{"Node":"natural-9","Address":"192.0.2.9"}""");
        await tab.Page.GotoAsync("/ui/dc1/nodes?filter=natural-");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem)).ToContainTextAsync(["natural-9", "natural-10"]);
        await agent.PutAsync("/v1/catalog/deregister", """{"Node":"natural-10"}""");
        await agent.PutAsync("/v1/catalog/deregister", """{"Node":"natural-9"}""");
    }

    [Fact]
    public async Task Servers_are_marked_and_services_are_found_by_address_and_metadata()
    {
        await agent.PutAsync("/v1/catalog/register", """
            {"Node":"searched-1","Address":"192.0.2.77","Service":{"Service":"searched","Port":81,"Meta":{"owner":"Night-Shift"}}}
            """);
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        ILocator rows = tab.Page.GetByRole(AriaRole.Listitem);
        await tab.Page.GotoAsync("/ui/dc1/nodes");
        await Assertions.Expect(rows.Filter(new() { Has = tab.Page.Locator(".tag") }).GetByRole(AriaRole.Link)).ToHaveTextAsync("server-1");

        await tab.Page.GotoAsync("/ui/dc1/services?filter=192.0.2.77");
        await Assertions.Expect(rows).ToContainTextAsync("searched192.0.2.77:81");
        await tab.Page.GetByRole(AriaRole.Searchbox).FillAsync("night-shift");
        await Assertions.Expect(rows).ToContainTextAsync("owner=Night-Shift");
        await agent.PutAsync("/v1/catalog/deregister", """{"Node":"searched-1"}""");
    }

    [Fact]
    public async Task A_phone_shows_the_whole_name_of_a_service()
    {
        const string Name = "payments-reconciliation-worker-europe-west-blue-canary-00000001";
        await agent.RegisterAsync("wrapped-1", Name, "wrapped", [], "critical");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.SetViewportSizeAsync(360, 740);
        await tab.Page.GotoAsync("/ui/dc1/services?filter=reconciliation");
        Assert.True(await tab.Link(Name).EvaluateAsync<bool>("""
            name => [name, name.parentNode].every(box => box.scrollWidth <= box.clientWidth && box.scrollHeight <= box.clientHeight + 1)
            """));
        await agent.PutAsync("/v1/catalog/deregister", """{"Node":"wrapped-1"}""");
    }

    [Fact]
    public async Task A_token_without_a_description_is_named_by_its_grants()
    {
        await agent.PutAsync("/v1/acl/token", """{"ServiceIdentities":[{"ServiceName":"nameless"}]}""");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/acls/tokens?filter=nameless");
        await Tab.SeesAsync(tab.Link("service: nameless"));
    }

    [Fact]
    public async Task A_policy_with_a_misspelt_keyword_gets_the_warning_of_the_server()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/acls/policies/create");
        await tab.Field("Name").FillAsync("misspelt");
        await tab.Page.GetByLabel("Rules").FillAsync("""key_prefx "app/" { policy = "write" }""");
        await tab.Button("Create").ClickAsync();
        await Tab.SeesAsync(tab.Heading("misspelt"));
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("key_prefx");
    }

    [Fact]
    public async Task An_intention_for_an_unknown_service_gets_a_warning_with_the_likely_name()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/intentions/create?source=*&destination=paymnets");
        ILocator warning = tab.Page.GetByText("No service named");
        await Assertions.Expect(warning).ToContainTextAsync("paymnets is registered in dc1");
        await tab.Button("Use payments").ClickAsync();
        await Assertions.Expect(tab.Field("Destination")).ToHaveValueAsync("payments");
        await Assertions.Expect(warning).ToHaveCountAsync(0);
    }
}
