using System.Text.Json;

namespace K8sConsul.Chaos.Cluster;

/// <summary>Reads who is in a cluster.</summary>
internal static class Membership
{
    /// <summary>Waits until every server votes, and every agent serves current reads and is healthy in the catalog.</summary>
    public static async Task SettleAsync(AgentCluster cluster)
    {
        foreach (AgentProcess server in cluster.Servers)
        {
            await cluster.UntilAsync(server.Name + " votes", () => VotesAsync(server, server));
        }

        foreach (AgentProcess agent in cluster.Agents)
        {
            await cluster.UntilAsync(agent.Name + " is healthy in the catalog", async () =>
            {
                HttpAnswer answer = await agent.SendAsync("GET", $"/v1/health/node/{agent.Name}?consistent");
                return answer.IsOk && answer.Json.EnumerateArray().Any(check => check.GetProperty("Status").ValueEquals("passing"));
            });
        }
    }

    /// <returns>False also if <paramref name="asked"/> does not say.</returns>
    public static async Task<bool> VotesAsync(AgentProcess asked, AgentProcess server)
    {
        HttpAnswer answer = await asked.SendAsync("GET", "/v1/operator/raft/configuration");
        return answer.IsOk && answer.Json.GetProperty("Servers").EnumerateArray().Any(IsThatVoter);

        bool IsThatVoter(JsonElement peer) =>
            peer.GetProperty("Address").ValueEquals(server.Address + ":8300") && peer.GetProperty("Voter").GetBoolean();
    }

    /// <summary>Whether the catalog has a node at the agent's address.</summary>
    /// <returns>False also if <paramref name="asked"/> does not say.</returns>
    public static async Task<bool> IsInCatalogAsync(AgentProcess asked, AgentProcess agent)
    {
        HttpAnswer answer = await asked.SendAsync("GET", "/v1/catalog/nodes");
        return answer.IsOk && answer.Json.EnumerateArray().Any(node => node.GetProperty("Address").ValueEquals(agent.Address));
    }
}
