using System.Diagnostics;
using System.Text.Json.Nodes;
using K8sConsul.Cli.Commands.Cluster;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.Enrolling;

/// <summary>Joining, with a process for each command and each agent.</summary>
public sealed class RealJoinTests : IAsyncLifetime
{
    private readonly TestMachine _server = new("s1");
    private readonly List<TestMachine> _clients = [];

    private string Root => _server.Secrets.ManagementToken;

    public async ValueTask InitializeAsync()
    {
        await _server.RunProcessAsync("init", $"-secrets={_server.SecretsFile}");
        await _server.StartProcessAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (TestMachine machine in _clients.Append(_server))
        {
            await machine.DisposeAsync();
        }
    }

    [Fact]
    [FullTier(Part.Faults)]
    public async Task Fifty_client_agents_join_at_once_with_one_reusable_token()
    {
        const int Count = 50;
        _clients.AddRange(Enumerable.Range(0, Count).Select(static number => new TestMachine($"web-{number}")));
        string token = await CreateTokenAsync("-reusable -prefix=web-");

        long started = Stopwatch.GetTimestamp();
        TimeSpan[] enrolled = await Task.WhenAll(_clients.Select(async client =>
        {
            await client.RunProcessAsync("join", token);
            TimeSpan elapsed = Stopwatch.GetElapsedTime(started);
            await client.StartProcessAsync();
            return elapsed;
        }));
        TimeSpan registered = Stopwatch.GetElapsedTime(started);

        Assert.Equal(Count + 1, (await ListAsync("catalog nodes")).Count);
        Assert.Equal(Count, (int)Assert.Single(await ListAsync("cluster token list"))!["Uses"]!);
        Assert.Equal(Count, _clients.Select(static client => client.Machine.Earlier!.AgentToken).Distinct().Count());
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{Count} machines: enrolled after {enrolled.Max().TotalSeconds:0.0} s, registered after {registered.TotalSeconds:0.0} s");
    }

    [Fact]
    [FullTier(Part.Upgrades)]
    public async Task A_server_of_release_2_4_holds_the_first_token_back_until_it_is_upgraded()
    {
        await using AgentProcess older = await CreateByHandAsync("s2");
        older.Executable = Release.Previous.Program;
        older.Start();
        await Eventually.TrueAsync(
            "s2 is a peer", async () => (await _server.ReadAsync("operator raft list-peers", Root)).Contains("s2"), () => older.Log);

        RunResult refused = await _server.RunAsync("cluster token create", Root);

        Assert.Equal((1, string.Empty), (refused.ExitCode, refused.Output));
        Assert.Matches($"format version 12 cannot be stored yet: server {older.RpcAddress} .*older release", refused.Error);
        await _server.ReadAsync("kv put after refusal", Root);
        await Eventually.TrueAsync(
            "s2 still follows the log",
            async () => await older.Http.GetStringAsync($"/v1/kv/after?raw&stale&token={Root}") == "refusal",
            () => older.Log);

        await older.KillAsync();
        older.Executable = AgentProcess.Program;
        older.Start();
        await Eventually.TrueAsync(
            "a token can be created", async () => (await _server.RunAsync("cluster token create", Root)).ExitCode == 0, () => older.Log);
        _clients.Add(new TestMachine("c1"));
        await _clients[0].RunProcessAsync("join", await CreateTokenAsync($"-address={older.RpcAddress}"));
        await _clients[0].StartProcessAsync();
    }

    private async Task<JsonArray> ListAsync(string command) =>
        JsonNode.Parse(await _server.ReadAsync($"{command} -format=json", Root))!.AsArray();

    private async Task<string> CreateTokenAsync(string flags) =>
        (string)JsonNode.Parse(await _server.ReadAsync($"cluster token create -format=json {flags}", Root))!["Token"]!;

    /// <summary>A server with only such settings as release 2.4 has.</summary>
    private async Task<AgentProcess> CreateByHandAsync(string name)
    {
        EnrolledPaths paths = _server.Machine.Paths;
        using var shell = new Shell(Release.Previous.Program);
        ShellResult issued = await shell.RunStrictAsync(
            $"cd {_server.Folder} && consul tls cert create -server -ca={paths.CaCertificates} -key={paths.CaKey}");
        Assert.True(issued.ExitCode == 0, issued.Error);
        string settings = $$"""
            encrypt = "{{_server.Secrets.GossipKey}}"
            acl { enabled = true default_policy = "deny" tokens { agent = "{{Root}}" } }
            auto_encrypt { allow_tls = true }
            ca_file = "{{paths.CaCertificates}}"
            cert_file = "{{_server.Folder}}/dc1-server-consul-0.pem"
            key_file = "{{_server.Folder}}/dc1-server-consul-0-key.pem"
            verify_incoming_rpc = true verify_outgoing = true verify_server_hostname = true
            """;
        return new AgentProcess(name, _server.Folder, "-server", $"-retry-join={_server.GossipAddress}", $"-hcl={settings}");
    }
}
