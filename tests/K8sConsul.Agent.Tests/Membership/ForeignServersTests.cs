using System.Net;
using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;
using K8sConsul.Server.Rpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Membership;

public sealed class ForeignServersTests
{
    private readonly ForeignServers _servers;
    private int _probes;

    public ForeignServersTests()
    {
        _servers = new ForeignServers((server, _) => ProbeAsync(server.Name), TimeProvider.System, NullLogger.Instance)
        {
            Datacenter = "dc1",
        };
    }

    [Theory]
    [InlineData("HashiCorp", true)]
    [InlineData("Unknown Unknown HashiCorp", true)]
    [InlineData("HashiCorp Other HashiCorp", true)]
    [InlineData("HashiCorp Other", false)]
    [InlineData("Unknown", false)]
    [InlineData("Hanging Other", false)]
    public async Task A_pool_is_refused_if_most_responding_servers_are_foreign(string responses, bool isRefused)
    {
        string? refusal = await _servers.RefusePoolAsync(responses.Split(' ').Select(name => ServerNamed(name, "1.8.7:"))).InTimeAsync();

        Assert.Equal(isRefused, refusal is not null);
    }

    [Theory]
    [InlineData("Other", "1.22.0:", 0)]
    [InlineData("Other", "1.8.7:", 1)]
    [InlineData("HashiCorp", "1.22.0:a1b2c3d4", 1)]
    [InlineData("Unknown", "1.8.7:", 2)]
    public async Task Only_servers_in_doubt_are_probed(string response, string build, int probes)
    {
        Member server = ServerNamed(response, build);
        await _servers.IsForeignAsync(server);

        Assert.Equal(response == "HashiCorp", await _servers.IsForeignAsync(server));
        Assert.Equal((response == "HashiCorp", probes), (_servers.IsForeign(server), _probes));
    }

    [Fact]
    public async Task A_silent_server_stays_visible_but_is_not_taken_for_ours()
    {
        var pool = MemberList.From(1, "HashiCorp Other Unknown".Split(' ').Select(name => ServerNamed(name, "1.8.7:")));
        Assert.Same(pool, _servers.Without(pool));

        Assert.Equal(["Other"], (await _servers.WithoutDoubtfulAsync(pool)).All.Select(member => member.Name));
        Assert.Equal(["Other", "Unknown"], _servers.Without(pool).All.Select(member => member.Name));
        Assert.Same(_servers.Without(pool), _servers.Without(pool));
    }

    [Fact]
    public async Task A_pool_with_a_relaying_server_is_admitted_without_probes_also_while_that_is_down()
    {
        Member ours = ServerNamed("Other", "1.22.0:");
        Member theirs = ServerNamed("HashiCorp", "1.8.7:");

        Assert.Null(await _servers.RefusePoolAsync([theirs, theirs, ours with { Tags = ours.Tags.Add(ConsulTags.MigrationTag, "1") }]));
        Assert.Null(await _servers.RefusePoolAsync([theirs]));
        Assert.Equal((true, false, 0), (_servers.IsForeign(theirs), _servers.IsForeign(ours), _probes));
    }

    /// <summary>A server's name is its response.</summary>
    private Task<RpcProtocol> ProbeAsync(string name)
    {
        _probes++;
        return Enum.TryParse(name, out RpcProtocol protocol) ? Task.FromResult(protocol) : new TaskCompletionSource<RpcProtocol>().Task;
    }

    private static Member ServerNamed(string name, string build) => new()
    {
        Name = name,
        Address = new MemberAddress(IPAddress.Loopback, 1),
        Status = MemberStatus.Alive,
        Tags = new ConsulTags { Datacenter = "dc1", NodeId = name, Build = build }
            .ForServer(2, bootstrap: false, expect: 0, wanJoinPort: 0),
    };
}
