using System.Collections.Concurrent;
using System.Net;
using K8sConsul.Gossip;
using K8sConsul.Loops;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Identity;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Leader;

/// <summary>Servers in bootstrap mode that ask each other over real connections.</summary>
public sealed class FounderTests : IAsyncLifetime
{
    private readonly List<TestServer> _servers = [];
    private MemberList _members = MemberList.Empty;

    public async ValueTask InitializeAsync()
    {
        var addresses = new ConcurrentDictionary<string, string>();
        for (int i = 1; i <= 3; i++)
        {
            _servers.Add(await TestServer.StartAsync($"s{i}", addresses));
        }

        _members = Members.List([.. _servers.Select(server => MemberOf(server))]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (TestServer server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    [Fact]
    public async Task Without_join_addresses_it_is_at_once_a_cluster_of_itself_where_others_reach_it()
    {
        await Create(_servers[0], hasJoinAddresses: false).StartAsync();

        await TestServer.LeaderAsync([_servers[0]]);
        RaftServer server = Assert.Single(_servers[0].Raft.Configuration.Servers);
        Assert.Equal((_servers[0].Id, _servers[0].Address, true), (server.Id, server.Address, server.IsVoter));
    }

    [Fact]
    public async Task Of_three_that_look_together_the_first_by_name_founds_the_cluster()
    {
        List<Founder> founders = _servers.ConvertAll(server => Create(server));

        // The others find the first still looking, and ask again after it has decided.
        Task<bool>[] others = [.. founders.Skip(1).Select(founder => LookAsync(founder, Task.CompletedTask))];
        await Eventually.TrueAsync(() => _servers.Skip(1).All(server => server.Time.Armed == 1), "the others wait to ask again");
        bool firstJoins = await LookAsync(founders[0], Task.CompletedTask);
        await Task.WhenAll(_servers.Skip(1).Select(server => server.ElapseAsync(TimeSpan.FromMilliseconds(50))));
        bool[] joins = [firstJoins, .. await Task.WhenAll(others)];

        Assert.Equal([false, true, true], joins);
        Assert.Same(_servers[0], await TestServer.LeaderAsync([_servers[0]]));
        Assert.All(_servers.Skip(1), server => Assert.True(server.Raft.Configuration.IsEmpty));
    }

    [Fact]
    public async Task It_waits_to_be_added_to_a_cluster_without_a_leader_and_does_not_finish_the_search()
    {
        TestServer survivor = _servers[2];
        await survivor.Raft.BootstrapAsync(
            new RaftConfiguration([new RaftServer(survivor.Id, survivor.Address), new RaftServer(new ServerId("lost"), "127.0.0.1:1")]));

        Assert.True(await LookAsync(Create(_servers[0]), new TaskCompletionSource().Task));
        Assert.True(_servers[0].Raft.Configuration.IsEmpty);
    }

    [Fact]
    public async Task A_server_that_is_about_to_found_a_cluster_without_looking_counts_as_one()
    {
        Create(_servers[2], hasJoinAddresses: false);

        Assert.True(await LookAsync(Create(_servers[0]), Task.CompletedTask));
    }

    [Fact]
    public async Task A_server_with_data_does_not_search()
    {
        await Create(_servers[0], hasJoinAddresses: false).StartAsync();

        Assert.False(await LookAsync(Create(_servers[0]), Task.FromException(new InvalidOperationException("it has searched"))));
    }

    [Fact]
    public async Task A_member_of_a_larger_cluster_leaves_bootstrap_mode_after_its_restart_too()
    {
        await _servers[0].Raft.BootstrapAsync(new RaftConfiguration(_servers.Select(server => new RaftServer(server.Id, server.Address))));

        Assert.True(await LookAsync(Create(_servers[0]), Task.FromException(new InvalidOperationException("it has searched"))));
    }

    [Fact]
    public async Task A_search_that_fails_founds_nothing()
    {
        await Assert.ThrowsAsync<IOException>(() => LookAsync(Create(_servers[0]), Task.FromException(new IOException())));

        Assert.True(_servers[0].Raft.Configuration.IsEmpty);
    }

    [Fact]
    public async Task A_silent_server_prevents_the_founding_until_gossip_reports_it_as_failed()
    {
        var time = new ManualTime();
        Member silent = MemberOf(_servers[1], port: 1);
        _members = Members.List(MemberOf(_servers[0]), silent);
        Task<bool> looking = LookAsync(Create(_servers[0], time: time), Task.CompletedTask);
        await Eventually.TrueAsync(() => time.Armed == 1, "it waits to ask again");
        Assert.True(_servers[0].Raft.Configuration.IsEmpty);

        _members = Members.List(MemberOf(_servers[0]), silent with { Status = MemberStatus.Failed });
        time.Advance(time.NextDue!.Value);

        Assert.False(await looking);
        await TestServer.LeaderAsync([_servers[0]]);
    }

    private static Task<bool> LookAsync(Founder founder, Task search) =>
        founder.LookAsync(search.WaitAsync, TestContext.Current.CancellationToken).InTimeAsync();

    private static Member MemberOf(TestServer server, int? port = null) =>
        Members.Server(server.Id.Value!, "127.0.0.1", id: server.Id.Value, port: port ?? IPEndPoint.Parse(server.Address).Port);

    private Founder Create(TestServer server, bool hasJoinAddresses = true, TimeProvider? time = null)
    {
        var options = new ConsulServerOptions
        {
            NodeName = server.Id.Value!,
            NodeId = server.Id.Value!,
            Datacenter = "dc1",
            RpcBind = IPEndPoint.Parse(server.Address),
            RpcAdvertise = IPEndPoint.Parse(server.Address),
            Memory = server.Memory,
            Loops = LoopOwner.Standalone(NullLogger.Instance, server.Time),
            Raft = new RaftHostOptions { Self = server.Id, Raft = new RaftOptions() },
            Bootstrap = true,
            HasJoinAddresses = hasJoinAddresses,
        };
        var founder = new Founder(
            options,
            server.Raft,
            Members.Gossip(_members) with { Lan = () => _members },
            new PeerQueries(server.Pool).AskAsync,
            time ?? server.Time,
            NullLogger<Founder>.Instance);
        server.AddFoundingReport = founder.AddReport;
        return founder;
    }
}
