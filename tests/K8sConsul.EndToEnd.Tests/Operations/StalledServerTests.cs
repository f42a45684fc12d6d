using System.Net;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary><c>limits.rpc_client_timeout</c>: a client waits no longer for a server that is alive and does nothing. Method: the server's process is halted.</summary>
[Collection(nameof(AloneCollection))]
public sealed class StalledServerTests
{
    [Fact]
    public async Task A_client_gives_up_a_call_in_time()
    {
        await using Cluster cluster = await Cluster.StartAsync(servers: 1, clients: 1, "-hcl=limits { rpc_client_timeout = \"1s\" }");

        // The short timeout also applies to a server that is only slow.
        await Eventually.TrueAsync(
            "the client reaches the server", async () => (await cluster.Clients[0].Http.GetAsync("/v1/catalog/nodes")).IsSuccessStatusCode);
        await cluster.Servers[0].SendSignalAsync("STOP");
        string status = $"/proc/{cluster.Servers[0].ProcessId}/status";
        await Eventually.TrueAsync(() => File.ReadAllText(status).Contains("T (stopped)", StringComparison.Ordinal), "it is halted");
        using HttpResponseMessage answer = await cluster.Clients[0].Http.PutAsync("/v1/kv/a", new StringContent("meanwhile"));
        Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
        Assert.Matches(
            @"^rpc error making call: no response from (server \S+|the server) at [\d.]+:\d+: context deadline exceeded$",
            await answer.Content.ReadAsStringAsync());
    }

    /// <summary>The first server leads, and the client stays with it, because the others join later.</summary>
    [Fact]
    [CiTier]
    public async Task Writes_to_a_frozen_leader_fail_once_another_is_elected_and_are_not_sent_again()
    {
        await using Cluster cluster = await Cluster.StartAsync(
            servers: 1, clients: 1, AgentProcess.FastRaft, "-hcl=autopilot { server_stabilization_time = \"1s\" }");
        (AgentProcess leader, AgentProcess client) = (cluster.Servers[0], cluster.Clients[0]);
        foreach (string name in new[] { "server2", "server3" })
        {
            string directory = Path.GetDirectoryName(leader.DataDirectory)!;
            cluster.Servers.Add(new AgentProcess(name, directory, "-server", "-retry-join=" + leader.LanAddress, AgentProcess.FastRaft));
            cluster.Servers[^1].Start();
        }

        await cluster.WaitUntilWholeAsync();
        await cluster.WaitForVotersAsync();
        AgentProcess follower = cluster.Servers[1];
        await follower.PutKeyAsync("before", "x");
        await leader.SendSignalAsync("STOP");
        string status = $"/proc/{leader.ProcessId}/status";
        await Eventually.TrueAsync(() => File.ReadAllText(status).Contains("T (stopped)", StringComparison.Ordinal), "it is halted");

        string[] errors = await Task.WhenAll(WriteAsync(follower), WriteAsync(client));

        Assert.All(errors, error => Assert.Contains("the server stopped responding", error, StringComparison.Ordinal));
        await client.PutKeyAsync("after", "x");
        Assert.Equal("""["after","before"]""", (await client.Http.GetStringAsync("/v1/kv/?keys")).Trim());

        static async Task<string> WriteAsync(AgentProcess agent)
        {
            using HttpResponseMessage response = await agent.Http.PutAsync("/v1/kv/meanwhile", new StringContent("x"));
            return await response.Content.ReadAsStringAsync();
        }
    }
}
