using System.Net;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary><c>limits.rpc_client_timeout</c>: a client waits no longer for a server that is alive and does nothing. Method: the server's process is halted.</summary>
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
        Assert.Equal(
            (HttpStatusCode.InternalServerError, "rpc error making call: context deadline exceeded"),
            (answer.StatusCode, await answer.Content.ReadAsStringAsync()));
    }
}
