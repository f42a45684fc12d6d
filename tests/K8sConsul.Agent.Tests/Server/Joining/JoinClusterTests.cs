using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Agent.Tls;
using K8sConsul.Mesh;
using K8sConsul.Server.Joining;
using K8sConsul.Server.Joining.Wire;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Joining;
using K8sConsul.Timing;

namespace K8sConsul.Server.Tests.Joining;

/// <summary>Joining where it depends on several servers, or on time.</summary>
[Collection(nameof(IdleClock))]
public sealed class JoinClusterTests(IdleClock clock) : IAsyncDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly ServerAgents _servers = new(clock);

    private string Settings => $"""
        {Joiner.ServerSettings}
        ca_file = "{_authority.PathOf("ca.pem")}"
        cert_file = "{_authority.PathOf("server.dc1.consul.pem")}" key_file = "{_authority.PathOf("server.dc1.consul-key.pem")}"
        """;

    public async ValueTask DisposeAsync()
    {
        await _servers.DisposeAsync();
        _authority.Dispose();
    }

    /// <summary>The first replies are lost with the leader, whether or not it has committed one of the requests.</summary>
    [Theory]
    [InlineData(1, "b", false)]
    [InlineData(1, "b", true)]
    [InlineData(2, "A", false)]
    [InlineData(2, "A", true)]
    public async Task One_of_two_rivals_for_a_use_or_a_name_wins_while_the_leader_fails(int uses, string rival, bool commitsFirst)
    {
        ServerAgent leader = await FormAsync(3);
        JoinToken token = await CreateAsync(leader, $$"""{"Uses": {{uses}} }""");
        ServerAgent[] followers = [.. _servers.All.Where(server => server != leader)];
        Joiner[] machines = [new("a"), new(rival)];

        Task<JoinReply[]> lost = AskBothAsync();
        if (commitsFirst)
        {
            await lost;
        }

        await leader.StopAsync();
        JoinReply[] first = await lost;
        JoinReply[] replies = [];
        await clock.UntilAsync(
            "both have a final reply",
            async () => (replies = await AskBothAsync()).All(static reply => reply.Refusal?.IsTemporary != true));

        JoinReply winner = Assert.Single(replies, static reply => reply.Refusal is null);
        Assert.All(first.Where(static reply => reply.Refusal is null), reply => Assert.Equal(winner.AgentToken, reply.AgentToken));
        State.StateSnapshot state = (await _servers.LeaderAsync()).Server.Store.Current;
        Assert.Equal(state.AclTokenBySecret(winner.AgentToken)!.AccessorId, Assert.Single(state.Enrolments()).AccessorId);
        Assert.Equal(1, state.JoinToken(token.Id)!.Uses);

        Task<JoinReply[]> AskBothAsync() =>
            Task.WhenAll(machines.Zip(followers, (machine, server) => machine.AskAsync(token, $"127.0.0.1:{server.RpcPort}")));
    }

    [Fact]
    public async Task A_server_that_cannot_read_the_format_holds_the_first_token_back()
    {
        ServerAgent leader = await FormAsync(1);
        await using var replica = new ServerAgent(clock, "replica", Settings, "read_replica = true max_format_version = 11");
        await replica.StartAsync([leader.GossipPort]);
        await clock.UntilAsync(() => leader.Server.Raft.Configuration.Servers.Count == 2, "the replica is a member");

        Assert.EndsWith("has max_format_version = 11", (await leader.CallAsync("PUT", JoinPaths.Token)).Text);

        Assert.False(leader.Server.Store.Current.Knows(FormatVersion.Release25));
    }

    [Fact]
    public async Task Callers_above_the_rate_limit_are_told_to_come_back()
    {
        ServerAgent server = await FormAsync(1);
        JoinToken token = await CreateAsync(server);
        JoinToken guess = token with { Secret = new byte[JoinToken.SecretBytes] };
        var machine = new Joiner("a");
        int judged = 0;

        // The steps of the clock admit some more.
        JoinReply limited;
        while ((limited = await machine.AskAsync(guess)).Refusal.Reason == EnrolmentRule.UnknownToken)
        {
            Assert.InRange(++judged, 1, 2 * JoinLimiter.Burst);
        }

        Assert.InRange(judged, JoinLimiter.FailureBurst, 2 * JoinLimiter.Burst);
        Assert.Equal(new JoinRefusal { Reason = "too many machines are joining", IsTemporary = true }, limited.Refusal);
        await clock.UntilAsync("the machine is admitted", async () => (await machine.AskAsync(token)).Refusal is null);
    }

    [Fact]
    public async Task A_client_agent_cannot_ask_for_an_enrolment_past_the_rate_limit()
    {
        ServerAgent server = await FormAsync(1);
        _authority.Issue("client.dc1.consul").Dispose();
        string settings = $"""
            data_dir = "{_authority.Folder}" bind_addr = "127.0.0.1" verify_server_hostname = true
            ca_file = "{_authority.PathOf("ca.pem")}"
            cert_file = "{_authority.PathOf("client.dc1.consul.pem")}" key_file = "{_authority.PathOf("client.dc1.consul-key.pem")}"
            """;
        RuntimeConfig config = new ConfigLoader(ConfigHost.System()).Load(new ConfigInputs { HclFragments = [settings] }).Config!;
        using var pool = new RpcPool(StoppedClock.Instance, new AgentTls(config.Tls), "dc1");

        ApiReply reply = await pool.Client($"127.0.0.1:{server.RpcPort}")
            .CallAsync(new ApiCall { Method = "POST", Path = JoinPaths.Enrol }).ResponseAsync.InTimeAsync();

        Assert.Contains("only servers", reply.Body.ToStringUtf8(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_leader_deletes_a_token_a_day_after_its_expiry_and_an_enrolment_without_its_ACL_token()
    {
        ServerAgent server = await FormAsync(1);
        JoinToken recent = await CreateAsync(server, """{"TTL": "1s"}""");
        JoinToken used = await CreateAsync(server);
        await new Joiner("a").JoinAsync(used);
        State.StateStore store = server.Server.Store;
        JoinTokenRecord old = store.Current.JoinToken(recent.Id)! with { Id = "old", ExpirationTime = clock.Time.GetUtcNow().AddDays(-1) };
        await server.Server.Raft.ApplyAsync(new JoinTokenCommand(old));
        await server.CallAsync("DELETE", $"/v1/acl/token/{store.Current.Enrolment("a")!.AccessorId}");

        await clock.UntilAsync(() => store.Current.JoinToken("old") is null && store.Current.Enrolment("a") is null, "both are gone");

        await new Joiner("b").RefusedAsync(recent, "expired at");
    }

    private static async Task<JoinToken> CreateAsync(ServerAgent server, string body = "")
    {
        (int status, string text) = await server.CallAsync("PUT", JoinPaths.Token, body);
        Assert.True(status == 200, text);
        return Joiner.TokenOf(text);
    }

    private async Task<ServerAgent> FormAsync(int servers)
    {
        _authority.Issue("server.dc1.consul").Dispose();
        ServerAgent leader = await _servers.FormAsync(servers, Settings);
        leader.Token = Joiner.Root;
        await clock.UntilAsync("ACLs work", async () => (await leader.CallAsync("GET", JoinPaths.Tokens)).Status == 200);
        return leader;
    }
}
