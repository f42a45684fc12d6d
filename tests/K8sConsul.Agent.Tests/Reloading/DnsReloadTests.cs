using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Dns;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Dns;

namespace K8sConsul.Agent.Tests.Reloading;

/// <summary>Reloads of the DNS settings, as a resolver sees them.</summary>
public sealed class DnsReloadTests
{
    private const string Web = "web.service.consul";
    private const string Servers = "consul.service.consul";
    private const string Outside = "example.test";
    private const string LongTimeout = "dns_config { recursor_timeout = '1h' }";
    private const string WithoutViews = "use_streaming_backend = false dns_config { use_cache = true }";

    /// <summary>The service has five instances with two tags. One has a warning, and only that one is in the agent's zone.</summary>
    [Theory]
    [InlineData("dns_config.a_record_limit", "2", Web, " an=2 ")]
    [InlineData("dns_config.udp_answer_limit", "4", Web, " an=4 ")]
    [InlineData("dns_config.enable_truncate", "true", Web, "flags=87")]
    [InlineData("dns_config.disable_compression", "true", Web, " size=138")]
    [InlineData("dns_config.service_ttl", "{ web = '77s' }", Web, " 77 A ")]
    [InlineData("dns_config.prefer", "{ web = 'zone' }", Web, " an=1 ")]
    [InlineData("dns_config.multiple_tags", "true", "x.y." + Web, " an=3 ")]
    [InlineData("dns_config.only_passing", "true", "a." + Web, " an=0 ")]
    [InlineData("dns_config.node_ttl", "'77s'", "m1.node.consul", " 77 A ")]
    [InlineData("dns_config.enable_additional_node_meta_txt", "false", "m1.node.consul", " ar=0 ")]
    [InlineData("dns_config.soa.refresh", "77", "none.node.consul", " 77 600 86400 0")]
    [InlineData("dns_config.soa.retry", "77", "none.node.consul", " 3600 77 86400 0")]
    [InlineData("dns_config.soa.expire", "77", "none.node.consul", " 3600 600 77 0")]
    [InlineData("dns_config.soa.min_ttl", "77", "none.node.consul", " 3600 600 86400 77")]
    public async Task A_reload_changes_the_answer(string key, string value, string name, string text)
    {
        await using OurAgent agent = await ReloadedKeys.StartAsync("locality { region = 'eu' zone = 'a' }");
        for (int i = 1; i <= 5; i++)
        {
            string zone = i == 1 ? "a" : "b";
            await agent.JsonAsync("PUT catalog/register", new
            {
                Node = $"m{i}",
                Address = $"192.0.2.{i}",
                NodeMeta = new { Rack = "r1" },
                Locality = new { Region = "eu", Zone = zone },
                Service = new { Service = "web", Tags = new[] { "x", "y", zone } },
                Check = new { Name = "up", ServiceID = "web", Status = i == 1 ? "warning" : "passing" },
            });
        }

        Assert.DoesNotContain(text, DnsText.Full(await AskAsync(agent, name)), StringComparison.Ordinal);

        await agent.ReloadKeyAsync(key, value);

        Assert.Contains(text, DnsText.Full(await AskAsync(agent, name)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("acl.tokens.dns")]
    public async Task A_reloaded_token_reveals_a_service(string key)
    {
        await using OurAgent agent = await ReloadedKeys.StartAsync(
            $"acl {{ enabled = true default_policy = 'deny' tokens {{ initial_management = '{AclHttp.Root}' }} }}", AclHttp.Root);
        Assert.Equal(RCode.NameError, await CodeAsync(agent, Servers));

        await agent.ReloadKeyAsync(key, $"'{AclHttp.Root}'");

        Assert.Equal(RCode.NoError, await CodeAsync(agent, Servers));
    }

    [Theory]
    [InlineData("dns_config.allow_stale", "false", "", Servers)]
    [InlineData("dns_config.max_stale", "'1ms'", "", Servers)]
    [InlineData("dns_config.use_cache", "false", WithoutViews, Servers)]
    [InlineData("dns_config.cache_max_age", "'1ms'", WithoutViews, "servers.query.consul")]
    public async Task A_reload_ends_the_answers_of_an_agent_without_a_server(string key, string value, string beside, string name)
    {
        const string Patient = "gossip_lan { probe_interval = '10s' } ";
        int[] ports = Ports.Take(4);
        await using OurAgent server = await ReloadedKeys.StartAsync(Patient, ports: ports);
        await server.JsonAsync("POST query", new { Name = "servers", Service = new { Service = "consul" } });
        await using OurAgent client = await ReloadedKeys.StartAsync(
            $"server = false node_name = 'c1' retry_join = ['127.0.0.1:{ports[3]}'] performance {{ rpc_hold_timeout = '10ms' }} "
            + Patient + beside);
        await client.UntilAsync("the client answers", async () => await CodeAsync(client, name) == RCode.NoError);
        await server.StopAsync();
        Assert.Equal(RCode.NoError, await CodeAsync(client, name));

        await client.ReloadKeyAsync(key, value, beside);

        await client.UntilAsync("the data is too old", async () => await CodeAsync(client, name) == RCode.ServerFailure);
    }

    [Theory]
    [InlineData("recursors")]
    public async Task A_reloaded_recursor_is_asked_and_an_invalid_one_is_refused(string key)
    {
        await using FakeUpstream upstream = Answering(RCode.NoError);
        await using OurAgent agent = await ReloadedKeys.StartAsync(LongTimeout);
        Assert.NotEqual(RCode.NoError, await CodeAsync(agent, Outside));

        await agent.ReloadKeyAsync(key, $"['{upstream.Address}']", LongTimeout);
        Assert.Equal(RCode.NoError, await CodeAsync(agent, Outside));

        AgentFailedException refusal = await Assert.ThrowsAsync<AgentFailedException>(() => agent.ReloadKeyAsync(key, "['127.0.0.1:x']"));
        Assert.Equal("Failed reloading dns config: Invalid recursor address: 127.0.0.1:x", refusal.Message);
        Assert.Equal(upstream.Address, (string?)(await agent.JsonAsync("GET agent/self"))["DebugConfig"]!["DNSRecursors"]![0]);
    }

    [Theory]
    [InlineData("dns_config.recursor_timeout")]
    public async Task A_reloaded_timeout_ends_the_wait_for_a_silent_recursor(string key)
    {
        await using var silent = new FakeUpstream(static (_, _) => null);
        string settings = $"recursors = ['{silent.Address}'] dns_config {{ recursor_timeout = '1h' }}";
        await using OurAgent agent = await ReloadedKeys.StartAsync(settings);

        await agent.ReloadKeyAsync(key, "'10ms'", settings);

        Assert.Equal(RCode.ServerFailure, await CodeAsync(agent, Outside));
    }

    [Theory]
    [InlineData("dns_config.recursor_strategy")]
    public async Task A_reloaded_strategy_asks_the_second_recursor_too(string key)
    {
        await using FakeUpstream first = Answering(RCode.NoError);
        await using FakeUpstream second = Answering(RCode.NameError);
        string settings = $"recursors = ['{first.Address}', '{second.Address}'] {LongTimeout}";
        await using OurAgent agent = await ReloadedKeys.StartAsync(settings);
        Assert.Equal(RCode.NoError, await CodeAsync(agent, Outside));

        await agent.ReloadKeyAsync(key, "'random'", settings);

        await agent.UntilAsync("the second recursor answers", async () => await CodeAsync(agent, Outside) == RCode.NameError);
    }

    private static FakeUpstream Answering(RCode code) => new((_, query) => FakeUpstream.Reply(query, code));

    private static Task<byte[]?> AskAsync(OurAgent agent, string name) =>
        DnsClient.AskUdpAsync(agent.DnsEndPoint, DnsClient.Query(name, RRType.A));

    private static async Task<RCode> CodeAsync(OurAgent agent, string name)
    {
        Assert.True(DnsHeader.TryRead(await AskAsync(agent, name), out DnsHeader header), "no reply");
        return header.RCode;
    }
}
