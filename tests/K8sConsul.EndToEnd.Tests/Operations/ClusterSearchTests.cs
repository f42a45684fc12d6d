using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>Empty servers that would each found a cluster alone, and that have join addresses, form one cluster.</summary>
public sealed class ClusterSearchTests : IAsyncLifetime
{
    private const string RaftConfiguration = "/v1/operator/raft/configuration";

    /// <summary>With the probes of development mode, a busy machine would make the first agent look failed.</summary>
    private const string UsualGossip = """-hcl=gossip_lan { probe_interval = "1s" probe_timeout = "500ms" suspicion_mult = 4 }""";

    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-search-").FullName;
    private readonly List<AgentProcess> _servers = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess server in _servers)
        {
            await server.DisposeAsync();
        }

        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Development_agents_that_join_the_first_one_share_its_data()
    {
        AgentProcess first = Create("z", "-dev", UsualGossip);
        await first.StartWithLeaderAsync();
        await first.PutKeyAsync("greeting", "hello");

        Create("a", "-dev", UsualGossip, "-join=" + first.LanAddress).Start();
        Create("b", "-dev", UsualGossip, "-join=" + first.LanAddress).Start();

        await AllHaveAsync("greeting", "hello");

        // With shorter timeouts than the other servers, a development agent would begin elections all the time.
        JsonObject? self = await _servers[1].Http.GetFromJsonAsync<JsonObject>("/v1/agent/self");
        Assert.Equal("1s", (string?)self?["DebugConfig"]?["ConsulRaftHeartbeatTimeout"]);
    }

    [Fact]
    public async Task Servers_that_start_together_form_one_cluster_to_which_a_member_can_return()
    {
        string addresses = Path.Combine(_directory, "join.json");
        string[] arguments = ["-server", "-bootstrap-expect=1", "-config-file=" + addresses];
        AgentProcess[] servers = [Create("a", arguments), Create("b", arguments), Create("c", arguments)];
        var configuration = new JsonObject { ["retry_join"] = new JsonArray([.. servers.Select(server => (JsonNode)server.LanAddress)]) };
        await File.WriteAllTextAsync(addresses, configuration.ToJsonString());

        Array.ForEach(servers, server => server.Start());
        await HasPeersAsync(servers[0], 3);
        await servers[0].PutKeyAsync("greeting", "hello");
        await AllHaveAsync("greeting", "hello");

        AgentProcess[] joiners = Array.FindAll(servers, server => server.Log.Contains("found a cluster", StringComparison.Ordinal));
        AgentProcess founder = Assert.Single(servers.Except(joiners));
        await joiners[0].PutAsync("agent/leave", string.Empty);
        await joiners[0].EndAsync();
        await HasPeersAsync(founder, 2);
        joiners[0].Start();
        await HasPeersAsync(founder, 3);
        Assert.DoesNotContain("Two nodes are in bootstrap mode", founder.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_whose_join_addresses_are_dead_founds_a_cluster()
    {
        AgentProcess server = Create("alone", "-server", "-bootstrap", "-retry-join=127.0.0.1:" + Ports.Take());

        await server.StartWithLeaderAsync();

        await HasPeersAsync(server, 1);
    }

    private static Task HasPeersAsync(AgentProcess server, int count) => Eventually.TrueAsync(
        $"the cluster of {server.Name} has {count} servers",
        async () => (await server.Http.GetFromJsonAsync<JsonObject>(RaftConfiguration))?["Servers"]?.AsArray().Count == count,
        () => server.Log);

    /// <summary>A stale read shows the server's own copy of the data.</summary>
    private Task AllHaveAsync(string key, string value) => Task.WhenAll(_servers.Select(server => Eventually.TrueAsync(
        $"{server.Name} has the key {key}",
        async () => await server.Http.GetStringAsync($"/v1/kv/{key}?raw&stale") == value,
        () => server.Log)));

    private AgentProcess Create(string name, params string[] arguments)
    {
        var server = new AgentProcess(name, _directory, arguments);
        _servers.Add(server);
        return server;
    }
}
