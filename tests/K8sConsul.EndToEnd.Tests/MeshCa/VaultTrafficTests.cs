using System.IO.Compression;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using K8sConsul.EndToEnd.Tests.MeshProxy;

namespace K8sConsul.EndToEnd.Tests.MeshCa;

/// <summary>
/// Takes three servers through the life of a CA in Vault, while sidecars call each other. The client agent and one pair of sidecars are of
/// release 2.0, which has no CA in Vault. Running proxies keep their connections, so after each change a new one must connect too.
/// </summary>
[FullTier(Part.Mesh)]
public sealed class VaultTrafficTests : IAsyncLifetime
{
    private const string Rules = """path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }""";

    private readonly Sidecars _sidecars = new();
    private VaultServer _vault = null!;
    private VaultRelay _relay = null!;
    private Cluster _cluster = null!;
    private int _callers;

    private AgentProcess Client => _cluster.Clients[0];

    public async ValueTask InitializeAsync()
    {
        _vault = await VaultServer.StartAsync();
        _relay = new VaultRelay(_vault);
        _cluster = await Cluster.StartAsync(
            servers: 3,
            clients: 1,
            """-hcl=connect { test_ca_leaf_root_change_spread = "1s" } autopilot { cleanup_dead_servers = false }""");
        await Client.SignalAsync("TERM");
        Client.Executable = Release.BeforeGateways.Program;
        await Client.StartWithLeaderAsync();
        await _cluster.WaitForVotersAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _sidecars.DisposeAsync();
        await _cluster.DisposeAsync();
        await _vault.DisposeAsync();
        await _relay.DisposeAsync();
    }

    [Fact]
    public async Task No_request_fails_through_rotations_renewals_lapsed_tokens_a_sealed_Vault_and_killed_leaders()
    {
        await _sidecars.StartAsync(Client, "db-old", program: Release.BeforeGateways.Program);
        await _sidecars.StartAsync(Client, "db-new");
        int[] ofOld = (await StartCallerAsync(Release.BeforeGateways.Program)).Ports;
        int[] ports = [.. ofOld, .. (await StartCallerAsync(AgentProcess.Program)).Ports];
        await using var traffic = new MeshTraffic(_sidecars.Http, ports);
        string name = string.Empty;
        Func<Task>[] phases =
        [
            async () => name = await RotateWithKillsAsync(),
            () => RenewTwiceAsync(name),
            () => RotateInVaultAsync(name),
            () => LetTokensLapseAsync(name),
            InterruptVaultAsync,
            async () => await (await _cluster.LeaderAsync()).PutAsync("connect/ca/configuration", """{"Provider": "consul"}"""),
        ];

        foreach (Func<Task> phase in phases)
        {
            await phase();
            await (await StartCallerAsync(Release.BeforeGateways.Program)).Proxy.KillAsync();
            Assert.Empty(traffic.Failures);
        }

        Assert.True(await SnapshotHasKeyAsync());
        Assert.DoesNotContain(VaultServer.RootToken, string.Concat(_cluster.All.Select(static agent => agent.Log)));
        TestContext.Current.SendDiagnosticMessage($"{traffic.Rounds * ports.Length} requests; the rotation succeeded in round {name}");
    }

    private async Task<(BackgroundProcess Proxy, int[] Ports)> StartCallerAsync(string program)
    {
        int[] ports = Ports.Take(2);
        string upstreams = $$"""
            {"DestinationName": "db-old", "LocalBindPort": {{ports[0]}}}, {"DestinationName": "db-new", "LocalBindPort": {{ports[1]}}}
            """;
        BackgroundProcess proxy = await _sidecars.StartAsync(Client, $"web-{_callers++}", upstreams, program: program);
        foreach (int port in ports)
        {
            await _sidecars.ExpectAsync(port, MeshTraffic.Path, 200, "db-old", _cluster.All);
        }

        return (proxy, ports);
    }

    /// <summary>Kills the leader after its first request to Vault, the next leader after its second, and so on.</summary>
    /// <returns>The name of the mounts with which the rotation succeeded.</returns>
    private async Task<string> RotateWithKillsAsync()
    {
        for (int step = 1; ; step++)
        {
            string name = $"r{step}";
            AgentProcess leader = await _cluster.LeaderAsync();
            int requests = 0;
            Task killed = KillWhen(leader, _ => Interlocked.Increment(ref requests) == step);
            Exception? failure = await Record.ExceptionAsync(() => ConfigureAsync(leader, name, Token(VaultServer.RootToken)));
            Assert.True(failure is null or HttpRequestException { StatusCode: null }, $"{failure}");

            // In the last round the leader dies at its first request after it has stored the new CA.
            await killed.InTimeAsync();
            await RestartAsync(leader);
            if ((string?)(await GetAsync("connect/ca/configuration"))["Provider"] == "vault")
            {
                Assert.False(await SnapshotHasKeyAsync());
                return name;
            }
        }
    }

    /// <summary>The mount's limit makes intermediates short. A leader dies when Vault has imported the first renewal.</summary>
    private async Task RenewTwiceAsync(string name)
    {
        await _vault.WriteAsync($"sys/mounts/{name}-root/tune", new { default_lease_ttl = "80s", max_lease_ttl = "80s" });
        AgentProcess leader = await _cluster.LeaderAsync();
        await ConfigureAsync(leader, name, Token(VaultServer.RootToken), mesh: "short");
        JsonNode first = await ActiveRootAsync();
        await KillWhen(leader, static path => path.EndsWith("/set-signed", StringComparison.Ordinal)).InTimeAsync();
        await RestartAsync(leader);
        HashSet<string> keys = [(string)first["SigningKeyID"]!];
        for (int count = 2; count <= 3; count++)
        {
            await Eventually.TrueAsync("the intermediate is renewed", async () =>
            {
                keys.Add((string)(await ActiveRootAsync())["SigningKeyID"]!);
                return keys.Count >= count;
            });
        }

        Assert.Equal((string?)first["ID"], (string?)(await ActiveRootAsync())["ID"]);
        await (await StartCallerAsync(AgentProcess.Program)).Proxy.KillAsync();
        await _vault.WriteAsync($"sys/mounts/{name}-root/tune", new { max_lease_ttl = "87600h" });
        await ConfigureAsync(await _cluster.LeaderAsync(), name, Token(VaultServer.RootToken));
    }

    /// <summary>The next root has the name of the last one. A new leader looks at once, where the old one would within a minute.</summary>
    private async Task RotateInVaultAsync(string name)
    {
        JsonNode before = await ActiveRootAsync();
        using var root = X509Certificate2.CreateFromPem((string)before["RootCert"]!);
        var next = new { common_name = root.GetNameInfo(X509NameType.SimpleName, forIssuer: false), key_type = "ec", ttl = "87000h" };
        JsonNode created = await _vault.WriteAsync($"{name}-root/root/rotate/internal", next);
        await _vault.WriteAsync($"{name}-root/root/replace", new { @default = created["data"]!["issuer_id"] });
        AgentProcess leader = await _cluster.LeaderAsync();
        await leader.KillAsync();
        await RestartAsync(leader);
        await Eventually.TrueAsync("the root is followed", async () => (string?)(await ActiveRootAsync())["ID"] != (string?)before["ID"]);
    }

    /// <summary>A given token is reported at its maximum lifetime. A login is repeated instead.</summary>
    private async Task LetTokensLapseAsync(string name)
    {
        AgentProcess leader = await _cluster.LeaderAsync();
        await ConfigureAsync(leader, name, Token(await _vault.CreateTokenAsync(Rules, ttl: "6s", maxTtl: "12s")));
        await ExpectProblemAsync("has expired or was revoked");
        Assert.Contains("Vault token has expired", leader.Log);

        // The JSON metrics are those of the last interval that has ended.
        await Eventually.TrueAsync("the metric reports the token", async () =>
        {
            JsonArray gauges = (await leader.Http.GetFromJsonAsync<JsonNode>("/v1/agent/metrics"))!["Gauges"]!.AsArray();
            return gauges.Any(static one => ((string)one!["Name"]!).EndsWith("mesh.ca.vault.healthy") && (int)one["Value"]! == 0);
        });

        (string roleId, string secretId) = await _vault.CreateAppRoleAsync("approle", Rules, ttl: "6s", maxTtl: "10s");
        int logins = 0;
        _relay.AfterVault = path => Task.FromResult(path == "/v1/auth/approle/login" ? Interlocked.Increment(ref logins) : 0);
        await ConfigureAsync(
            leader, name, $$""" "AuthMethod": {"Type": "approle", "Params": {"role_id": "{{roleId}}", "secret_id": "{{secretId}}"} } """);
        await Eventually.TrueAsync(() => Volatile.Read(ref logins) >= 3, "the leader logs in again");
        await ExpectProblemAsync(string.Empty);
    }

    private async Task InterruptVaultAsync()
    {
        await _vault.SealAsync();
        await ExpectProblemAsync("Vault is sealed");
        await Client.PutKeyAsync("sealed", "1");
        await _vault.UnsealAsync();

        // A stopped Vault accepts connections, and never responds.
        await _vault.Process.SignalAsync("STOP");
        Task<HttpResponseMessage> waiting = Client.Http.GetAsync("/v1/agent/connect/ca/leaf/waiting");
        AgentProcess leader = await _cluster.LeaderAsync();
        await leader.KillAsync();
        await RestartAsync(leader);
        await Client.PutKeyAsync("stopped", "1");
        await ExpectProblemAsync("no response within");
        await _vault.Process.SignalAsync("CONT");
        (await waiting).Dispose();
        await ExpectProblemAsync(string.Empty);
    }

    private static string Token(string token) => $""" "Token": "{token}" """;

    private Task ConfigureAsync(AgentProcess leader, string name, string credentials, string mesh = "mesh") => leader.PutAsync(
        "connect/ca/configuration",
        $$"""
        {"Provider": "vault", "Config": {
          "Address": "{{_relay.Address}}", "RootPKIPath": "{{name}}-root", "IntermediatePKIPath": "{{name}}-{{mesh}}", {{credentials}} } }
        """);

    /// <summary>Kills the server once, when Vault has carried out a request and before the server learns of it.</summary>
    private Task KillWhen(AgentProcess server, Func<string, bool> isLast)
    {
        var killed = new TaskCompletionSource();
        _relay.AfterVault = async path =>
        {
            if (!killed.Task.IsCompleted && isLast(path))
            {
                await server.KillAsync();
                killed.TrySetResult();
            }
        };
        return killed.Task;
    }

    /// <summary>Waits for the next leader, and then starts the killed one again.</summary>
    private async Task RestartAsync(AgentProcess killed)
    {
        await _cluster.LeaderAsync();
        await killed.StartWithLeaderAsync();
        await _cluster.WaitUntilWholeAsync();
    }

    /// <param name="text">Empty for no problem.</param>
    private Task ExpectProblemAsync(string text) => Eventually.TrueAsync($"the leader reports \"{text}\"", async () =>
    {
        JsonArray servers = (await GetAsync("operator/cluster"))["Servers"]!.AsArray();
        string problems = string.Concat(servers.Select(static server => (string?)server!["VaultProblem"]));
        return text.Length == 0 ? problems.Length == 0 : problems.Contains(text);
    });

    private async Task<JsonNode> ActiveRootAsync() =>
        (await GetAsync("connect/ca/roots"))["Roots"]!.AsArray().Single(static root => (bool)root!["Active"]!)!;

    private async Task<JsonNode> GetAsync(string path) =>
        (await (await _cluster.LeaderAsync()).Http.GetFromJsonAsync<JsonNode>("/v1/" + path))!;

    private async Task<bool> SnapshotHasKeyAsync()
    {
        await using var archive = new GZipStream(await Client.Http.GetStreamAsync("/v1/snapshot"), CompressionMode.Decompress);
        using var content = new MemoryStream();
        await archive.CopyToAsync(content);
        return content.ToArray().AsSpan().IndexOf("PRIVATE KEY"u8) >= 0;
    }
}
