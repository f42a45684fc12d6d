using System.Net;
using System.Text.Json.Nodes;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>
/// One person breaks an application's setting, and another finds out who it was and rolls it back. The application is a template,
/// whose token may only read. The test has an agent of its own, because an auth method changes the pages that other tests expect.
/// </summary>
[FullTier(Part.Integrations)]
public sealed class BrokenSettingTests(Browser browser, DemoAgent agent) : IClassFixture<DemoAgent>, IDisposable
{
    private const string Key = "config/shop/data";
    private const string Good = "database: orders-db\npool: 10\n";
    private const string Bad = "database: orders-test\npool: 10\n";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-broken-setting-");

    private string Rendered => Path.Combine(_folder.FullName, "application.yaml");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_author_of_a_bad_edit_is_found_a_rollback_repairs_the_application_and_a_reader_sees_no_former_value()
    {
        await agent.PutAsync("/v1/kv/" + Key, Good);
        await agent.PutAsync("/v1/kv-retention/config/shop/", "{}");
        string reader = await CreateTokenAsync("reader", "read");
        string onCall = await CreateTokenAsync("on-call-writer", "write");
        await using BackgroundProcess application = await StartApplicationAsync(reader);
        await WaitForSettingAsync(application, Good);

        await BreakAsAliceAsync();
        await WaitForSettingAsync(application, Bad);

        await using Tab tab = await browser.OpenAsync(agent.Address, onCall);
        await tab.Page.GotoAsync("/ui/dc1/kv/config/");
        await tab.Link("History").ClickAsync();
        ILocator newest = tab.Page.GetByRole(AriaRole.Listitem).First;
        await Assertions.Expect(newest).ToContainTextAsync("Written by alice@example.test");
        await newest.GetByRole(AriaRole.Link).ClickAsync();
        await Tab.SeesAsync(tab.Heading("data"));
        await tab.Button("Difference").First.ClickAsync();
        await tab.SeesDifferenceAsync(removed: ["database: orders-db"], added: ["database: orders-test"]);

        await tab.Button("Roll back to this").ClickAsync();
        await tab.Button("Roll back 1 key").ClickAsync();
        await Assertions.Expect(newest).ToContainTextAsync("Written by the token \"on-call-writer\"");
        await WaitForSettingAsync(application, Good);

        await AssertSeesNoFormerValueAsync(reader);
    }

    private async Task BreakAsAliceAsync()
    {
        await using VaultServer vault = await VaultServer.StartAsync();
        await agent.PutAsync("/v1/acl/role", """{"Name":"developers","Policies":[{"Name":"on-call-writer"}]}""");
        VaultOidcProvider provider = await agent.AddVaultLoginAsync(vault, "developers");
        await vault.WriteAsync(
            "identity/oidc/scope/groups",
            new { template = """{"email":"alice@example.test","groups":{{identity.entity.groups.names}}}""" });

        await using Tab tab = await browser.OpenAsync(agent.Address);
        await tab.Page.RouteAsync(vault.Address + "/ui/**", async route => await route.FulfillAsync(new RouteFulfillOptions
        {
            Status = 302,
            Headers = [KeyValuePair.Create("Location", await provider.AuthorizeAsync(route.Request.Url))],
        }));
        await tab.Page.GotoAsync($"/ui/dc1/kv/{Key}/edit");
        await tab.Button("Log in").First.ClickAsync();
        await tab.Button("Continue with Vault").ClickAsync();
        await Assertions.Expect(tab.Field("Format")).ToHaveValueAsync("yaml");
        await tab.Field("Value").FillAsync(Bad);
        await tab.SaveKeyAsync();
    }

    private async Task AssertSeesNoFormerValueAsync(string token)
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, token);
        await tab.Page.GotoAsync($"/ui/dc1/kv/{Key}/edit");
        await Assertions.Expect(tab.Field("Value")).ToContainTextAsync("orders-db");
        await tab.Link("History").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("This view needs key:write."));
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem)).ToHaveCountAsync(0);

        await tab.Page.GotoAsync("/ui/dc1/kv/config/shop/?tab=history");
        await Tab.SeesAsync(tab.Page.GetByText("This view needs key:write."));

        // The server refuses it, and not only the page.
        JsonNode history = JsonNode.Parse(await agent.Http.GetStringAsync("/v1/kv-history/" + Key))!;
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v1/kv-history/{Key}?at={history["Versions"]![1]!["Index"]}");
        request.Headers.Add("X-Consul-Token", token);
        using HttpResponseMessage response = await agent.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
    }

    /// <returns>The secret of a token with a policy of the same name.</returns>
    private async Task<string> CreateTokenAsync(string name, string access)
    {
        await agent.PutAsync("/v1/acl/policy", $$"""{"Name":"{{name}}","Rules":"key_prefix \"config/\" { policy = \"{{access}}\" }"}""");
        string token = await agent.PutAsync("/v1/acl/token", $$"""{"Description":"{{name}}","Policies":[{"Name":"{{name}}"}]}""");
        return (string)JsonNode.Parse(token)!["SecretID"]!;
    }

    private async Task<BackgroundProcess> StartApplicationAsync(string token)
    {
        string template = Path.Combine(_folder.FullName, "application.ctmpl");
        await File.WriteAllTextAsync(template, "{{ key \"" + Key + "\" }}");
        return new BackgroundProcess(
            AgentProcess.Program,
            ["template", "-consul-addr=" + agent.Address.Authority, "-consul-token=" + token, $"-template={template}:{Rendered}"]);
    }

    private Task WaitForSettingAsync(BackgroundProcess application, string setting) => application.WaitUntilAsync(
        "the application has " + setting, async () => File.Exists(Rendered) && await File.ReadAllTextAsync(Rendered) == setting);
}
