using System.Collections.Specialized;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Web;
using K8sConsul.EndToEnd.Tests.Integrations;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>docs/guides/single-sign-on.md, with a Vault on this machine as the provider. The test is the web UI.</summary>
public sealed partial class KubernetesTests
{
    /// <summary>The login begins at one agent and ends at another, as it can behind a load balancer.</summary>
    private async Task AssertSingleSignOnGivesReadAccessAsync()
    {
        // The guide allows this URI. Nobody requests it, because the test takes the code from the provider's response.
        const string Redirect = "https://consul.example.com/ui/oidc/callback";
        await using VaultServer vault = await VaultServer.StartAsync(host: KubernetesCluster.HostAddress);
        VaultOidcProvider provider = await VaultOidcProvider.CreateAsync(vault, Redirect);
        await SetUpSingleSignOnAsync(provider);

        JsonNode begun = await PostLoginStepAsync("node1", "auth-url", new { AuthMethod = "sso", RedirectURI = Redirect });
        NameValueCollection grant = HttpUtility.ParseQueryString(new Uri(await provider.AuthorizeAsync((string)begun["AuthURL"]!)).Query);
        JsonNode token = await PostLoginStepAsync(
            "node2", "callback", new { AuthMethod = "sso", State = grant["state"], Code = grant["code"] });

        string asUser = $"curl -s -m 30 -H 'X-Consul-Token: {(string)token["SecretID"]!}'";
        string instances = $"'{_consul}/v1/health/service/web?passing'";
        await _cluster.PrintsAsync($"{asUser} -f {instances} | jq length", "^2\n$");
        Assert.Equal("[]", (await _cluster.RunAsync($"curl -sf -m 30 {instances}")).Trim());
        Assert.Equal("403", await _cluster.RunAsync($"{asUser} -o /dev/null -w '%{{http_code}}' -X PUT -d b {_consul}/v1/kv/a"));
    }

    /// <summary>Types the guide's first commands in a server's pod, which gets the file on standard input.</summary>
    private async Task SetUpSingleSignOnAsync(VaultOidcProvider provider)
    {
        await _cluster.RunAsync($"cat >sso.json <<'END'\n{SingleSignOnGuideTests.ConfigFor(provider)}END");
        foreach (ConsoleStep step in ConsoleStep.Parse(Readme.BlocksOf(SingleSignOnGuideTests.Page, "console").First()))
        {
            string command = step.Command.Replace("@sso.json", "- <sso.json", StringComparison.Ordinal);
            await _cluster.RunAsync($"kubectl exec -i consul-server-0 -- {command}");
        }
    }

    private async Task<JsonNode> PostLoginStepAsync(string node, string step, object body)
    {
        string agent = await PodFieldAsync(node, "client", "status.podIP");
        return JsonNode.Parse(await _cluster.RunAsync(
            $"curl -sS --fail-with-body -m 60 -d '{JsonSerializer.Serialize(body)}' {agent}:8500/v1/acl/oidc/{step}"))!;
    }
}
