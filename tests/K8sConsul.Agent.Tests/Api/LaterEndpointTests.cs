using System.Text.Json;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Api;

/// <summary>Endpoints of releases after Consul 1.8.7, which cannot be asked beside ours: what clients of theirs read in the answers.</summary>
public sealed class LaterEndpointTests
{
    [Fact]
    public async Task Answers_have_the_members_that_clients_read()
    {
        await using OurAgent agent = await OurAgent.StartAsync(string.Empty);

        JsonElement version = await ReadAsync(agent, "/v1/agent/version");
        JsonElement self = await ReadAsync(agent, "/v1/agent/self");
        Assert.Equal(["SHA", "BuildDate", "HumanVersion", "FIPS", "K8sConsulVersion"], version.EnumerateObject().Select(static member => member.Name));
        Assert.Equal(self.GetProperty("Config").GetProperty("Version").GetString(), version.GetProperty("HumanVersion").GetString());

        using HttpResponseMessage registered = await agent.Http.PutAsync(
            "/v1/catalog/register", new StringContent("""{"Node":"m","Address":"10.0.0.9","Check":{"Name":"disk","Status":"warning"}}"""));
        registered.EnsureSuccessStatusCode();
        JsonElement overview = await ReadAsync(agent, "/v1/internal/ui/catalog-overview");
        Assert.Equal(["Nodes", "Services", "Checks"], overview.EnumerateObject().Select(static member => member.Name));
        Assert.Equal(1, overview.GetProperty("Nodes")[0].GetProperty("Warning").GetInt32());

        JsonElement autopilot = await ReadAsync(agent, "/v1/operator/autopilot/state");
        Assert.Equal(
            ["Healthy", "FailureTolerance", "OptimisticFailureTolerance", "Servers", "Leader", "Voters"], autopilot.EnumerateObject().Select(static member => member.Name));
    }

    [Fact]
    public async Task The_overview_of_the_catalog_hides_names_and_keeps_counts()
    {
        const string Secret = "8a0c3b7e-54f1-4a1d-9b7c-0f6a4f8d2e11";
        await using OurAgent agent = await OurAgent.StartAsync(
            $$"""acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Secret}}" } }""", Secret);
        (string Path, string Body)[] writes =
        [
            ("catalog/register", """{"Node":"m","Address":"10.0.0.9","Service":{"Service":"shop"}}"""),
            ("catalog/register", """{"Node":"m","Address":"10.0.0.9","Service":{"Service":"payroll"},"Check":{"Name":"payroll check"}}"""),
            ("acl/policy", """{"Name":"monitor","Rules":"operator = \"read\" service \"shop\" { policy = \"read\" }"}"""),
            ("acl/token/00000000-0000-0000-0000-000000000002", """{"Policies":[{"Name":"monitor"}]}"""),
        ];
        foreach ((string path, string body) in writes)
        {
            using HttpResponseMessage written = await agent.Http.PutAsync("/v1/" + path, new StringContent(body));
            written.EnsureSuccessStatusCode();
        }

        agent.Http.DefaultRequestHeaders.Clear();
        JsonElement overview = await ReadAsync(agent, "/v1/internal/ui/catalog-overview");
        Assert.DoesNotContain("payroll", overview.GetRawText(), StringComparison.Ordinal);
        Assert.Equal(
            [("shop", 1), ("", 0), ("", 1)],
            overview.GetProperty("Services").EnumerateArray()
                .Select(static service => (service.GetProperty("Name").GetString()!, service.GetProperty("Critical").GetInt32())));
    }

    private static async Task<JsonElement> ReadAsync(OurAgent agent, string path) =>
        JsonDocument.Parse(await agent.Http.GetStringAsync(path)).RootElement;
}
