using System.Net;
using System.Net.Sockets;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Membership.AutoJoin;
using K8sConsul.Gossip;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Membership;

/// <summary>The search of an empty server for a cluster, over real sockets. The clocks of the pools stand still.</summary>
public sealed class JoinSearchTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public async Task It_ends_as_soon_as_all_addresses_have_responded()
    {
        await using TestPool searcher = await StartAsync("searcher");
        await using TestPool other = await StartAsync("other", AsServer);

        await SearchAsync(searcher, other.Address);

        // The caller decides on this view at once.
        Assert.Equal(MemberStatus.Alive, searcher.StatusOf("other"));
    }

    [Fact]
    public async Task It_goes_on_while_it_has_found_only_the_server_itself()
    {
        await using TestPool searcher = await StartAsync("searcher");
        Task search = SearchAsync(searcher, searcher.Address);
        await Eventually.TrueAsync(() => _time.Armed == 2, "it waits to try again");

        _time.Advance(JoinSearch.DurationMax);

        await search;
    }

    [Fact]
    public async Task It_goes_on_while_it_has_found_only_a_client_agent()
    {
        await using TestPool searcher = await StartAsync("searcher", AsServer);
        await using TestPool client = await StartAsync("client");
        Task search = SearchAsync(searcher, client.Address);
        await Eventually.TrueAsync(() => _time.Armed == 2, "it waits to try again");

        _time.Advance(JoinSearch.DurationMax);

        await search;
    }

    [Fact]
    public async Task A_silent_address_hides_no_other_and_does_not_prolong_the_search()
    {
        await using TestPool searcher = await StartAsync("searcher");
        await using TestPool other = await StartAsync("other", AsServer);
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();

        Task search = SearchAsync(searcher, silent.LocalEndpoint.ToString()!, other.Address);
        await searcher.WaitForStatusAsync("other", MemberStatus.Alive);
        Assert.False(search.IsCompleted);
        _time.Advance(JoinSearch.DurationMax);

        await search;
    }

    [Fact]
    public async Task It_finds_a_server_that_starts_a_moment_later()
    {
        await using TestPool searcher = await StartAsync("searcher");
        var port = (ushort)Ports.Take();
        Task search = SearchAsync(searcher, "127.0.0.1:" + port);
        await Eventually.TrueAsync(() => _time.Armed == 2, "it waits to try again");

        await using TestPool late = await StartAsync("late", options => AsServer(options) with { BindPort = port });
        _time.Advance(_time.NextDue!.Value);

        await search;
        Assert.Equal(MemberStatus.Alive, searcher.StatusOf("late"));
    }

    private static Task<TestPool> StartAsync(string name, Func<GossipPoolOptions, GossipPoolOptions>? configure = null) =>
        TestPool.StartAsync(name, configure, new ManualTime());

    private static GossipPoolOptions AsServer(GossipPoolOptions options) =>
        options with { Tags = GossipTags.Empty.Add("role", ConsulTags.ServerRole) };

    private Task SearchAsync(TestPool searcher, params string[] entries) =>
        new JoinSearch(searcher.Pool, _time, NullLogger.Instance).RunAsync(entries, TestContext.Current.CancellationToken).InTimeAsync();
}
