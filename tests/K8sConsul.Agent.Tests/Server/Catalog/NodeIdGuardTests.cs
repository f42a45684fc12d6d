using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.Timing;

namespace K8sConsul.Server.Tests.Catalog;

/// <summary>The catalog has the node of the agent <c>app</c> at 10.0.1.1.</summary>
public sealed class NodeIdGuardTests
{
    private const string Id = "aaaaaaaa-1111-1111-1111-111111111111";
    private const string InUse = "in use by the running agent app at 10.0.1.1:8301";

    private static readonly Member _holder = Members.Client("app", "10.0.1.1", id: Id);

    private readonly StoreLog _log = new();
    private readonly ManualTime _time = new();
    private readonly ChangeSignal _changed = new();
    private readonly CatalogWriter _writer;
    private ServerGossip _gossip = Members.Gossip(Members.List(_holder));

    public NodeIdGuardTests()
    {
        _log.Apply(Register("app", "10.0.1.1"));
        ServerGossip gossip = _gossip with
        {
            Lan = () => _gossip.Lan(),
            Suspects = () => _gossip.Suspects(),
            NextMembersAsync = () => _changed.Next,
        };
        _writer = new CatalogWriter(_log.Store, _log, new NodeIdGuard(_log.Store, gossip, _time));
    }

    [Theory]
    [InlineData("copy", "10.0.1.2", Id)]
    [InlineData("copy", "10.0.1.1", Id)]
    [InlineData("copy", "", Id)]
    [InlineData("app", "10.0.1.2", Id)]
    [InlineData("APP", "host.example", Id)]
    [InlineData("copy", "10.0.1.2", "AAAAAAAA-1111-1111-1111-111111111111")]
    public async Task No_write_that_takes_the_id_of_a_running_agent_is_proposed(string name, string address, string id)
    {
        RegisterCommand register = Register(name, address, id);
        Assert.Contains(InUse, (await WriteAsync(register)).Refused, StringComparison.Ordinal);
        Assert.Contains(InUse, (await WriteAsync(register with { SkipNodeUpdate = true })).Refused, StringComparison.Ordinal);
        foreach (string verb in new[] { CatalogVerb.Set, CatalogVerb.Cas })
        {
            var txn = new TxnCommand([new TxnNodeOperation(CatalogVerb.Get, register.Node), new TxnNodeOperation(verb, register.Node)]);
            TxnError error = Assert.Single((await WriteAsync(txn)).Errors);
            Assert.Equal(1, error.OpIndex);
            Assert.Contains(InUse, error.What, StringComparison.Ordinal);
        }

        Assert.Single(_log.Applied);
    }

    [Theory]
    [InlineData("app", "10.0.1.1", Id)]
    [InlineData("app", "::ffff:10.0.1.1", Id)]
    [InlineData("app", "", Id)]
    [InlineData("app", "10.0.1.2", "")]
    [InlineData("outside", "10.0.1.1", "bbbbbbbb-1111-1111-1111-111111111111")]
    public async Task Writes_about_the_agent_itself_and_about_other_nodes_pass(string name, string address, string id) =>
        Assert.Null((await WriteAsync(Register(name, address, id) with { SkipNodeUpdate = true })).Refused);

    [Theory]
    [InlineData("external")]
    [InlineData("failed")]
    [InlineData("leaving")]
    [InlineData("restarting")]
    public async Task A_node_without_a_running_agent_is_renamed_at_once(string holder)
    {
        Tell(holder switch
        {
            "external" => Members.Client("other", "10.0.1.1"),
            "failed" => _holder with { Status = MemberStatus.Failed },
            "leaving" => _holder with { Status = MemberStatus.Leaving },
            _ => _holder with { Tags = RestartTags.Announce(_holder, TimeSpan.Zero, DateTimeOffset.UnixEpoch) },
        });

        Assert.Null((await WriteAsync(Register("renamed", "10.0.1.2"))).Refused);
        Assert.Equal("renamed", _log.Store.Current.NodeById(Id)!.Node);
    }

    [Theory]
    [InlineData(MemberStatus.Failed, "renamed")]
    [InlineData(MemberStatus.Alive, "app")]
    public async Task A_write_waits_for_the_end_of_a_suspicion(MemberStatus verdict, string expected)
    {
        Tell(_holder, "app");
        Task<CommandResult> write = WriteAsync(Register("renamed", "10.0.1.2"));
        Assert.False(write.IsCompleted);

        Tell(_holder with { Status = verdict });
        await write.InTimeAsync();
        Assert.Equal(expected, _log.Store.Current.NodeById(Id)!.Node);
    }

    [Fact]
    public async Task A_write_is_refused_when_the_suspicion_lasts_too_long()
    {
        Tell(_holder, "app");
        Task<CommandResult> write = WriteAsync(Register("renamed", "10.0.1.2"));
        _time.Advance(NodeIdGuard.WaitMax);

        await write.InTimeAsync();
        Assert.Contains(InUse, (await write).Refused, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_without_rights_on_the_holder_is_not_told_its_address()
    {
        ApiRefusedException denied = await Assert.ThrowsAsync<ApiRefusedException>(
            () => WriteAsync(Register("copy", "10.0.1.2"), writable: "copy"));
        Assert.Equal(403, denied.Status);
    }

    private static RegisterCommand Register(string name, string address, string id = Id) =>
        new() { Node = new NodeRecord { Id = id, Node = name, Address = address } };

    private void Tell(Member member, params string[] suspects)
    {
        _gossip = Members.Gossip(Members.List(member), suspects);
        _changed.Set();
    }

    private async Task<CommandResult> WriteAsync(StateCommand command, string? writable = null) => await _writer.WriteAsync(
        Authorizer.Compile([AclRule.One(AclResource.Node, writable ?? "app", AclAccess.Write)], allowsByDefault: writable is null, "test"),
        command,
        authorizer =>
        {
            if (command is RegisterCommand register)
            {
                authorizer.Register(register);
            }

            return [];
        },
        TestContext.Current.CancellationToken);
}
