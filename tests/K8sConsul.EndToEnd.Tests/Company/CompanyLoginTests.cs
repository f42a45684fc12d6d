using System.Text.Json;
using System.Text.Json.Nodes;
using K8sConsul.Ui.Tests;

namespace K8sConsul.EndToEnd.Tests.Company;

/// <summary>Logins to the web UI. Both the browser and the server reach the identity provider through the company's proxy.</summary>
[FullTier(Part.Integrations)]
public sealed class CompanyLoginTests(Browser browser)
{
    private const string ManagementToken = "0b6f3c1e-52d7-4a98-b1c4-7e2d9a6f8c35";

    [Fact]
    public async Task An_engineer_logs_in_with_a_browser_and_a_user_of_another_group_gets_no_token()
    {
        await using CompanyNetwork company = await CompanyNetwork.StartAsync();
        await using AgentProcess server = CreateServer(company);
        await server.StartWithLeaderAsync();
        await server.WaitUntilRegisteredAsync();
        string callback = new Uri(server.Http.BaseAddress!, "/ui/oidc/callback").ToString();
        CompanyIdentityProvider provider = await CompanyIdentityProvider.StartAsync(company, callback);
        await CreateMethodAsync(server, provider, callback, await File.ReadAllTextAsync(company.Pki.RootFile));

        await using Tab engineer = await browser.OpenAsync(server.Http.BaseAddress!, proxy: company.ProxyUrl);
        await LogInAsync(engineer, "ada");
        await Tab.SeesAsync(engineer.Link("consul"));
        await Tab.SeesAsync(engineer.Button("Log out"));

        await using Tab other = await browser.OpenAsync(server.Http.BaseAddress!, proxy: company.ProxyUrl);
        await LogInAsync(other, "sam");
        await Tab.SeesAsync(other.Page.GetByText("Permission denied"));

        Assert.Single((await server.Http.GetFromJsonAsync<JsonArray>("/v1/acl/tokens?authmethod=company"))!);
        Assert.Equal(2, provider.Requests.Count(static request => request == "GET /me 200"));
        Assert.Single(provider.Requests, "GET /jwks 200");
        Assert.All(provider.Requests, static request => Assert.Matches(" (200|303)$", request));
        Assert.DoesNotContain(CompanyIdentityProvider.ClientSecret, server.Log);
    }

    private static AgentProcess CreateServer(CompanyNetwork company)
    {
        const string Acls = $$"""
            -hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{ManagementToken}}" } }
            """;
        var server = new AgentProcess("server", company.Folder, "-server", "-bootstrap", "-ui", Acls)
        {
            Launcher = company.ProxyLauncher(),
        };
        server.Http.DefaultRequestHeaders.Add("X-Consul-Token", ManagementToken);
        return server;
    }

    private static async Task CreateMethodAsync(AgentProcess server, CompanyIdentityProvider provider, string callback, string root)
    {
        await server.PutAsync("acl/auth-method", $$"""
            {"Name": "company", "DisplayName": "Company", "Type": "oidc", "MaxTokenTTL": "1h", "Config": {
              "OIDCDiscoveryURL": "{{provider.Issuer}}", "OIDCDiscoveryCACert": {{JsonSerializer.Serialize(root)}},
              "OIDCClientID": "{{CompanyIdentityProvider.ClientId}}", "OIDCClientSecret": "{{CompanyIdentityProvider.ClientSecret}}",
              "AllowedRedirectURIs": ["{{callback}}"], "OIDCScopes": ["groups"], "ListClaimMappings": {"groups": "groups"} } }
            """);
        await server.PutAsync("acl/binding-rule", """
            {"AuthMethod": "company", "Selector": "engineering in list.groups",
             "BindType": "policy", "BindName": "builtin/global-read-only"}
            """);
    }

    private static async Task LogInAsync(Tab tab, string user)
    {
        await tab.Page.GotoAsync("/ui/dc1/services");
        await tab.Button("Log in").First.ClickAsync();
        await tab.Button("Continue with Company").ClickAsync();
        await tab.Field("User").FillAsync(user);
        await tab.Field("Password").FillAsync(CompanyIdentityProvider.Password);
        await tab.Button("Sign in").ClickAsync();
    }
}
