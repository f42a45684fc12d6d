using System.Net;

namespace K8sConsul.EndToEnd.Tests.Integrations;

/// <summary>Follows the guide with Vault as the provider. The test is the browser.</summary>
[FullTier(Part.Integrations)]
public sealed class SingleSignOnGuideTests
{
    internal const string Page = "docs/guides/single-sign-on.md";

    private const string Manager = "7a52e7ac-5b6c-4bd0-8f9e-3ad2a4c37e11";

    private readonly string _listenAddress = $"localhost:{Ports.Take()}";

    [Fact]
    public async Task The_commands_print_what_the_page_shows()
    {
        await using VaultServer vault = await VaultServer.StartAsync();
        VaultOidcProvider provider = await VaultOidcProvider.CreateAsync(vault, $"http://{_listenAddress}/oidc/callback");
        Dictionary<string, string> variables = new(StringComparer.Ordinal) { ["CONSUL_HTTP_TOKEN"] = Manager, ["BROWSER"] = "./browser" };
        using var shell = new Shell(AgentProcess.Program, variables);
        await using var agent = new AgentProcess(
            "n1",
            shell.Directory,
            "-server",
            "-bootstrap",
            "-log-level=trace",
            $$"""-hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Manager}}" } }""");
        variables["CONSUL_HTTP_ADDR"] = $"127.0.0.1:{agent.HttpPort}";
        agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", Manager);
        await agent.StartWithLeaderAsync();
        await Eventually.TrueAsync(
            "the token is valid", async () => (await agent.Http.GetAsync("/v1/acl/token/self")).IsSuccessStatusCode, () => agent.Log);
        await shell.RunAsync("""printf '#!/bin/sh\necho "$1" > url.new && mv url.new url\n' > browser && chmod +x browser""");
        string config = ConfigFor(provider).Replace("localhost:8550", _listenAddress, StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(shell.Directory, "sso.json"), config);

        foreach (ConsoleStep step in ConsoleStep.Parse(string.Concat(Readme.BlocksOf(Page, "console"))))
        {
            if (step.Command.StartsWith("consul login", StringComparison.Ordinal))
            {
                ConsoleStep login = step with { Command = $"{step.Command} -oidc-callback-listen-addr={_listenAddress}" };
                await Task.WhenAll(login.ExpectAsync(shell, () => agent.Log), BrowseAsync(provider, Path.Combine(shell.Directory, "url")));
            }
            else
            {
                await step.ExpectAsync(shell, () => agent.Log);
            }
        }

        Assert.Equal("[]", (await agent.Http.GetStringAsync("/v1/acl/tokens?authmethod=sso")).Trim());
        Assert.DoesNotContain(provider.ClientSecret, agent.Log, StringComparison.Ordinal);
    }

    /// <summary>The page's <c>sso.json</c>.</summary>
    internal static string ConfigFor(VaultOidcProvider provider) => Readme.BlocksOf(Page, "json").Single()
        .Replace("https://id.example.com", provider.Issuer, StringComparison.Ordinal)
        .Replace("CLIENT_ID", provider.ClientId, StringComparison.Ordinal)
        .Replace("CLIENT_SECRET", provider.ClientSecret, StringComparison.Ordinal);

    private async Task BrowseAsync(VaultOidcProvider provider, string urlFile)
    {
        await Eventually.TrueAsync("the command opens the browser", () => Task.FromResult(File.Exists(urlFile)), () => string.Empty);
        using var http = new HttpClient();
        using HttpResponseMessage foreign = await http.GetAsync($"http://{_listenAddress}/oidc/callback?code=a&state=foreign");
        Assert.Equal(HttpStatusCode.NotFound, foreign.StatusCode);

        string page = await http.GetStringAsync(await provider.AuthorizeAsync((await File.ReadAllTextAsync(urlFile)).Trim()));
        Assert.StartsWith("You can close this page.", page, StringComparison.Ordinal);
    }
}
