using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Diagnostics;

public sealed class DiagnosisEndpointTests
{
    private const string Root = "11111111-1111-1111-1111-111111111111";
    private const string Path = "/v1/agent/diagnosis";
    private const string Acls = $$"""acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Root}}" } }""";

    private const string Failing = """
        {"Node":"far","Address":"10.0.0.9","Service":{"Service":"ledger"},
         "Check":{"CheckID":"ping","Status":"critical","Output":"no pong","ServiceID":"ledger"}}
        """;

    [Fact]
    public async Task Each_token_sees_only_what_it_may_read()
    {
        await using OurAgent agent = await StartAsync(Acls);
        using var stranger = new HttpClient { BaseAddress = agent.Http.BaseAddress };

        string own = await agent.Http.GetStringAsync(Path);
        string anonymous = await stranger.GetStringAsync(Path);

        Assert.Contains("no pong", own, StringComparison.Ordinal);
        Assert.DoesNotContain("ledger", anonymous, StringComparison.Ordinal);
        JsonNode? services = JsonNode.Parse(anonymous)!["Parts"]!.AsArray().Single(part => (string?)part!["Name"] == "services");
        Assert.True((bool)services!["IsDenied"]!);
        Assert.Equal("dc1", (string?)JsonNode.Parse(anonymous)!["Datacenter"]);
    }

    [Fact]
    public async Task A_blocked_endpoint_is_not_read()
    {
        await using OurAgent agent = await StartAsync(Acls + """ http_config { block_endpoints = ["/v1/health/"] }""");

        string diagnosis = await agent.Http.GetStringAsync(Path);

        Assert.Contains("ledger", diagnosis, StringComparison.Ordinal);
        Assert.DoesNotContain("no pong", diagnosis, StringComparison.Ordinal);
        Assert.DoesNotContain("check-failed", diagnosis, StringComparison.Ordinal);
    }

    private static async Task<OurAgent> StartAsync(string settings)
    {
        OurAgent agent = await OurAgent.StartAsync(settings, Root);
        using var body = new StringContent(Failing);
        (await agent.Http.PutAsync("/v1/catalog/register", body)).EnsureSuccessStatusCode();
        return agent;
    }
}
