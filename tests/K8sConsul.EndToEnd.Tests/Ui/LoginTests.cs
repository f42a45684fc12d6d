using System.Text.Json.Nodes;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

public sealed class LoginTests(Browser browser, DemoAgent agent)
{
    private const string Secret = "0b4f9f2e-18c9-4d6b-9d0a-7c1b1e6a5a10";

    [Fact]
    public async Task A_token_that_sees_half_of_the_services_shows_half()
    {
        await agent.RegisterAsync("worker-1", "half-seen", "half-seen-1", [], "passing");
        await agent.RegisterAsync("worker-1", "half-hidden", "half-hidden-1", [], "passing");
        string policy = await agent.PutAsync("/v1/acl/policy", """{"Name":"half","Rules":"service \"half-seen\" { policy = \"read\" } node_prefix \"\" { policy = \"read\" }"}""");
        await agent.PutAsync("/v1/acl/token", $$$"""{"SecretID":"{{{Secret}}}","Description":"half","Policies":[{"Name":"half"}]}""");
        await using Tab tab = await browser.OpenAsync(agent.Address);
        await tab.Page.GotoAsync("/ui/dc1/services?filter=half-");
        await Tab.SeesAsync(tab.Page.GetByText("No services are visible without a token."));

        await tab.Button("Log in").ClickAsync();
        ILocator dialog = tab.Page.GetByRole(AriaRole.Dialog);
        await dialog.GetByLabel("Secret ID of your token").FillAsync("wrong");
        await dialog.GetByRole(AriaRole.Button, new LocatorGetByRoleOptions { Name = "Log in" }).ClickAsync();
        await Tab.SeesAsync(dialog.GetByText("There is no such token."));
        await dialog.GetByLabel("Secret ID of your token").FillAsync(Secret);
        await tab.Page.Keyboard.PressAsync("Enter");

        await Tab.SeesAsync(tab.Link("half-seen"));
        await Tab.SeesAsync(tab.Page.GetByText("ACLs hide some results from your token."));
        Assert.Equal(0, await tab.Link("half-hidden").CountAsync());

        // New rights show without any change in the catalog.
        string id = JsonNode.Parse(policy)!["ID"]!.ToString();
        await agent.PutAsync("/v1/acl/policy/" + id, """
            {"Name":"half","Rules":"service \"half-hidden\" { policy = \"read\" } node_prefix \"\" { policy = \"read\" }"}
            """);
        await Tab.SeesAsync(tab.Link("half-hidden"));
        Assert.Equal(0, await tab.Link("half-seen").CountAsync());

        await tab.Button("Log out").ClickAsync();
        await Assertions.Expect(tab.Link("half-hidden")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task A_policy_and_a_token_with_it_are_created_changed_and_deleted()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/acls/policies/create");
        await tab.Page.GetByLabel("Name").FillAsync("made-here");
        await tab.Page.GetByLabel("Rules").FillAsync("nonsense {");
        await tab.Button("Create").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByRole(AriaRole.Alert));
        await tab.Page.GetByLabel("Rules").FillAsync("key_prefix \"\" { policy = \"read\" }");
        await tab.Button("Create").ClickAsync();
        await Tab.SeesAsync(tab.Heading("made-here"));

        await tab.Page.GotoAsync("/ui/dc1/acls/tokens/create");
        await tab.Page.GetByLabel("Description").FillAsync("a reader");
        await tab.Page.GetByLabel("Add to policies").SelectOptionAsync(new SelectOptionValue { Label = "made-here" });
        await tab.Button("Create").ClickAsync();
        await Tab.SeesAsync(tab.Heading("a reader"));
        await tab.Page.GetByLabel("Description").FillAsync("a careful reader");
        await tab.Button("Save").ClickAsync();
        await Tab.SeesAsync(tab.Heading("a careful reader"));
        Assert.Contains("made-here", await agent.Http.GetStringAsync("/v1/acl/tokens"), StringComparison.Ordinal);

        await tab.Button("Delete").ClickAsync();
        await tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new LocatorGetByRoleOptions { Name = "Delete" }).ClickAsync();
        await Tab.SeesAsync(tab.Heading("Tokens"));
        await Assertions.Expect(tab.Link("a careful reader")).ToHaveCountAsync(0);
    }
}
