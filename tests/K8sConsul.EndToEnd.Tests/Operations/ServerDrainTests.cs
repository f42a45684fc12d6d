using System.Net;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>SIGTERM to a server with a shutdown delay.</summary>
public sealed class ServerDrainTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-drain-").FullName;

    /// <summary>Of two voters neither is elected without the other, so the new leader shows that the old one still took part.</summary>
    [Fact]
    public async Task A_leader_fails_its_probe_hands_over_to_a_voter_and_stays_a_peer()
    {
        await using AgentProcess replica = Start("replica", "-read-replica");
        await using AgentProcess one = Start("one", "-retry-join=" + replica.LanAddress);
        await using AgentProcess two = Start("two", "-retry-join=" + replica.LanAddress);
        string Logs() => one.Log + two.Log + replica.Log;
        await Eventually.TrueAsync("all are peers", async () => await PeersAsync(replica) == "one:true replica:false two:true", Logs);
        (AgentProcess leader, AgentProcess follower) = await LeaderAsync(replica) == one.RpcAddress ? (one, two) : (two, one);
        Assert.Equal(HttpStatusCode.OK, await ProbeAsync(leader));

        await leader.SendSignalAsync("TERM");

        await Eventually.TrueAsync("the probe fails", async () => await ProbeAsync(leader) == HttpStatusCode.ServiceUnavailable, Logs);
        await Eventually.TrueAsync("the other voter leads", async () => await LeaderAsync(leader) == follower.RpcAddress, Logs);
        Assert.Equal(0, await leader.EndAsync());
        Assert.Equal("one:true replica:false two:true", await PeersAsync(follower));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private AgentProcess Start(string name, string argument)
    {
        var server = new AgentProcess(name, _folder, "-server", "-bootstrap-expect=2", argument)
        {
            Launcher = ["env", "K8SCONSUL_SHUTDOWN_DELAY=8s"],
        };
        server.Start();
        return server;
    }

    private static Task<string?> LeaderAsync(AgentProcess server) => server.Http.GetFromJsonAsync<string>("/v1/status/leader");

    private static async Task<HttpStatusCode> ProbeAsync(AgentProcess server)
    {
        using HttpResponseMessage response = await server.Http.GetAsync("/v1/status/leader?ready");
        return response.StatusCode;
    }

    private static async Task<string> PeersAsync(AgentProcess server)
    {
        JsonNode raft = JsonNode.Parse(await server.Http.GetStringAsync("/v1/operator/raft/configuration?stale"))!;
        IEnumerable<string> peers = (raft["Servers"]?.AsArray() ?? []).Select(peer => $"{peer!["Node"]}:{peer["Voter"]}");
        return string.Join(' ', peers.Order(StringComparer.Ordinal));
    }
}
