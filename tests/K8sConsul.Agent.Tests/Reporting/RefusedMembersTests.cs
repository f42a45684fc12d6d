using System.Net;
using K8sConsul.Agent.Reporting;
using K8sConsul.Gossip;

using static K8sConsul.Agent.Tests.Server.Assessments.Samples;

namespace K8sConsul.Agent.Tests.Reporting;

public sealed class RefusedMembersTests
{
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(30);

    private readonly FakeTimeProvider _time = new();
    private readonly RefusedMembers _refused;
    private Member[] _members =
    [
        At("10.0.0.1", "left", MemberStatus.Left),
        At("10.0.0.2", "failed", MemberStatus.Failed),
        At("10.0.0.3", "replaced", MemberStatus.Left),
        At("10.0.0.3", "successor", MemberStatus.Alive),
    ];

    public RefusedMembersTests() => _refused = new RefusedMembers(() => MemberList.From(1, _members), _time);

    [Theory]
    [InlineData("10.0.0.1", "gossip refuses 10.0.0.1 (formerly left): wrong key")]
    [InlineData("::ffff:10.0.0.2", "gossip refuses 10.0.0.2 (formerly failed): wrong key")]
    [InlineData("10.0.0.3", null)]
    [InlineData("10.0.0.9", null)]
    public void Only_the_address_of_a_former_member_counts_and_only_if_it_tries_again(string address, string? error)
    {
        Refuse(address);
        Refuse(address);
        Assert.Null(_refused.FindError());

        _time.Advance(_retryInterval);
        Refuse(address);
        Assert.Equal(error, _refused.FindError());
    }

    [Fact]
    public void The_error_ends_when_the_member_is_back_or_has_given_up()
    {
        Refuse("10.0.0.1");
        Refuse("10.0.0.2");
        _time.Advance(_retryInterval);
        Refuse("10.0.0.1");
        Refuse("10.0.0.2");
        Assert.Contains("(formerly failed) and 1 more", _refused.FindError());

        _members = [_members[0], At("10.0.0.2", "failed", MemberStatus.Alive)];
        Assert.Contains("(formerly left):", _refused.FindError());

        _time.Advance(2 * _retryInterval);
        Assert.Null(_refused.FindError());
    }

    private static Member At(string address, string name, MemberStatus status) =>
        MemberNamed(name) with { Address = new MemberAddress(IPAddress.Parse(address), 8301), Status = status };

    private void Refuse(string address) => _refused.Take(new MemberAddress(IPAddress.Parse(address), 40000), "wrong key");
}
