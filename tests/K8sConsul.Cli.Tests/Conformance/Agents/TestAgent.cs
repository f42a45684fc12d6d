using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Cli.Tests.AgentCommands;
using K8sConsul.Conformance.Tests.Scripts;

namespace K8sConsul.Conformance.Tests.Agents;

/// <summary>A one-server cluster of either program on free ports of the loopback.</summary>
internal sealed class TestAgent : IAsyncDisposable
{
    /// <summary>Both programs get it, so that it needs no normalisation.</summary>
    public const string NodeId = "6cd3c1ce-3b2b-4e2b-8d33-a6a6c3f1d1aa";

    /// <summary>Of the agent in the second datacenter.</summary>
    public const string NodeIdElsewhere = "6cd3c1ce-3b2b-4e2b-8d33-a6a6c3f1d1ab";

    /// <summary>Development mode would fail the other datacenter within a second, and end a keyring query after 1.6 s.</summary>
    private const string SlowGossip =
        """-hcl=gossip_wan { suspicion_mult = 600, gossip_interval = "500ms" } gossip_lan { gossip_interval = "500ms" }""";

    private readonly IBackgroundProgram _process;
    private readonly DirectoryInfo _folder;

    private TestAgent(IBackgroundProgram process, DirectoryInfo folder, int[] ports)
    {
        _process = process;
        _folder = folder;
        Ports = [(ports[0], "http-port"), (ports[1], "dns-port"), (ports[2], "server-port"), (ports[3], "serf-port"), (ports[4], "wan-port")];
    }

    public IReadOnlyList<(int Port, string Role)> Ports { get; }

    public int HttpPort => Ports[0].Port;

    public int ServerPort => Ports[2].Port;

    public int SerfPort => Ports[3].Port;

    public int WanPort => Ports[4].Port;

    /// <summary>The agent of the second datacenter, where the script wants one.</summary>
    public TestAgent? Elsewhere { get; private set; }

    /// <summary>Where the requests of a script go, if not to this agent itself.</summary>
    public int? FrontPort { get; set; }

    /// <summary>Whether <see cref="FrontPort"/> is that of a <see cref="ReverseProxy"/>.</summary>
    public bool IsBehindProxy { get; set; }

    /// <summary>An index that transcripts rank as another one; see <see cref="OrderRegistrationsAsync"/>.</summary>
    public (ulong Index, ulong RanksAs) IndexAlias { get; private set; }

    public static Task<TestAgent> StartAsync(string program, Script script) =>
        StartAsync(flags => new BackgroundProcess(program, ["agent", .. flags]), script);

    public static Task<TestAgent> StartInProcessAsync(Script script) => StartAsync(flags => new InProcessAgent(flags), script);

    private static async Task<TestAgent> StartAsync(Func<string[], IBackgroundProgram> start, Script script)
    {
        TestAgent agent = await BeginAsync(start, script, "dc1", "n1", NodeId, script.Config);
        try
        {
            if (script.Elsewhere is { } config)
            {
                agent.Elsewhere = await BeginAsync(start, script, "dc2", "n2", NodeIdElsewhere, config);
            }

            await agent.WaitUntilSyncedAsync("n1");
            if (agent.Elsewhere is { } other)
            {
                await agent.JoinAsync(other);

                // Until its ACLs are up, a secondary of 1.8.7 denies its own agent's sync, which is then not repeated for a minute or more.
                await other.WaitUntilSyncedAsync("n2", agentHasSynced: !script.HasAclsElsewhere);
                if (script.HasAclsElsewhere)
                {
                    await agent.WaitForAclApiAsync();
                    await other.WaitForAclApiAsync();
                }
            }
            else
            {
                await agent.OrderRegistrationsAsync();
            }
        }
        catch
        {
            await agent.DisposeAsync();
            throw;
        }

        return agent;
    }

    private static async Task<TestAgent> BeginAsync(
        Func<string[], IBackgroundProgram> start, Script script, string datacenter, string node, string nodeId, string more)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("k8sconsul-conformance-");
        int[] ports = Testing.Ports.Take(5);
        string config = Path.Combine(folder.FullName, "agent.json");
        await File.WriteAllTextAsync(config, string.Create(
            CultureInfo.InvariantCulture,
            $$"""
            {"node_name":"{{node}}","node_id":"{{nodeId}}","datacenter":"{{datacenter}}","enable_debug":false,"disable_update_check":true,
             "ports":{"http":{{ports[0]}},"dns":{{ports[1]}},"server":{{ports[2]}},"serf_lan":{{ports[3]}},
             "serf_wan":{{(script.Elsewhere is null ? -1 : ports[4])}},"grpc":-1}
             {{(more.Length > 0 ? "," : string.Empty)}}{{more}}}
            """));
        string[] mode = script.Mode switch
        {
            "dev" => ["-dev"],
            "server" => ["-server", "-bootstrap-expect=1", "-bind=127.0.0.1", "-client=127.0.0.1", "-data-dir=" + Path.Combine(folder.FullName, "data")],
            _ => throw new FormatException($"unknown mode {script.Mode}"),
        };
        string[] gossip = script.Elsewhere is null ? [] : [SlowGossip];
        return new TestAgent(start([.. mode, .. gossip, "-config-file", config]), folder, ports);
    }

    public string Output => _process.Log;

    public async ValueTask DisposeAsync()
    {
        if (Elsewhere is not null)
        {
            await Elsewhere.DisposeAsync();
        }

        await _process.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    /// <summary>Waits until the server leads, is in the catalog, and the agent has synced its own node.</summary>
    private Task WaitUntilSyncedAsync(string name, bool agentHasSynced = true) => _process.WaitUntilAsync("the agent is in its catalog", async () =>
    {
        WireAnswer node = await GetAsync("/v1/catalog/node/" + name);
        WireAnswer checks = await GetAsync("/v1/health/node/" + name);
        return (!agentHasSynced || Encoding.UTF8.GetString(node.Body).Contains("lan_ipv4", StringComparison.Ordinal))
            && Encoding.UTF8.GetString(checks.Body).Contains("serfHealth", StringComparison.Ordinal);
    });

    /// <summary>A server of 1.8.7 starts with legacy ACLs, and replicates those. Until it changes over, it refuses the ACL API.</summary>
    private Task WaitForAclApiAsync() => _process.WaitUntilAsync("the ACLs have left legacy mode", async () =>
        !Encoding.UTF8.GetString((await GetAsync("/v1/acl/policies")).Body).Contains("legacy mode", StringComparison.Ordinal));

    /// <summary>
    /// The leader and the agent race to register the node. In transcripts the leader is first: the node is created with its check, and then
    /// modified. If the agent was first, this modifies the node, and ranks its creation with the check's. Scripts with two datacenters mask
    /// these indexes.
    /// </summary>
    private async Task OrderRegistrationsAsync()
    {
        JsonNode node = JsonNode.Parse((await GetAsync("/v1/catalog/node/n1")).Body)!["Node"]!;
        JsonNode check = JsonNode.Parse((await GetAsync("/v1/health/node/n1?filter=CheckID==serfHealth")).Body)![0]!;
        IndexAlias = ((ulong)node["CreateIndex"]!, (ulong)check["CreateIndex"]!);
        if ((ulong)node["ModifyIndex"]! > IndexAlias.RanksAs)
        {
            return;
        }

        foreach (string addresses in new[] { "{}", node["TaggedAddresses"]!.ToJsonString() })
        {
            byte[] body = Encoding.UTF8.GetBytes($$"""
                {"ID":"{{NodeId}}","Node":"n1","Address":"{{node["Address"]}}","NodeMeta":{{node["Meta"]}},"TaggedAddresses":{{addresses}}}
                """);
            WireAnswer response = await WireClient.SendAsync(
                HttpPort, "PUT", "/v1/catalog/register", [], body, chunked: false, headersOnly: false);
            Assert.True(response.Status == 200, Encoding.UTF8.GetString(response.Body));
        }
    }

    /// <summary>Joins the datacenters, and waits until both know of each other.</summary>
    private async Task JoinAsync(TestAgent other)
    {
        string address = string.Create(CultureInfo.InvariantCulture, $"/v1/agent/join/127.0.0.1:{other.WanPort}?wan=1");
        await _process.WaitUntilAsync("the datacenters have joined", async () =>
        {
            WireAnswer joined = await WireClient.SendAsync(HttpPort, "PUT", address, [], body: null, chunked: false, headersOnly: false);
            return joined.Status == 200 && await KnowsBothAsync(this) && await KnowsBothAsync(other);
        });

        static async Task<bool> KnowsBothAsync(TestAgent agent) =>
            Encoding.UTF8.GetString((await agent.GetAsync("/v1/catalog/datacenters")).Body) is var known
            && known.Contains("dc1", StringComparison.Ordinal) && known.Contains("dc2", StringComparison.Ordinal);
    }

    private Task<WireAnswer> GetAsync(string path) => WireClient.SendAsync(HttpPort, "GET", path, [], body: null, chunked: false, headersOnly: false);
}
