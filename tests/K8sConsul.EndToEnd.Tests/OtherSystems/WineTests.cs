namespace K8sConsul.EndToEnd.Tests.OtherSystems;

/// <summary>The release's zip under Wine 8, which cannot load a private key or accept TLS. So no sidecar can run here.</summary>
[Tier(Tier.Full)]
public sealed class WineTests(WinePrefix wine) : SessionTests(wine.CreateWorkstation()), IClassFixture<WinePrefix>
{
    private const string Page = "docs/start/windows.md";

    [Fact]
    public async Task A_client_joins_Linux_servers_with_gossip_encryption_TLS_and_ACLs()
    {
        const string Token = "5d1c7e0a-93b4-4f6e-8a27-c1e04b9d3f58";
        using var linux = new Shell(AgentProcess.Program);
        string key = await ReleaseTests.RunAsync(linux, "(consul tls ca create && consul tls cert create -server) >&2; consul keygen");
        string shared = $$"""
            -hcl=encrypt = "{{key.Trim()}}"
            ca_file = "{{linux.Directory}}/consul-agent-ca.pem" verify_outgoing = true verify_server_hostname = true
            acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Token}}" agent = "{{Token}}" } }
            """;
        string certificate = Path.Combine(linux.Directory, "dc1-server-consul-0");
        await using Cluster cluster = await Cluster.StartAsync(
            servers: 3, clients: 0, shared, $"-hcl=cert_file = \"{certificate}.pem\" key_file = \"{certificate}-key.pem\"");
        AgentProcess client = Station.CreateAgent(shared, "-enable-script-checks", "-retry-join=" + cluster.Servers[0].LanAddress);
        client.Http.DefaultRequestHeaders.Add("X-Consul-Token", Token);
        await client.StartWithLeaderAsync();
        await client.WaitUntilRegisteredAsync();

        Assert.Contains("Gossip: true, TLS-Outgoing: true", client.Log);
        Assert.Contains("Permission denied", await Station.RunAsync(1, "kv", "put", "greeting", "hello"));
        await Station.RunAsync(0, "kv", "put", "-token=" + Token, "greeting", "hello");
        Assert.Equal("hello\n", await Station.RunAsync(0, "kv", "get", "-token=" + Token, "greeting"));
        Assert.Contains("held", await Station.RunAsync(0, "lock", "-token=" + Token, "job", "echo held"));
        await ExpectCheckAsync(client, Station.InShell("echo fine"), "60s", "passing", "fine");
    }

    [Fact]
    public async Task The_service_of_the_manual_starts_and_stops()
    {
        AgentProcess ports = Station.CreateAgent();
        Directory.CreateDirectory(Path.Combine(wine.Folder, "config"));
        await File.WriteAllTextAsync(Path.Combine(wine.Folder, "config", "agent.hcl"), Readme.BlocksOf(Page, "hcl").Single());
        await File.WriteAllTextAsync(Path.Combine(wine.Folder, "config", "test.hcl"), $$"""
            server = true bootstrap = true bind_addr = "127.0.0.1"
            ports { http = {{ports.HttpPort}} dns = -1 server = {{ports.ServerPort}} serf_lan = {{ports.LanPort}} serf_wan = -1 }
            """);

        await wine.RunAsync(string.Concat(Readme.BlocksOf(Page, "powershell")).Replace("sc.exe", "wine sc.exe"));
        await ports.WaitUntilRegisteredAsync();
        Assert.Contains("RUNNING", await wine.RunAsync("wine sc.exe query consul"));

        await wine.RunAsync("wine sc.exe stop consul");
        await Eventually.TrueAsync("the service stops", async () => (await wine.RunAsync("wine sc.exe query consul")).Contains("STOPPED"));
        Assert.Contains("signal=terminated", await File.ReadAllTextAsync(Directory.GetFiles(wine.Folder, "agent*.log").Single()));
    }
}
