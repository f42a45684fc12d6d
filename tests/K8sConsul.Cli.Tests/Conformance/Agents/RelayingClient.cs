using System.Text.Json.Nodes;
using K8sConsul.Conformance.Tests.Scripts;

namespace K8sConsul.Conformance.Tests.Agents;

/// <summary>A client of ours, and a server that relays its requests to a <see cref="TestAgent"/>.</summary>
/// <remarks>The scripts know only one node. So the client has the name and the ID of the source's, in a gossip pool of its own.</remarks>
internal sealed class RelayingClient : IAsyncDisposable
{
    /// <summary>Development mode would declare an agent failed within a second.</summary>
    private const string PatientGossip = """-hcl=gossip_lan { probe_interval = "5s" probe_timeout = "3s" suspicion_mult = 30 }""";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-relay-");
    private readonly AgentProcess _server;
    private readonly AgentProcess _client;

    public RelayingClient(TestAgent source, Script script)
    {
        string config = Path.Combine(_folder.FullName, "agent.json");
        string token = Path.Combine(_folder.FullName, "token");
        File.WriteAllText(config, $"{{{script.Config}}}");
        File.WriteAllText(token, (string?)JsonNode.Parse($"{{{script.Config}}}")!["acl"]?["tokens"]?["master"]);
        string[] common = ["-config-file=" + config, PatientGossip];
        string[] mode = script.Mode == "dev" ? ["-dev", "-hcl=server = false"] : [];
        string migration = $$"""-hcl=migration { source = ["http://127.0.0.1:{{source.HttpPort}}"] token_file = "{{token}}" }""";
        _server = new AgentProcess("relay", _folder.FullName, [.. common, "-server", "-bootstrap", migration]);
        _client = new AgentProcess(
            "n1", _folder.FullName, [.. common, .. mode, "-node-id=" + TestAgent.NodeId, "-retry-join=" + _server.LanAddress]);
    }

    public int HttpPort => _client.HttpPort;

    /// <summary>Waits for the client's first full sync, which would remove what a script registers for its node.</summary>
    public async Task StartAsync()
    {
        await _server.StartWithLeaderAsync();
        await _client.StartWithLeaderAsync();
        await Eventually.TrueAsync(
            "the client has synced",
            async () => (await _client.Http.GetStringAsync("/v1/catalog/node/n1")).Contains("consul-version", StringComparison.Ordinal),
            () => _server.Log + _client.Log);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
        _folder.Delete(recursive: true);
    }
}
