using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using static K8sConsul.EndToEnd.Tests.Migration.MigrationSite;

namespace K8sConsul.EndToEnd.Tests.Migration;

/// <summary>Moves a datacenter of Consul 1.8.7 with the commands of docs/operate/migration.md, and back.</summary>
[FullTier(Part.Integrations)]
public sealed class MigrationGuideTests(ITestOutputHelper output) : IAsyncDisposable
{
    private const string Token = "secret-of-the-source";
    private const string TargetToken = "secret-of-the-target";
    private const string RecoveryToken = "secret-for-recovery";
    private const string GossipKey = "AQEBAQEBAQEBAQEBAQEBAQ==";

    private readonly MigrationSite _site = new();
    private readonly Queue<string> _guide = new(Readme.BlocksOf("docs/operate/migration.md", "sh"));
    private readonly List<(string, string)> _variables = [("CONSUL_HTTP_TOKEN", Token), ("CONSUL_TARGET_HTTP_TOKEN", TargetToken)];

    /// <summary>Responses that a move must not change: a path, and the fields that both products have.</summary>
    private readonly List<(string Path, string Fields)> _observed =
    [
        ("kv/data/?recurse", "Key Value Flags Session LockIndex CreateIndex ModifyIndex"),
        ("session/list", "ID Node TTL Behavior"),
        ("catalog/service/web", "ID Node ServiceID ServicePort ServiceTags"),
        ("catalog/service/external", "Node Address ServicePort"),
        ("health/checks/web", "Node CheckID Status Output"),
        ("agent/service/web-sidecar-proxy", "ID Kind Port"),
        ("query", "ID Name"),
        ("acl/auth-methods", "Name Type"),
        ("acl/tokens", "AccessorID Description"),
        ("connect/intentions", "SourceName DestinationName Action Precedence"),
        ("connect/ca/roots", "ActiveRootID TrustDomain"),
        ("config/proxy-defaults", "Name Config"),
        ("config/service-splitter", "Name Splits"),
        ("config/service-resolver", "Name ConnectTimeout Subsets"),
    ];

    private string Common => _site.PathOf("common.hcl");

    private string Join => _site.PathOf("join.hcl");

    /// <summary>Where step 2 prepares the clients' configuration. No agent reads it there.</summary>
    private string NextJoin => _site.PathOf("join.next");

    [Fact]
    public async Task A_datacenter_moves_and_returns_with_all_its_data_and_a_held_lock()
    {
        await File.WriteAllTextAsync(Common, $$"""
            {{_site.CreateCertificates()}}
            data_dir = "{{_site.PathOf("data")}}"
            bind_addr = "127.0.0.1"
            primary_datacenter = "dc1"
            connect { enabled = true }
            acl { enabled = true, default_policy = "deny", enable_token_persistence = true }
            """);
        _variables.AddRange([("CONSUL_CACERT", _site.CaFile), ("CONFIG", Common)]);
        List<AgentProcess> old = await StartServersAsync(HashiCorp, "OLD", Token);

        // Only the first start has the gossip key. Later ones must find it in the data directory.
        File.Move(NextJoin, Join);
        await File.AppendAllTextAsync(Join, $"\nencrypt = \"{GossipKey}\"");
        AgentProcess[] clients = await Task.WhenAll(StartClientAsync("client1"), StartClientAsync("client2"));
        await FillAsync(clients[0]);
        await WriteAsync(clients[0], "before");
        await RunAsync(_guide.Dequeue());

        List<AgentProcess> ours = await StartServersAsync(AgentProcess.Program, "NEW", TargetToken);
        TimeSpan there = await MoveAsync(old, clients, AgentProcess.Program);
        await WriteAsync(clients[0], "after");
        await WriteInLaterFormsAsync(clients[0]);

        await StartServersAsync(HashiCorp, "BACK", TargetToken);
        TimeSpan back = await MoveAsync(ours, clients, HashiCorp);
        await WriteAsync(clients[0], "returned");

        Assert.Equal(0, RealConsulProgram.Run(_site.Shell.Directory, "snapshot", "inspect", "back.snap").ExitCode);
        Assert.Empty(_guide);
        output.WriteLine($"Writes paused for {there.TotalSeconds:0.0} s on the way there, and {back.TotalSeconds:0.0} s on the way back.");
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    /// <returns>The time from the start of the copy until both clients accept writes.</returns>
    private async Task<TimeSpan> MoveAsync(List<AgentProcess> servers, AgentProcess[] clients, string program)
    {
        string[] commands = _guide.Dequeue().Trim().Split('\n');
        foreach (string preparation in commands[..^1])
        {
            await RunAsync(preparation);
        }

        List<string> before = await ObserveAsync(clients[0]);
        long paused = Stopwatch.GetTimestamp();
        await RunAsync(commands[^1]);
        await Task.WhenAll(servers.Concat(clients).Select(agent => agent.KillAsync()));
        File.Move(NextJoin, Join, overwrite: true);
        await Task.WhenAll(clients.Select(client =>
        {
            client.Executable = program;
            client.Start();
            return Eventually.TrueAsync("a write succeeds", async () => await PutAsync(client, "kv/resumed") == "true", () => client.Log);
        }));
        TimeSpan pause = Stopwatch.GetElapsedTime(paused);

        await Task.WhenAll(clients.Select(client => client.WaitUntilRegisteredAsync()));
        await WaitForAclsAsync(clients[0]);
        await RunAsync(_guide.Dequeue());
        Assert.DoesNotContain("_migration", (await GetAsync(clients[0], "health/state/any")).ToJsonString(), StringComparison.Ordinal);

        // The catalog has the same from the snapshot. This shows that the agent read its data directory.
        Assert.Equal("slow", (string?)(await GetAsync(clients[0], "agent/checks"))["service:web"]!["Output"]);

        // A HashiCorp leader creates the management token of its configuration again.
        List<string> after = await ObserveAsync(clients[0]);
        Assert.Equal(before, after.Where(line => before.Contains(line) || !line.EndsWith("\"Master Token\"", StringComparison.Ordinal)));

        JsonNode held = (await GetAsync(clients[0], "kv/data/lock"))[0]!;
        await PutAsync(clients[0], $"session/renew/{held["Session"]}");
        Assert.Equal("false", await PutAsync(clients[1], $"kv/data/lock?acquire={await CreateSessionAsync(clients[1])}"));
        Assert.True((long)(await GetAsync(clients[0], "kv/resumed"))[0]!["ModifyIndex"]! > (long)held["ModifyIndex"]!);
        Assert.NotNull((await GetAsync(clients[0], "agent/connect/ca/leaf/web"))["CertPEM"]);
        Assert.NotNull((await GetAsync(clients[0], "agent/self?token=" + RecoveryToken))["Config"]);
        return pause;
    }

    private async Task<List<AgentProcess>> StartServersAsync(string program, string variable, string token)
    {
        List<AgentProcess> servers = [];
        int[] ports = Ports.Take(3);
        foreach (int port in ports)
        {
            servers.Add(_site.Start(program, $"server-{port}",
            [
                "-server", "-bootstrap-expect=3", "-config-file=" + Common, "-encrypt=" + GossipKey, $"-hcl=ports {{ https = {port} }}",
                $"-hcl=acl {{ tokens {{ master = \"{token}\" }} }}", .. servers.Select(server => "-retry-join=" + server.LanAddress),
            ]));
            servers[^1].Http.DefaultRequestHeaders.Add("X-Consul-Token", token);
        }

        _variables.Add((variable, $"https://127.0.0.1:{ports[0]}"));
        await File.WriteAllTextAsync(NextJoin, $"retry_join = [\"{servers[0].LanAddress}\"]");
        await Task.WhenAll(servers.Select(WaitForAclsAsync));
        return servers;
    }

    private async Task<AgentProcess> StartClientAsync(string name)
    {
        AgentProcess client = _site.Start(HashiCorp, name, "-config-file=" + Common, "-config-file=" + Join);
        client.Http.DefaultRequestHeaders.Add("X-Consul-Token", Token);
        await WaitForAclsAsync(client);
        await PutAsync(client, "agent/token/agent", $$"""{"Token":"{{Token}}"}""");
        await PutAsync(client, "agent/token/agent_master", $$"""{"Token":"{{RecoveryToken}}"}""");
        await PutAsync(
            client,
            "agent/service/register",
            """{"Name":"web","Port":80,"Tags":["a"],"Connect":{"SidecarService":{}},"Check":{"TTL":"1h"}}""");
        await PutAsync(client, "agent/check/warn/service:web?note=slow");
        await Eventually.TrueAsync(
            "the check is in the catalog",
            async () => (await GetAsync(client, "health/node/" + name)).ToJsonString().Contains("slow", StringComparison.Ordinal));
        await client.WaitUntilRegisteredAsync();
        return client;
    }

    private static Task WaitForAclsAsync(AgentProcess agent) => Eventually.TrueAsync(
        $"{agent.Name} has ACLs", async () => (await GetAsync(agent, "acl/tokens")).AsArray().Count > 1, () => agent.Log);

    private static async Task<string> CreateSessionAsync(AgentProcess client) =>
        (string)JsonNode.Parse(await PutAsync(client, "session/create", """{"TTL":"600s"}"""))!["ID"]!;

    private static async Task FillAsync(AgentProcess client)
    {
        Assert.Equal("true", await PutAsync(client, $"kv/data/lock?acquire={await CreateSessionAsync(client)}", "held"));
        await PutAsync(client, "config", """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http","number":5}}""");
        for (int batch = 0; batch < 20; batch++)
        {
            IEnumerable<string> writes = Enumerable.Range(batch * 50, 50)
                .Select(i => $$$"""{"KV":{"Verb":"set","Key":"data/{{{i}}}","Value":"AP8=","Flags":18446744073709551615}}""");
            await PutAsync(client, "txn", $"[{string.Join(',', writes)}]");
        }
    }

    private async Task WriteAsync(AgentProcess client, string name)
    {
        Task<string> Put(string path, string body, HttpMethod? method = null) =>
            PutAsync(client, path, body.Replace("NAME", name, StringComparison.Ordinal), method);
        await Put("kv/data/" + name, "NAME");
        await Put("catalog/register", """{"Node":"NAME","Address":"127.0.0.9","Service":{"Service":"external","Port":1}}""");
        await Put("query", """{"Name":"NAME","Service":{"Service":"web"}}""", HttpMethod.Post);
        await Put("connect/intentions", """{"SourceName":"web","DestinationName":"NAME","Action":"allow"}""", HttpMethod.Post);
        await Put("connect/intentions", """{"SourceName":"*","DestinationName":"NAME","Action":"deny"}""", HttpMethod.Post);
        await Put("config", """{"Kind":"service-resolver","Name":"NAME","ConnectTimeout":"3s","Subsets":{"v1":{"OnlyPassing":true}}}""");
        await Put(
            "config", """{"Kind":"service-splitter","Name":"NAME","Splits":[{"Weight":33.3},{"Weight":66.7,"ServiceSubset":"v1"}]}""");
        await Put("config", """{"Kind":"service-router","Name":"NAME","Routes":[{"Destination":{"RequestTimeout":"2s"}}]}""");
        await Put("acl/auth-method", $$$"""{"Name":"NAME","Type":"jwt","Config":{"JWTValidationPubKeys":[{{{PublicKey()}}}]}}""");
        await Put("acl/auth-method", $$$"""{"Name":"NAME-2","Type":"jwt","Config":{"JWTValidationPubKeys":[{{{PublicKey()}}}]}}""");
        await Put("acl/policy", """{"Name":"NAME","Rules":"key \"data/NAME\" { policy = \"read\" }"}""");
        await Put("acl/role", """{"Name":"NAME","Policies":[{"Name":"NAME"}]}""");
        JsonNode token = JsonNode.Parse(await Put("acl/token", """{"Description":"NAME","Roles":[{"Name":"NAME"}]}"""))!;
        _observed.Add(($"kv/?recurse&token={token["SecretID"]}", "Key"));
        _observed.Add(($"connect/intentions/check?source=web&destination={name}", "Allowed"));
    }

    /// <summary>As a JSON string.</summary>
    private static string PublicKey()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return JsonValue.Create(key.ExportSubjectPublicKeyInfoPem()).ToJsonString();
    }

    private async Task WriteInLaterFormsAsync(AgentProcess client)
    {
        await PutAsync(client, "kv/data/0", method: HttpMethod.Delete);
        await PutAsync(
            client, "connect/ca/configuration", """{"Provider":"consul","Config":{"PrivateKeyType":"ec","PrivateKeyBits":384}}""");
        await PutAsync(client, "config", """
            {"Kind":"service-intentions","Name":"db","Sources":[{"Name":"*","Action":"allow"},{"Name":"web","Action":"deny"}]}
            """);
        JsonNode token = JsonNode.Parse(await PutAsync(client, "acl/token", """{"TemplatedPolicies":[{"TemplateName":"builtin/dns"}]}"""))!;
        _observed.Add(($"catalog/service/web?token={token["SecretID"]}", "Node"));
        _observed.Add(("connect/intentions/check?source=web&destination=db", "Allowed"));
        _observed.Add(("connect/intentions/check?source=other&destination=db", "Allowed"));
    }

    private async Task<List<string>> ObserveAsync(AgentProcess client)
    {
        List<string> lines = [];
        foreach ((string path, string fields) in _observed)
        {
            JsonNode response = await GetAsync(client, path);
            JsonNode?[] rows = response is JsonArray list ? [.. list] : [response];
            Assert.NotEmpty(rows);
            lines.AddRange(rows
                .Select(row => string.Join(' ', fields.Split(' ').Select(field => row![field]?.ToJsonString())))
                .Order(StringComparer.Ordinal));
        }

        return lines;
    }

    private async Task RunAsync(string command)
    {
        ShellResult result = await _site.Shell.RunAsync(command, [.. _variables]);
        output.WriteLine($"$ {command.Trim()}\n{result.Output}{result.Error}");
        Assert.Equal(0, result.ExitCode);
        Assert.DoesNotContain("secret-", result.Output + result.Error, StringComparison.Ordinal);
    }
}
