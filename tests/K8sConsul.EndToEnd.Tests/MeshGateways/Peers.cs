using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.MeshGateways;

internal static class Peers
{
    /// <summary>Establishes a peering, in which each cluster knows the other by the given name.</summary>
    public static async Task ConnectAsync(AgentProcess acceptor, string acceptorName, AgentProcess dialer, string dialerName)
    {
        JsonNode invitation = await PostAsync(acceptor, "token", new() { ["PeerName"] = dialerName });
        await PostAsync(dialer, "establish", new() { ["PeerName"] = acceptorName, ["PeeringToken"] = (string?)invitation["PeeringToken"] });
    }

    private static async Task<JsonNode> PostAsync(AgentProcess agent, string path, JsonObject body)
    {
        using HttpResponseMessage response = await agent.Http.PostAsJsonAsync("/v1/peering/" + path, body);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }
}
