using System.Text.Json.Nodes;
using K8sConsul.Cli.Tests.AgentCommands;

namespace K8sConsul.Cli.Tests.Transcripts;

/// <summary>An agent of either program in development mode, on ports of its own.</summary>
internal sealed class DevAgent : IAsyncDisposable
{
    private readonly IBackgroundProgram _process;
    private readonly int[] _ports;

    private DevAgent(IBackgroundProgram process, int[] ports)
    {
        _process = process;
        _ports = ports;
    }

    public string Address => $"127.0.0.1:{_ports[0]}";

    public Normaliser Words { get; } = new();

    /// <summary>HashiCorp's.</summary>
    public static Task<DevAgent> StartAsync(Workplace place) => StartAsync(RealConsulProgram.Locate(), place);

    /// <param name="program">Whose agent it is.</param>
    /// <param name="place">Where files are that commands name.</param>
    /// <param name="more">Arguments.</param>
    public static async Task<DevAgent> StartAsync(string program, Workplace place, params string[] more)
    {
        DevAgent agent = Launch(AsProcess(program), more);
        await agent.PrepareAsync(place);
        return agent;
    }

    /// <summary>Ours, in this process.</summary>
    public static async Task<DevAgent> StartInProcessAsync(Workplace place)
    {
        DevAgent agent = Launch(flags => new InProcessAgent(flags));
        await agent.PrepareAsync(place);
        return agent;
    }

    /// <summary>One that refuses whoever has no token, and is still to be bootstrapped.</summary>
    /// <param name="program">Whose agent it is.</param>
    /// <param name="place">Where files are that commands name.</param>
    public static async Task<DevAgent> StartWithAclsAsync(string program, Workplace place)
    {
        DevAgent agent = Launch(AsProcess(program), "-hcl", "acl { enabled = true default_policy = \"deny\" }");
        agent.Words.Add(place.Folder, "{dir}");
        foreach (string id in AclInvocations.GivenIds)
        {
            agent.Words.Add(id, id);
        }

        await agent.AwaitAclsAsync();
        return agent;
    }

    private static Func<string[], IBackgroundProgram> AsProcess(string program) =>
        flags => new BackgroundProcess(program, ["agent", .. flags]);

    private static DevAgent Launch(Func<string[], IBackgroundProgram> start, params string[] more)
    {
        int[] ports = Ports.Take(4);
        string[] arguments =
        [
            "-dev", "-node", "n1", "-bind", "127.0.0.1", "-client", "127.0.0.1", "-dns-port", "-1", "-grpc-port", "-1",
            "-http-port", $"{ports[0]}", "-server-port", $"{ports[1]}", "-serf-lan-port", $"{ports[2]}", "-serf-wan-port", $"{ports[3]}",
            "-log-level", "err", .. more,
        ];
        return new DevAgent(start(arguments), ports);
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
    }

    private async Task PrepareAsync(Workplace place)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{Address}") };
        JsonNode node = await AwaitNodeAsync(http);
        Words.Add(place.Folder, "{dir}");
        Words.Add($"{node["ID"]}", "11111111-1111-1111-1111-111111111111");
        Words.Add($"{node["ID"]}"[..8], "11111111");
        Words.Add(await CreateSessionAsync(http), Invocations.Session1);
        Words.Add(await CreateSessionAsync(http), Invocations.Session2);
        Words.Add($"127.0.0.1:{_ports[2]}", "{serf}");
        Words.Add($"127.0.0.1:{_ports[3]}", "{wan}");
        string[] names = ["28500", "28300", "28301", "28302"];
        for (int i = 0; i < names.Length; i++)
        {
            Words.Add($"{_ports[i]}", names[i]);
        }

        // Back again, for what is shown: only arguments name the addresses by role.
        Words.Add("{serf}", "127.0.0.1:28301");
        Words.Add("{wan}", "127.0.0.1:28302");
    }

    /// <summary>The leader has made the anonymous token when requests without one are no longer refused for its absence.</summary>
    private async Task AwaitAclsAsync()
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{Address}") };
        http.DefaultRequestHeaders.Add("X-Consul-Token", "anonymous");
        await Eventually.GetAsync<string>("ACLs are ready", async () => await http.GetStringAsync("/v1/acl/token/self"));
    }

    private static Task<JsonNode> AwaitNodeAsync(HttpClient http)
    {
        return Eventually.GetAsync("the node is in the catalog", async () =>
        {
            // A blocking query sleeps in the agent and not here.
            JsonArray nodes = JsonNode.Parse(await http.GetStringAsync("/v1/catalog/nodes?index=1&wait=2s"))!.AsArray();
            JsonArray services = JsonNode.Parse(await http.GetStringAsync("/v1/catalog/service/consul"))!.AsArray();
            return nodes.Count > 0 && services.Count > 0 ? nodes[0] : null;
        });
    }

    private static async Task<string> CreateSessionAsync(HttpClient http)
    {
        using HttpResponseMessage response = await http.PutAsync("/v1/session/create", new StringContent("{\"NodeChecks\":[]}"));
        return $"{JsonNode.Parse(await response.Content.ReadAsStringAsync())!["ID"]}";
    }
}
