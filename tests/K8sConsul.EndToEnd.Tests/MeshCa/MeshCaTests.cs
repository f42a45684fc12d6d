using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using K8sConsul.Server.Certificates;

namespace K8sConsul.EndToEnd.Tests.MeshCa;

/// <summary>The CA in real processes: with the commands that use it, with an earlier release, and with HashiCorp's Consul.</summary>
public sealed class MeshCaTests : IAsyncDisposable
{
    private const string Roots = "connect/ca/roots";
    private const string Leaf = "agent/connect/ca/leaf/";

    private readonly Shell _shell = new(AgentProcess.Program);
    private readonly TestAuthority _files = new();
    private readonly List<AgentProcess> _agents = [];

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in _agents)
        {
            await agent.DisposeAsync();
        }

        _files.Dispose();
        _shell.Dispose();
    }

    [Fact]
    public async Task Watches_and_templates_at_a_client_follow_a_rotation_and_outlast_the_server()
    {
        AgentProcess server = Start("server", AgentProcess.Program, "server = true bootstrap = true");
        JsonNode before = await GetAsync(server, Roots);
        AgentProcess client = Start("client", AgentProcess.Program, $$"""
            retry_join = ["{{server.LanAddress}}"] connect { test_ca_leaf_root_change_spread = "1ms" }
            watches = [
              { type = "connect_roots" args = ["sh", "-c", "cat >> {{_files.PathOf("roots")}}"] },
              { type = "connect_leaf" service = "web" args = ["sh", "-c", "cat >> {{_files.PathOf("leaves")}}"] },
            ]
            """);
        JsonNode first = await GetAsync(client, Leaf + "web");
        Task<JsonNode> renewed = GetAsync(client, $"{Leaf}web?index={first["ModifyIndex"]}");

        await RotateAsync(client);

        Assert.Contains("\t\t\"PrivateKey\": \"hidden\"", await RunAsync(client, "consul connect ca get-config"), StringComparison.Ordinal);
        JsonNode leaf = await renewed;
        AssertValid(leaf, before);
        await WatchedAsync("roots", (string)(await GetAsync(server, Roots))["ActiveRootID"]!);
        await WatchedAsync("leaves", $"\"SerialNumber\":\"{leaf["SerialNumber"]}\"");
        await server.KillAsync();
        Assert.Equal("false true " + leaf["CertPEM"], await RunAsync(client, """
            printf '{{range caRoots}}{{.Active}} {{end}}{{with caLeaf "web"}}{{.CertPEM}}{{end}}' > in
            consul template -once -template in:out && cat out
            """));
        Assert.DoesNotContain("PRIVATE KEY", server.Log + client.Log, StringComparison.Ordinal);

        Task WatchedAsync(string file, string text) => Eventually.TrueAsync(
            () => File.Exists(_files.PathOf(file)) && File.ReadAllText(_files.PathOf(file)).Contains(text, StringComparison.Ordinal),
            $"the watch has written {text}");
    }

    [Fact]
    [FullTier(Part.Mesh)]
    public async Task Two_datacenters_with_auto_encrypt_are_upgraded_and_keep_an_old_client()
    {
        string old = Release.BeforeMesh.Program;
        AgentProcess first = Start("first", old, Server("dc1") + "bootstrap_expect = 2");
        AgentProcess second = Start("second", old, Server("dc1") + $"bootstrap_expect = 2 retry_join = [\"{first.LanAddress}\"]");
        AgentProcess far = Start("far", old, Server("dc2") + $"bootstrap = true retry_join_wan = [\"127.0.0.1:{first.WanPort}\"]");
        AgentProcess client = Start("client", old, Tls("dc2") + $"auto_encrypt {{ tls = true }} retry_join = [\"{far.LanAddress}\"]");
        JsonNode before = await GetAsync(client, Roots + "?dc=dc1");

        await Task.WhenAll(RestartAsync(first, AgentProcess.Program), RestartAsync(far, AgentProcess.Program));
        await GetAsync(client, Roots + "?dc=dc1");
        foreach (AgentProcess upgraded in new[] { first, far })
        {
            using HttpResponseMessage refused = await upgraded.Http.GetAsync($"/v1/{Leaf}web");
            Assert.Contains("upgrade all servers first", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }

        await RestartAsync(second, AgentProcess.Program);
        JsonNode leaf = await GetAsync(far, Leaf + "web");
        AssertValid(leaf, before);
        await RotateAsync(first);
        AssertValid(await GetAsync(far, $"{Leaf}web?index={leaf["ModifyIndex"]}"), before);

        // A new connection with the certificate from before the upgrade; then certificates from the intermediate, for both releases.
        await RestartAsync(far, AgentProcess.Program);
        await GetAsync(client, "agent/" + Roots);
        await RestartAsync(client, old);
        await RestartAsync(client, AgentProcess.Program);
        AssertValid(await GetAsync(client, Leaf + "db"), before);

        string Tls(string datacenter) => $$"""
            datacenter = "{{datacenter}}" primary_datacenter = "dc1" ca_file = "{{_files.PathOf("ca.pem")}}" verify_server_hostname = true
            connect { test_ca_leaf_root_change_spread = "1ms" }

            """;

        string Server(string datacenter)
        {
            string path = _files.PathOf($"server.{datacenter}.consul");
            if (!File.Exists(path + ".pem"))
            {
                _files.Issue(Path.GetFileName(path)).Dispose();
            }

            return Tls(datacenter) + "server = true verify_incoming_rpc = true auto_encrypt { allow_tls = true } "
                + $"cert_file = \"{path}.pem\" key_file = \"{path}-key.pem\" ";
        }
    }

    [Theory]
    [FullTier(Part.Mesh)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_snapshot_carries_the_CA_from_Consul_and_back(bool rotates)
    {
        const string Settings = "server = true bootstrap = true connect { enabled = true }";
        AgentProcess real = Start("real", Testbed.Program("consul-real"), Settings);
        AgentProcess ours = Start("ours", AgentProcess.Program, Settings);
        await GetAsync(real, "connect/ca/configuration");
        JsonNode theirs = await GetAsync(real, Leaf + "a");
        JsonNode before = await GetAsync(real, Roots);

        await CopyAsync(real, ours);
        Assert.Equal(before.ToJsonString(), (await GetAsync(ours, Roots)).ToJsonString());
        Assert.Equal(
            (await GetAsync(real, "connect/ca/configuration")).ToJsonString(),
            (await GetAsync(ours, "connect/ca/configuration")).ToJsonString());
        const string Rewrite =
            "consul connect ca get-config > c && consul connect ca set-config -force-without-cross-signing -config-file c";
        await (rotates ? RotateAsync(ours) : RunAsync(ours, Rewrite));
        JsonNode own = await GetAsync(ours, Leaf + "b");
        AssertValid(own, before);

        await CopyAsync(ours, real);
        await RestartAsync(real, real.Executable);
        JsonNode back = await GetAsync(real, Leaf + "c");
        AssertValid(back, before);
        Assert.Equal((string?)(await GetAsync(ours, Roots))["ActiveRootID"], (string?)(await GetAsync(real, Roots))["ActiveRootID"]);
        Assert.True(Serial(theirs) < Serial(own) && Serial(own) < Serial(back));

        static int Serial(JsonNode leaf) => Convert.ToInt32((string)leaf["SerialNumber"]!, 16);
    }

    private static void AssertValid(JsonNode leaf, JsonNode roots)
    {
        X509Certificate2Collection chain = CaCertificates.Parse((string)leaf["CertPEM"]!);
        X509Certificate2Collection trusted =
            CaCertificates.Parse(roots["Roots"]!.AsArray().Select(static root => (string)root!["RootCert"]!));
        Assert.True(CaCertificates.Verify(chain[0], chain, trusted, DateTimeOffset.UtcNow));
        Assert.Equal((string?)roots["TrustDomain"], Assert.Single(CaCertificates.IdentitiesOf(chain[0])).TrustDomain);
    }

    /// <summary>Waits until the agent has started and can respond.</summary>
    private static Task<JsonNode> GetAsync(AgentProcess agent, string path) => Eventually.GetAsync(
        $"{agent.Name} responds to {path}", async () => JsonNode.Parse(await agent.Http.GetStringAsync("/v1/" + path)), () => agent.Log);

    private static async Task RestartAsync(AgentProcess agent, string program)
    {
        await agent.KillAsync();
        agent.Executable = program;
        agent.Start();
        await GetAsync(agent, "catalog/nodes");
    }

    private static async Task CopyAsync(AgentProcess from, AgentProcess to)
    {
        await GetAsync(to, "catalog/nodes");
        using var snapshot = new ByteArrayContent(await from.Http.GetByteArrayAsync("/v1/snapshot"));
        using HttpResponseMessage response = await to.Http.PutAsync("/v1/snapshot", snapshot);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private AgentProcess Start(string name, string program, string settings)
    {
        var agent = new AgentProcess(name, _shell.Directory, "-hcl=" + settings) { Executable = program };
        _agents.Add(agent);
        agent.Start();
        return agent;
    }

    private async Task RotateAsync(AgentProcess agent)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var config =
            new JsonObject { ["Provider"] = "consul", ["Config"] = new JsonObject { ["PrivateKey"] = key.ExportECPrivateKeyPem() } };
        await File.WriteAllTextAsync(Path.Combine(_shell.Directory, "ca.json"), config.ToJsonString());
        Assert.Equal("Configuration updated!\n", await RunAsync(agent, "consul connect ca set-config -config-file ca.json"));
    }

    private async Task<string> RunAsync(AgentProcess agent, string command)
    {
        ShellResult result = await _shell.RunAsync(command, ("CONSUL_HTTP_ADDR", agent.Http.BaseAddress!.Authority));
        Assert.True(result.ExitCode == 0, result.Error);
        return result.Output;
    }
}
