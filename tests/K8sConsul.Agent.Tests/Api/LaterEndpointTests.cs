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

    private static async Task<JsonElement> ReadAsync(OurAgent agent, string path) =>
        JsonDocument.Parse(await agent.Http.GetStringAsync(path)).RootElement;
}
