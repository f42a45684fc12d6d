using K8sConsul.EndToEnd.Tests.WalkThrough;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>
/// Tutorials build a cluster by giving <c>-bootstrap-expect</c> to the first server alone; the others are started with <c>-server -join</c>. Goal: they form
/// one cluster that takes writes; method: real processes, each with an address of its own.
/// </summary>
public sealed class FoundingTests
{
    [Fact]
    public async Task Three_servers_elect_a_leader_when_only_the_first_expects_three()
    {
        string directory = Directory.CreateTempSubdirectory("k8sconsul-e2e-").FullName;
        string network = LoopbackNetwork.Take().Prefix;
        AgentProcess[] servers = [.. Enumerable.Range(0, 3).Select(i => AgentProcess.At(
            network + (i + 10), AgentProcess.Program, "s" + i, directory, ["-server", i == 0 ? "-bootstrap-expect=3" : $"-join={network}10"]))];
        try
        {
            foreach (AgentProcess server in servers)
            {
                server.Start();
                await Eventually.TrueAsync("its members are told", async () => (await Cluster.MembersAsync(server)).Count > 0, () => server.Log);
            }

            foreach (AgentProcess server in servers)
            {
                await Eventually.TrueAsync(
                    $"{server.Name} takes a write",
                    async () => (await server.Http.PutAsync("/v1/kv/from/" + server.Name, new StringContent("x"))).IsSuccessStatusCode,
                    () => server.Log);
            }

            Assert.Equal(3, (await servers[2].Http.GetFromJsonAsync<List<string>>("/v1/status/peers"))?.Count);
        }
        finally
        {
            foreach (AgentProcess server in servers)
            {
                await server.DisposeAsync();
            }

            Directory.Delete(directory, recursive: true);
        }
    }
}
