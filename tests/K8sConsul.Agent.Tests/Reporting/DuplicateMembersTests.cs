using System.Net;
using K8sConsul.Agent.Reporting;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Tests.Reporting;

public sealed class DuplicateMembersTests
{
    private static readonly Member _holder = At(2, "web", "id-web");

    private readonly DuplicateMembers _duplicates;
    private Member[] _members = [_holder];
    private Member[]? _listedByClaimant;
    private bool _isHolderSuspect;
    private int _questions;

    public DuplicateMembersTests() =>
        _duplicates = new DuplicateMembers(() => MemberList.From(1, _members), _ => _isHolderSuspect, ReadMembersAsync);

    [Theory]
    [InlineData("web", "other", true, "the agent web at 10.0.0.3:8301 has the name of web at 10.0.0.2:8301")]
    [InlineData("web", "id-web", false, "the agent web at 10.0.0.3:8301 has the node ID of web at 10.0.0.2:8301")]
    [InlineData("copy", "ID-WEB", false, "the agent copy at 10.0.0.3:8301 has the node ID of web at 10.0.0.2:8301")]
    [InlineData("new", "other", true, null)]
    public async Task One_claim_is_reported_for_as_long_as_the_claimant_runs(string name, string id, bool listsItself, string? error)
    {
        Member claimant = At(3, name, id);
        _listedByClaimant = listsItself ? [claimant] : [];
        _duplicates.Take([_holder, claimant]);

        Assert.Null(await CheckAsync(times: 1));
        Assert.Equal(error, await CheckAsync(times: 1));
        Assert.Equal(error, await CheckAsync(times: 20));

        _listedByClaimant = null;
        Assert.Null(await CheckAsync(times: 3));
        await AssertForgottenAsync();
    }

    [Theory]
    [InlineData(MemberStatus.Left)]
    [InlineData(MemberStatus.Failed)]
    public async Task A_former_member_that_returns_as_a_copy_is_reported(MemberStatus former)
    {
        _members = [_holder, At(3, "copy", "id-copy") with { Status = former }];
        _listedByClaimant = [];
        _duplicates.Take([At(3, "copy", "id-web")]);

        Assert.Equal("the agent copy at 10.0.0.3:8301 has the node ID of web at 10.0.0.2:8301", await CheckAsync(times: 2));
    }

    [Fact]
    public async Task An_agent_that_moves_is_no_duplicate_of_its_previous_run()
    {
        Member moved = At(3, "web", "id-web");
        _listedByClaimant = [moved];
        _duplicates.Take([moved]);
        Assert.Null(await CheckAsync(times: 1));

        _isHolderSuspect = true;
        Assert.Null(await CheckAsync(times: 5));

        _members = [moved];
        Assert.Null(await CheckAsync(times: 1));
        await AssertForgottenAsync();
    }

    [Theory]
    [InlineData(3, "stranger", "other")]
    [InlineData(2, "web", "id-web")]
    public async Task An_old_address_that_leads_to_another_agent_or_to_the_holder_is_no_duplicate(int host, string name, string id)
    {
        _listedByClaimant = [At(host, name, id)];
        _duplicates.Take([At(3, "web", "id-web")]);

        Assert.Null(await CheckAsync(times: 2));
        await AssertForgottenAsync();
    }

    [Fact]
    public async Task The_number_of_claimants_that_are_asked_has_a_bound()
    {
        for (int host = 10; host < 100; host++)
        {
            _duplicates.Take([At(host, "web", "other")]);
        }

        await CheckAsync(times: 1);

        Assert.Equal(8, _questions);
    }

    private static Member At(int host, string name, string id) => new()
    {
        Name = name,
        Address = new MemberAddress(IPAddress.Parse($"10.0.0.{host}"), 8301),
        Tags = GossipTags.Empty.Add(ConsulTags.Identity, id),
        Status = MemberStatus.Alive,
    };

    private Task<IEnumerable<Member>?> ReadMembersAsync(MemberAddress peer, CancellationToken cancellationToken)
    {
        _questions++;
        return Task.FromResult<IEnumerable<Member>?>(_listedByClaimant);
    }

    private async Task<string?> CheckAsync(int times)
    {
        for (int i = 0; i < times; i++)
        {
            await _duplicates.CheckAsync(CancellationToken.None);
        }

        return _duplicates.FindError();
    }

    private async Task AssertForgottenAsync()
    {
        int before = _questions;
        await CheckAsync(times: 1);
        Assert.Equal(before, _questions);
    }
}
