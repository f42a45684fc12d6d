using System.Text.Json;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Mesh;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Sessions;

/// <summary>The lock delay through the routes of a real server.</summary>
[Collection(nameof(IdleClock))]
public sealed class LockDelayApiTests(IdleClock clock) : IAsyncLifetime
{
    private readonly ServerAgents _servers = new(clock);
    private ServerAgent _leader = null!;

    public async ValueTask InitializeAsync()
    {
        _leader = await _servers.FormAsync(1);
        await _leader.Server.Raft.ApplyAsync(new RegisterCommand { Node = new NodeRecord { Node = "app", Address = "10.0.0.9" } });
    }

    public ValueTask DisposeAsync() => _servers.DisposeAsync();

    [Fact]
    public async Task A_contender_that_keeps_trying_does_not_skip_the_delay()
    {
        for (int round = 0; round < 20; round++)
        {
            (string holder, string contender) = (await CreateSessionAsync(), await CreateSessionAsync());
            string acquire = $"/v1/kv/lock{round}?acquire=";
            Assert.Equal((200, "true"), await _leader.CallAsync("PUT", acquire + holder));

            Task end = _leader.CallAsync("PUT", "/v1/session/destroy/" + holder);
            bool isLast;
            do
            {
                isLast = end.IsCompleted;
                Assert.Equal((200, "false"), await _leader.CallAsync("PUT", acquire + contender));
            }
            while (!isLast);
        }
    }

    [Fact]
    public async Task A_transaction_that_the_delay_refuses_is_not_the_first_use_of_expiry()
    {
        (string holder, string contender) = (await CreateSessionAsync(), await CreateSessionAsync());
        await _leader.CallAsync("PUT", "/v1/kv/lock?acquire=" + holder);
        await _leader.CallAsync("PUT", "/v1/session/destroy/" + holder);

        (int status, string text) = await _leader.CallAsync("PUT", "/v1/txn", $$$"""
            [{"KV": {"Verb": "lock", "Key": "lock", "Session": "{{{contender}}}"}}, {"KV": {"Verb": "set", "Key": "x", "TTL": "1h"}}]
            """);

        Assert.Equal(409, status);
        Assert.Contains("due to lock delay", text, StringComparison.Ordinal);
        Assert.False(_leader.Server.Store.Current.Knows(FormatVersion.Release23));
    }

    [Fact]
    public async Task A_caller_without_the_permission_cannot_tell_that_a_key_is_within_its_delay()
    {
        await using var guarded = new ServerAgents(clock);
        _leader = await guarded.FormAsync(1, """acl { enabled = true, default_policy = "deny", tokens { initial_management = "root" } }""");
        await _leader.Server.Raft.ApplyAsync(new RegisterCommand { Node = new NodeRecord { Node = "app", Address = "10.0.0.9" } });
        string holder = await CreateSessionAsync("?token=root");
        Assert.Equal((200, "true"), await _leader.CallAsync("PUT", "/v1/kv/lock?token=root&acquire=" + holder));
        const string Probe = """[{"KV": {"Verb": "lock", "Key": "lock", "Session": "x"}}]""";
        (int, string) whileHeld = await _leader.CallAsync("PUT", "/v1/txn", Probe);

        Assert.Equal((200, "true"), await _leader.CallAsync("PUT", $"/v1/session/destroy/{holder}?token=root"));

        Assert.Equal(whileHeld, await _leader.CallAsync("PUT", "/v1/txn", Probe));
    }

    private async Task<string> CreateSessionAsync(string query = "")
    {
        (int status, string text) = await _leader.CallAsync(
            "PUT", "/v1/session/create" + query, """{"Node": "app", "NodeChecks": [], "LockDelay": "60s"}""");
        Assert.True(status == 200, text);
        using var session = JsonDocument.Parse(text);
        return session.RootElement.GetProperty("ID").GetString()!;
    }
}
