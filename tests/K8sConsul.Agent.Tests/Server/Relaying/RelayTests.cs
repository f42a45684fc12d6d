using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Relaying;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;

namespace K8sConsul.Server.Tests.Relaying;

/// <summary>A server relays to a development agent, which has the API of HashiCorp's servers. Tier Full has the real ones.</summary>
[Collection(nameof(IdleClock))]
public sealed class RelayTests(IdleClock clock) : IAsyncLifetime
{
    private const string Migration = "/v1/operator/migration";
    private const string Acls = """acl { enabled = true default_policy = "deny" }""";

    private readonly TemporaryDirectory _directory = new();
    private readonly string[] _settings = ["bootstrap = true", Acls, """acl { tokens { initial_management = "local" } }""", ""];
    private OurAgent _source = null!;
    private ServerAgent _relay = null!;

    private string TokenFile => Path.Combine(_directory.Path, "token");

    public async ValueTask InitializeAsync()
    {
        _source = await OurAgent.StartAsync(
            [Acls, """acl { tokens { initial_management = "root" default = "root" } }"""], "root", clock: clock);
        await File.WriteAllTextAsync(TokenFile, "root\n");
        _settings[^1] = $$"""migration { source = ["{{_source.Http.BaseAddress}}"] token_file = "{{TokenFile}}" }""";
        _relay = new ServerAgent(clock, "relay", _settings) { Token = "root" };
        await RestartAsync();
        await OkAsync("PUT", "/v1/kv/a", "1");
    }

    [Fact]
    public void Every_route_declares_whether_it_is_relayed()
    {
        string[] ofAgents = ["/v1/event/fire/", "/v1/event/list", "/v1/operator/keyring"];
        string[] routes = [.. ServerModules.RoutesForClients(new RouteSettings()).Select(route => route.Path), .. ofAgents];
        Assert.Empty(routes.Except(RelayRoutes.All.Keys));
        Assert.Empty(RelayRoutes.All.Keys.Except(routes));
    }

    [Fact]
    public async Task Only_the_callers_token_at_the_source_authorizes_a_request()
    {
        await OkAsync("PUT", "/v1/acl/policy", """{"Name":"p","Rules":"operator = \"read\""}""");
        await OkAsync("PUT", "/v1/acl/role", """{"Name":"r","Policies":[{"Name":"p"}]}""");
        string reader = (string)JsonNode.Parse(await OkAsync("PUT", "/v1/acl/token", """{"Roles":[{"Name":"r"}]}"""))!["SecretID"]!;
        foreach (string token in (string[])["", "local", reader])
        {
            _relay.Token = token;
            Assert.Equal(403, (await _relay.CallAsync("PUT", "/v1/kv/a", "2")).Status);
            Assert.Equal(403, (await _relay.CallAsync("GET", "/v1/agent/self")).Status);
            Assert.Equal(403, (await _relay.CallAsync("GET", Migration + "/state")).Status);
            Assert.Equal(token == reader ? 200 : 403, (await _relay.CallAsync("GET", Migration)).Status);
        }
    }

    [Fact]
    public async Task Nothing_answers_from_the_empty_state()
    {
        string large = new('x', 400_000);
        await OkAsync("PUT", "/v1/kv/large", large);
        Assert.Equal(large, await OkAsync("GET", "/v1/kv/large?raw"));
        Assert.False(_relay.Server.Store.Current.HasHadData());
        Assert.DoesNotContain("relay", await OkAsync("GET", "/v1/catalog/nodes"), StringComparison.Ordinal);
        Assert.Equal(501, (await _relay.CallAsync("GET", "/v1/kv-ttl/a")).Status);
        Assert.Equal(501, (await _relay.CallAsync("PUT", "/v1/txn", """[{"KV":{"Verb":"set","Key":"a","ttl":"1h"}}]""")).Status);

        await _source.StopAsync();
        await FailsAsync("relaying to HashiCorp's Consul at ");
        _settings[^1] = string.Empty;
        await RestartAsync();
        await FailsAsync("this server has no migration.source");

        async Task FailsAsync(string reason)
        {
            (int status, string text) = await _relay.CallAsync("GET", "/v1/kv/a?stale");
            Assert.True(status == 500 && text.Contains(reason, StringComparison.Ordinal), text);
        }
    }

    [Fact]
    public async Task A_held_write_and_a_watch_go_on_in_the_copy_and_no_restart_or_restore_returns_to_the_source()
    {
        JsonNode index = JsonNode.Parse(await OkAsync("GET", "/v1/kv/a"))![0]!["ModifyIndex"]!;
        Task<string> watch = OkAsync("GET", $"/v1/kv/a?raw&index={index}");
        await OkAsync("PUT", Migration + "/hold?stage=1&timeout=55s");
        Task<string> write = OkAsync("PUT", "/v1/txn", """[{"KV":{"Verb":"set","Key":"a","Value":"Mg=="}}]""");
        await OkAsync("PUT", "/v1/txn", """[{"KV":{"Verb":"get","Key":"a"}}]""");
        Assert.Equal(409, (await _relay.CallAsync("PUT", Migration + "/commit?stage=2&source-index=9")).Status);

        byte[] snapshot = (await _relay.SendAsync("GET", "/v1/snapshot")).Body;
        Assert.Equal(200, (await _relay.SendAsync("PUT", Migration + "/state?stage=2", snapshot)).Status);
        byte[] whileHeld = (await _relay.SendAsync("GET", Migration + "/state")).Body;
        await OkAsync("PUT", Migration + "/commit?stage=2&source-index=9");
        await write;
        Assert.Equal(("2", "1"), (await watch, await _source.Http.GetStringAsync("/v1/kv/a?raw")));
        Assert.Equal(409, (await _relay.SendAsync("PUT", Migration + "/state?stage=2", snapshot)).Status);

        Assert.Equal(200, (await _relay.SendAsync("PUT", "/v1/snapshot", whileHeld)).Status);
        await _relay.Server.Raft.TakeSnapshotAsync(CancellationToken.None);
        await RestartAsync();
        await OkAsync("GET", "/v1/kv/a");
        Assert.Equal(new MigrationStage(3, MigrationMode.Own, 9), _relay.Server.Location.Stage);
        Assert.DoesNotContain("token_file", await OkAsync("GET", Migration), StringComparison.Ordinal);
        await File.WriteAllTextAsync(TokenFile, "deleted");
        Assert.Contains("token_file does not exist", await OkAsync("GET", Migration), StringComparison.Ordinal);

        using HttpResponseMessage restored = await _source.Http.PutAsync("/v1/snapshot", new ByteArrayContent(whileHeld));
        restored.EnsureSuccessStatusCode();
        Assert.Equal(MigrationStage.None, _source.Server.Location.Stage);
    }

    [Fact]
    public async Task The_leader_knows_the_sessions_that_it_has_created_or_renewed()
    {
        string body = await RegisterNodeAsync();
        string created = IdOf(await OkAsync("PUT", "/v1/session/create", body));
        string destroyed = IdOf(await OkAsync("PUT", "/v1/session/create", body));
        await OkAsync("PUT", "/v1/session/destroy/" + destroyed);
        using HttpResponseMessage response = await _source.Http.PutAsync("/v1/session/create", new StringContent(body));
        string direct = IdOf(await response.Content.ReadAsStringAsync());

        _relay.Token = string.Empty;
        Assert.Equal(403, (await _relay.CallAsync("PUT", "/v1/session/renew/" + direct)).Status);
        _relay.Token = "root";
        Assert.Equal([created], await ReadEvidenceAsync("SessionAges"));

        await OkAsync("PUT", "/v1/session/renew/" + direct);
        Assert.Equal([created, direct], (await ReadEvidenceAsync("SessionAges")).OrderBy(id => id == direct));
    }

    [Fact]
    public async Task A_commit_ends_sessions_of_the_copy_and_so_starts_their_lock_delays()
    {
        string body = await RegisterNodeAsync();
        string ended = IdOf(await OkAsync("PUT", "/v1/session/create", body));
        string waiting = IdOf(await OkAsync("PUT", "/v1/session/create", body));
        await OkAsync("PUT", "/v1/kv/lock?acquire=" + ended);
        string commit = Migration + "/commit?stage=2&source-index=9";
        string request = $$"""{"EndedSessions":["{{ended}}"]}""";
        Assert.Equal(409, (await _relay.CallAsync("PUT", commit, request)).Status);

        await OkAsync("PUT", Migration + "/hold?stage=1&timeout=55s");
        byte[] snapshot = (await _relay.SendAsync("GET", "/v1/snapshot")).Body;
        Assert.Equal(200, (await _relay.SendAsync("PUT", Migration + "/state?stage=2", snapshot)).Status);
        Assert.Equal(400, (await _relay.CallAsync("PUT", commit, """{"EndedSessions":[null]}""")).Status);
        await OkAsync("PUT", commit, request);

        Assert.Equal(404, (await _relay.CallAsync("PUT", "/v1/session/renew/" + ended)).Status);
        Assert.Equal("false", (await OkAsync("PUT", "/v1/kv/lock?acquire=" + waiting)).Trim());
        Assert.Equal(["lock"], await ReadEvidenceAsync("LockDelays"));
    }

    [Fact]
    public async Task A_copy_that_is_not_in_use_gives_no_findings()
    {
        await OkAsync("GET", "/v1/connect/ca/roots");
        await OkAsync("PUT", Migration + "/hold?stage=1&timeout=55s");
        byte[] snapshot = (await _relay.SendAsync("GET", "/v1/snapshot")).Body;
        Assert.Equal(200, (await _relay.SendAsync("PUT", Migration + "/state?stage=2", snapshot)).Status);

        Assert.Empty(VitalsReader.MeshCertificates(_relay.Server.Store.Current));
        await OkAsync("PUT", Migration + "/commit?stage=2&source-index=9");
        Assert.NotEmpty(VitalsReader.MeshCertificates(_relay.Server.Store.Current));
    }

    [Fact]
    public async Task A_hold_ends_with_its_leader_and_with_its_timeout()
    {
        await OkAsync("PUT", Migration + "/hold?stage=1&timeout=55s");
        await RestartAsync();
        await OkAsync("PUT", "/v1/kv/a", "2");

        await OkAsync("PUT", Migration + "/hold?stage=3&timeout=300ms");
        await clock.UntilAsync(() => !_relay.Server.Location.Stage.HoldsWrites, "the hold ends");
        await OkAsync("PUT", "/v1/kv/a", "3");
        Assert.Equal("3", await _source.Http.GetStringAsync("/v1/kv/a?raw"));
    }

    [Fact]
    public async Task A_cluster_with_data_keeps_it_when_it_gets_the_setting_and_when_it_loses_that_during_a_hold()
    {
        string[] settings = ["bootstrap = true", ""];
        await using var used = new ServerAgent(clock, "used", settings);
        await RestartAsync(used);
        await used.CallAsync("PUT", "/v1/kv/a", "own");
        settings[^1] = _settings[^1];
        await RestartAsync(used);

        Assert.Equal((200, "own"), await used.CallAsync("GET", "/v1/kv/a?raw"));
        Assert.Equal(MigrationStage.None, used.Server.Location.Stage);

        Assert.Equal((200, "1"), await used.CallAsync("PUT", Migration + "/hold?stage=0&timeout=55s"));
        settings[^1] = string.Empty;
        await RestartAsync(used);
        await clock.UntilAsync(() => used.Server.Location.Stage == new MigrationStage(2, MigrationMode.Own), "the hold ends");
    }

    [Fact]
    public async Task A_server_without_the_setting_does_not_stay_the_leader()
    {
        await using var prepared = new ServerAgent(clock, "prepared", "bootstrap_expect = 2", _settings[^1]) { Token = "root" };
        await using var other = new ServerAgent(clock, "other", "bootstrap_expect = 2");
        await prepared.StartAsync([]);
        await other.StartAsync([prepared.GossipPort]);
        await clock.UntilAsync(() => other.Server.Location.LacksSource && prepared.Server.Raft.HoldsLease(out _), "the cluster relays");

        ulong term = prepared.Server.Raft.View.Term;
        await clock.UntilAsync("the leadership moves", async () =>
        {
            await prepared.CallAsync("POST", "/v1/operator/raft/transfer-leader");
            return prepared.Server.Raft.View.Term > term;
        });
        await clock.UntilAsync(() => prepared.Server.Raft.View is { IsLeader: true } view && view.Term > term, "it leads again");
        await clock.UntilAsync("it relays", async () => await prepared.CallAsync("GET", "/v1/kv/a?raw") == (200, "1"));
    }

    public async ValueTask DisposeAsync()
    {
        await _relay.DisposeAsync();
        await _source.DisposeAsync();
        _directory.Dispose();
    }

    private static string IdOf(string created) => (string)JsonNode.Parse(created)!["ID"]!;

    /// <returns>The body that creates a session on that node.</returns>
    private async Task<string> RegisterNodeAsync()
    {
        await OkAsync("PUT", "/v1/catalog/register", """{"Node":"n","Address":"10.0.0.1"}""");
        return """{"Node":"n","NodeChecks":[],"LockDelay":"60s"}""";
    }

    private async Task<IEnumerable<string>> ReadEvidenceAsync(string field) =>
        JsonNode.Parse(await OkAsync("GET", Migration + "/locks"))![field]!.AsObject().Select(entry => entry.Key);

    private async Task RestartAsync(ServerAgent? server = null)
    {
        server ??= _relay;
        await server.StopAsync();
        await server.StartAsync([]);
        await clock.UntilAsync(() => server.Server.Raft.HoldsLease(out _), "the server leads");
    }

    private async Task<string> OkAsync(string method, string path, string? body = null)
    {
        (int status, string text) = await _relay.CallAsync(method, path, body);
        Assert.True(status == 200, $"{path}: {status} {text}");
        return text;
    }
}
