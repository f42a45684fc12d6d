using System.Text;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Mesh;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.KvHistory;

/// <summary>When a cluster of whole agents begins to store format version 11 or 12.</summary>
[Collection(nameof(IdleClock))]
public sealed class RaiseFormatTests(IdleClock clock) : IAsyncDisposable
{
    private const string Raise = "/v1/operator/raft/raise-format";

    private readonly ServerAgents _servers = new(clock);

    public ValueTask DisposeAsync() => _servers.DisposeAsync();

    [Fact]
    public async Task The_history_of_a_new_cluster_begins_with_the_new_format()
    {
        ServerAgent leader = await _servers.FormAsync(3);
        Assert.False(leader.Server.Store.Current.Knows(FormatVersion.Release23));

        Assert.Equal(200, (await leader.CallAsync("PUT", "/v1/kv-retention/app/")).Status);

        Assert.Equal(FormatVersion.Release24, leader.Server.Store.Current.UsedVersion);
    }

    /// <summary>Without its ledger, a data directory is as an earlier release has left it.</summary>
    [Theory]
    [InlineData(Raise, FormatVersion.Release25)]
    [InlineData("/v1/kv/app/k?message=first", FormatVersion.Release24)]
    public async Task An_upgraded_cluster_keeps_its_format_until_it_is_raised_or_a_message_is_stored(string path, FormatVersion version)
    {
        ServerAgent server = await _servers.FormAsync(1);
        await server.StopAsync();
        File.Delete(server.RaftFile("formats"));
        await _servers.RestartAsync(server);

        Assert.Equal(200, (await server.CallAsync("PUT", "/v1/kv-retention/app/")).Status);
        Assert.Equal(200, (await server.CallAsync("PUT", "/v1/kv/app/k?change-id=1", "v")).Status);
        Assert.Equal((200, "false"), await server.CallAsync("PUT", "/v1/kv/app/k?cas=0&message=lost"));
        Assert.Equal(FormatVersion.Release23, server.Server.Store.Current.RequiredVersion());
        Assert.Contains("\"HasWaitingFixes\":true", (await server.CallAsync("GET", "/v1/operator/cluster")).Text, StringComparison.Ordinal);

        Assert.Equal(200, (await server.CallAsync("PUT", path)).Status);

        Assert.Equal(version, server.Server.Store.Current.UsedVersion);
        Assert.Equal((200, "12"), await server.CallAsync("PUT", Raise));
    }

    [Fact]
    public async Task A_restore_warns_only_if_it_lowers_it()
    {
        ServerAgent server = await _servers.FormAsync(1);
        (_, byte[] older) = await server.SendAsync("GET", "/v1/snapshot");
        await server.CallAsync("PUT", Raise);

        (int status, byte[] warning) = await server.SendAsync("PUT", "/v1/snapshot", older);
        (_, byte[] repeated) = await server.SendAsync("PUT", "/v1/snapshot", older);

        Assert.Equal(200, status);
        Assert.Matches("lowered .* from 12 .* do not go back to release 2.4", Encoding.UTF8.GetString(warning));
        Assert.Empty(repeated);
    }

    [Fact]
    public async Task It_is_raised_only_as_far_as_the_servers_allow()
    {
        ServerAgent server = await _servers.FormAsync(1, "max_format_version = 11");

        Assert.Equal((200, "11"), await server.CallAsync("PUT", Raise));
    }

    [Fact]
    public async Task A_check_of_settings_never_raises_it()
    {
        const string Txn = """[{"KV": {"Verb": "check-settings", "Key": "app/", "Count": 0}}, {"KV": {"Verb": "set", "Key": "app/k"}}]""";
        ServerAgent server = await _servers.FormAsync(1);

        Assert.Equal(409, (await server.CallAsync("PUT", "/v1/txn", Txn)).Status);
        Assert.Equal(409, (await server.CallAsync("PUT", "/v1/txn?message=first", Txn)).Status);
        Assert.False(server.Server.Store.Current.Knows(FormatVersion.Release25));

        await server.CallAsync("PUT", Raise);
        Assert.Equal(200, (await server.CallAsync("PUT", "/v1/txn", Txn)).Status);
    }

    [Fact]
    public async Task The_setting_of_the_leader_holds_the_format_against_writes_and_restores()
    {
        await using var others = new ServerAgents(clock);
        ServerAgent other = await others.FormAsync(1);
        await other.CallAsync("PUT", Raise);
        (_, byte[] raised) = await other.SendAsync("GET", "/v1/snapshot");
        ServerAgent server = await _servers.FormAsync(1, "max_format_version = 9");

        foreach (string path in (string[])[Raise, "/v1/kv-retention/app/", "/v1/kv-ttl/k?ttl=1h"])
        {
            Assert.EndsWith("cannot be stored yet: the leader has max_format_version = 9", (await server.CallAsync("PUT", path)).Text);
        }

        Assert.Equal(500, (await server.SendAsync("PUT", "/v1/snapshot", raised)).Status);
        Assert.Equal((200, "true"), await server.CallAsync("PUT", "/v1/kv/k", "v"));
        Assert.False(server.Server.Store.Current.Knows(FormatVersion.Release23));
    }

    [Fact]
    public async Task The_setting_of_another_server_holds_it_too_and_a_new_history_then_has_the_old_format()
    {
        ServerAgent leader = await _servers.FormAsync(1);
        await using var replica = new ServerAgent(clock, "replica", "read_replica = true", "max_format_version = 10");
        await replica.StartAsync([leader.GossipPort]);
        await clock.UntilAsync(() => leader.Server.Raft.Configuration.Servers.Count == 2, "the replica is a member");

        Assert.EndsWith("has max_format_version = 10", (await leader.CallAsync("PUT", Raise)).Text);
        Assert.Equal(200, (await leader.CallAsync("PUT", "/v1/kv-retention/app/")).Status);

        Assert.Equal(FormatVersion.Release23, leader.Server.Store.Current.RequiredVersion());
    }
}
