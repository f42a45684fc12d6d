using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Ui.Tests;

/// <summary>A browser logs in at oauth2-proxy through an API gateway. The login service and the shop have sidecars.</summary>
[FullTier(Part.Integrations)]
public sealed class GatewayLoginTests(Browser browser) : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-login-");
    private readonly List<IAsyncDisposable> _parts = [];
    private readonly int _gatewayPort = Ports.Take();
    private readonly int _loginPort = Ports.Take();

    private Uri Gateway => new($"http://127.0.0.1:{_gatewayPort}/");

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable part in Enumerable.Reverse(_parts))
        {
            await part.DisposeAsync();
        }

        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(""" "Path": "/oauth2/auth", "SignInURL": "/oauth2/sign_in" """)]
    [InlineData(""" "PathPrefix": "/check", "RequestHeaders": ["Cookie"] """)]
    public async Task A_user_logs_in_returns_to_their_page_and_logs_out(string contract)
    {
        BackgroundProcess login = StartLoginService();
        await StartMeshAsync(contract);
        await using Tab tab = await browser.OpenAsync(Gateway);
        await tab.Page.SetExtraHTTPHeadersAsync([KeyValuePair.Create("X-Auth-Request-User", "eve")]);

        await tab.Page.GotoAsync("/orders/17?view=all");
        await LogInAsync(tab, "wrong");
        await LogInAsync(tab, "secret");
        await Tab.SeesAsync(tab.Page.GetByText("/orders/17?view=all for [ann]"));

        await tab.Page.GotoAsync("/public");
        await Tab.SeesAsync(tab.Page.GetByText("/public for []"));

        await tab.Page.GotoAsync("/oauth2/sign_out?rd=/orders");
        await LogInAsync(tab, "secret");
        await Tab.SeesAsync(tab.Page.GetByText("/orders for [ann]"));

        _parts.Remove(login);
        await login.DisposeAsync();
        Assert.Equal(503, (await tab.Page.ReloadAsync())!.Status);
    }

    private static async Task LogInAsync(Tab tab, string password)
    {
        await tab.Page.Locator("input[name=username]").FillAsync("ann");
        await tab.Page.Locator("input[name=password]").FillAsync(password);
        await tab.Page.Locator("form:has(input[name=password]) button").ClickAsync();
        await tab.Page.WaitForLoadStateAsync();
    }

    /// <summary>It needs the settings of a provider, although its users come from a file.</summary>
    private BackgroundProcess StartLoginService()
    {
        string users = Path.Combine(_folder.FullName, "users");
        File.WriteAllText(users, $"ann:{{SHA}}{Convert.ToBase64String(SHA1.HashData("secret"u8))}\n");
        string[] arguments =
        [
            $"--http-address=127.0.0.1:{_loginPort}", "--reverse-proxy", "--set-xauthrequest", "--upstream=static://200",
            "--htpasswd-file=" + users, "--cookie-secure=false", "--cookie-secret=" + RandomNumberGenerator.GetHexString(32),
            "--client-id=unused", "--client-secret=unused", "--email-domain=*",
        ];
        var login = new BackgroundProcess(Testbed.Program("oauth2-proxy"), arguments);
        _parts.Add(login);
        return login;
    }

    private async Task<int> StartShopAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, port: 0));
        WebApplication shop = builder.Build();
        _parts.Add(shop);
        shop.Run(static context =>
        {
            HttpRequest request = context.Request;
            context.Response.ContentType = "text/plain";
            return context.Response.WriteAsync($"{request.Path}{request.QueryString} for [{request.Headers["X-Auth-Request-User"]}]");
        });
        await shop.StartAsync();
        return new Uri(shop.Urls.Single()).Port;
    }

    private async Task StartMeshAsync(string contract)
    {
        var agent = new AgentProcess("server-1", _folder.FullName, "-server", "-bootstrap", "-hcl=connect { enabled = true }");
        _parts.Add(agent);
        await agent.StartWithLeaderAsync();
        await agent.PutAsync("config", """{"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}""");
        await agent.PutAsync("config", $$"""
            {"Kind": "api-gateway", "Name": "edge", "Listeners": [{"Name": "web", "Port": {{_gatewayPort}}, "Protocol": "http",
              "Default": {"ExternalAuth": {"Service": "login", {{contract}}, "ResponseHeaders": ["X-Auth-Request-User"]} } }]}
            """);
        await agent.PutAsync("config", $$"""
            {"Kind": "http-route", "Name": "shop", "Parents": [{"Kind": "api-gateway", "Name": "edge"}],
             "Rules": [{{OpenRule("/oauth2", "login")}}, {{OpenRule("/public", "shop")}}, {"Services": [{"Name": "shop"}]}]}
            """);
        foreach ((string name, int port) in new[] { ("login", _loginPort), ("shop", await StartShopAsync()) })
        {
            await agent.PutAsync("agent/service/register", $$"""
                {"Name": "{{name}}", "Port": {{port}}, "Connect": {"SidecarService": {"Port": {{Ports.Take()}} } } }
                """);
            StartProxy(agent, "-sidecar-for=" + name);
        }

        using var http = new HttpClient { BaseAddress = Gateway };
        await StartProxy(agent, "-gateway=api", "-register", "-service=edge").WaitUntilAsync(
            "the gateway reaches both services",
            async () => await ServesAsync(http, "/public") && await ServesAsync(http, "/oauth2/sign_in"));

        static string OpenRule(string prefix, string service) => $$"""
            {"Matches": [{"Path": {"Match": "prefix", "Value": "{{prefix}}"} }], "Filters": {"ExemptFrom": ["external-auth"]},
             "Services": [{"Name": "{{service}}"}]}
            """;
    }

    private BackgroundProcess StartProxy(AgentProcess agent, params string[] arguments)
    {
        string address = "-http-addr=" + agent.Http.BaseAddress!.Authority;
        var proxy = new BackgroundProcess(AgentProcess.Program, ["connect", "proxy", address, .. arguments]);
        _parts.Add(proxy);
        return proxy;
    }

    private static async Task<bool> ServesAsync(HttpClient http, string path)
    {
        try
        {
            using HttpResponseMessage response = await http.GetAsync(path);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
