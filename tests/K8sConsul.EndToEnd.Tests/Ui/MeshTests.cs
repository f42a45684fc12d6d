using System.Text.Json.Nodes;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

public sealed class MeshTests(Browser browser, DemoAgent agent)
{
    [Fact]
    public async Task An_intention_is_created_given_permissions_and_deleted()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/services/wiki/intentions");
        await tab.Link("Create").ClickAsync();
        await tab.Field("Source").FillAsync("editor");
        await tab.Button("Create").ClickAsync();
        await tab.Field("Search intentions").FillAsync("WIKI");
        await tab.Link("editor → wiki").ClickAsync();

        await tab.Page.GetByLabel("Decide for each HTTP request").CheckAsync();
        await tab.Field("GET").CheckAsync();
        await tab.Button("Add header").ClickAsync();
        await tab.Field("Header name").FillAsync("x-user");
        await tab.Field("Header match").SelectOptionAsync("Present");
        await tab.Button("Add permission").ClickAsync();
        await tab.Field("Effect").Last.SelectOptionAsync("deny");
        await tab.Field("Path").Last.FillAsync("/admin");
        await tab.Field("Path match").Last.SelectOptionAsync("PathExact");
        await tab.Button("Move up").ClickAsync();
        await tab.Button("Save").ClickAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("protocol");

        await agent.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"wiki","Protocol":"http"}""");
        await tab.Button("Save").ClickAsync();
        await tab.Field("Search intentions").FillAsync("wiki");
        Assert.Equal(
            """[{"Action":"deny","HTTP":{"PathExact":"/admin"}},"""
            + """{"Action":"allow","HTTP":{"PathPrefix":"/","Header":[{"Name":"x-user","Present":true}],"Methods":["GET"]}}]""",
            (await ReadAsync("editor", "wiki"))["Permissions"]!.ToJsonString());

        await tab.Link("editor → wiki").ClickAsync();
        await tab.Button("Delete").ClickAsync();
        await tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Delete" }).ClickAsync();
        await Tab.SeesAsync(tab.Heading("Intentions"));
        Assert.DoesNotContain("wiki", await agent.Http.GetStringAsync("/v1/connect/intentions"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Saving_keeps_the_ID_and_overwrites_no_other_change()
    {
        const string Body = """{"SourceName":"job","DestinationName":"vault","Action":"allow","Meta":{"team":"a"}}""";
        (await agent.Http.PostAsync("/v1/connect/intentions", new StringContent(Body))).EnsureSuccessStatusCode();
        string id = (string)(await ReadAsync("job", "vault"))["ID"]!;
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/intentions/job/vault");
        await tab.Page.GetByLabel("Its connections are refused").CheckAsync();
        await tab.Button("Save").ClickAsync();
        await Tab.SeesAsync(tab.Heading("Intentions"));
        JsonNode saved = await ReadAsync("job", "vault");
        Assert.Equal((id, "deny", "a"), ((string?)saved["ID"], (string?)saved["Action"], (string?)saved["Meta"]!["team"]));

        await tab.Page.GotoAsync("/ui/dc1/intentions/create?source=job&destination=vault");
        await tab.Button("Create").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("there is already an intention"));

        await tab.Page.GotoAsync("/ui/dc1/intentions/job/vault");
        await tab.Field("Description").FillAsync("mine");
        await agent.PutAsync("/v1/connect/intentions/" + id, Body);
        await tab.Button("Save").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("somebody else has changed"));
    }

    [Fact]
    public async Task Intentions_are_read_only_if_a_resource_manages_them_or_the_token_may_not_write()
    {
        await using Tab manager = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await AssertReadOnlyAsync(manager, "api/payments", "Change the ServiceIntentions shop/payments");
        await manager.Page.GotoAsync("/ui/dc1/intentions/create?source=mail&destination=payments");
        await manager.Button("Create").ClickAsync();
        await Tab.SeesAsync(manager.Page.GetByText("managed in Kubernetes"));

        string token = await agent.PutAsync("/v1/acl/token", """{"Policies":[{"Name":"shop-readers"}]}""");
        await using Tab reader = await browser.OpenAsync(agent.Address, (string)JsonNode.Parse(token)!["SecretID"]!);
        await AssertReadOnlyAsync(reader, "frontend/api", "Your token may not change");

        static async Task AssertReadOnlyAsync(Tab tab, string path, string reason)
        {
            await tab.Page.GotoAsync("/ui/dc1/intentions/" + path);
            await Tab.SeesAsync(tab.Page.GetByText(reason));
            await Assertions.Expect(tab.Field("Description")).ToBeDisabledAsync();
            Assert.Equal(0, await tab.Button("Save").Or(tab.Button("Delete")).CountAsync());
        }
    }

    [Fact]
    public async Task A_large_topology_follows_intentions_and_works_by_keyboard()
    {
        await agent.RegisterAsync("worker-2", "hub", "hub-1", [], "passing");
        await agent.RegisterSidecarAsync("worker-2", "hub", "hub-1", [.. Enumerable.Range(10, 40).Select(n => $"spoke-{n}")], "critical");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/services?filter=hub");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem)).ToContainTextAsync("0 of 1 instance healthy");
        await tab.Link("hub").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("Sidecar listening"));

        await tab.Link("Topology").PressAsync("Enter");
        ILocator upstreams = tab.Field("Upstreams").GetByRole(AriaRole.Listitem);
        await tab.Button("Show 32 more").PressAsync("Enter");
        await Assertions.Expect(upstreams).ToHaveCountAsync(40);
        await tab.Button("Allow").PressAsync("Enter");
        await Assertions.Expect(upstreams).ToHaveCountAsync(0);

        await agent.PutAsync("/v1/connect/intentions/exact?source=hub&destination=spoke-42", """{"Action":"allow"}""");
        await tab.Link("spoke-42").PressAsync("Tab");
        await tab.Page.Keyboard.PressAsync("Enter");
        await Tab.SeesAsync(tab.Heading("hub → spoke-42"));
    }

    private async Task<JsonNode> ReadAsync(string source, string destination) =>
        JsonNode.Parse(await agent.Http.GetStringAsync($"/v1/connect/intentions/exact?source={source}&destination={destination}"))!;
}
