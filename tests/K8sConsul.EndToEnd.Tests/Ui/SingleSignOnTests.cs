using System.Text.Json.Nodes;
using System.Web;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>Has an agent of its own, because an auth method changes the pages that other tests expect.</summary>
[FullTier(Part.Integrations)]
public sealed class SingleSignOnTests(Browser browser, DemoAgent agent) : IClassFixture<DemoAgent>
{
    [Fact]
    public async Task A_user_logs_in_with_Vault_returns_to_their_page_and_logs_out()
    {
        await using VaultServer vault = await VaultServer.StartAsync();
        VaultOidcProvider provider = await agent.AddVaultLoginAsync(vault, "on-call");
        await using Tab tab = await browser.OpenAsync(agent.Address);
        Func<string, Task<string>> loginPage = url =>
            Task.FromResult($"{agent.CallbackUrl}?error=access_denied&state={HttpUtility.ParseQueryString(new Uri(url).Query)["state"]}");
        await tab.Page.RouteAsync(vault.Address + "/ui/**", async route => await route.FulfillAsync(new RouteFulfillOptions
        {
            Status = 302,
            Headers = [KeyValuePair.Create("Location", await loginPage(route.Request.Url))],
        }));

        await tab.Page.GotoAsync("/ui/oidc/callback?code=foreign&state=foreign");
        await Tab.SeesAsync(tab.Page.GetByText("This login was not started in this tab."));

        await tab.Page.GotoAsync("/ui/dc1/services?filter=bill");
        await tab.Button("Log in").First.ClickAsync();
        await Tab.SeesAsync(tab.Button("Continue with Vault"));
        await tab.Page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(AppContext.BaseDirectory, "single-sign-on.png") });
        await tab.Button("Continue with Vault").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("The provider refused the login: access_denied"));

        loginPage = provider.AuthorizeAsync;
        await tab.Button("Continue with Vault").ClickAsync();
        await Tab.SeesAsync(tab.Link("billing"));
        Assert.EndsWith("/ui/dc1/services?filter=bill", tab.Page.Url, StringComparison.Ordinal);
        Assert.Equal(1, await CountTokensAsync());

        await tab.Page.ReloadAsync();
        await tab.Button("Log out").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("No services are visible without a token."));
        await Eventually.TrueAsync("the token is deleted", async () => await CountTokensAsync() == 0, () => string.Empty);
    }

    private async Task<int> CountTokensAsync() =>
        JsonNode.Parse(await agent.Http.GetStringAsync("/v1/acl/tokens?authmethod=vault"))!.AsArray().Count;
}
