using K8sConsul.Operator.Planning;
using TlsMember = K8sConsul.Operator.Planning.StageMember<K8sConsul.Operator.Planning.TlsStage>;

namespace K8sConsul.Operator.Tests;

/// <summary>TLS is turned on and off while the members of a cluster restart one after the other.</summary>
public sealed class TlsPlanTests
{
    private static readonly TlsMember s_away = new(TlsStage.Off, IsReady: false, IsAway: true);

    [Theory]
    [InlineData(TlsStage.VerifyIncoming, TlsStage.Off, TlsStage.Certificates)]
    [InlineData(TlsStage.VerifyIncoming, TlsStage.Certificates, TlsStage.VerifyOutgoing)]
    [InlineData(TlsStage.VerifyIncoming, TlsStage.VerifyOutgoing, TlsStage.VerifyIncoming)]
    [InlineData(TlsStage.VerifyIncoming, TlsStage.VerifyIncoming, TlsStage.VerifyIncoming)]
    [InlineData(TlsStage.Off, TlsStage.VerifyIncoming, TlsStage.VerifyOutgoing)]
    [InlineData(TlsStage.Off, TlsStage.Certificates, TlsStage.Off)]
    [InlineData(TlsStage.Certificates, TlsStage.VerifyIncoming, TlsStage.VerifyOutgoing)]
    public void The_next_stage_follows_when_all_have_the_present_one(TlsStage wanted, TlsStage present, TlsStage expected)
    {
        var member = new TlsMember(present, IsReady: true, IsAway: false);
        Assert.Equal(expected, StagePlan.Next(wanted, present, isAtRest: true, [member, member, s_away]));
        Assert.Equal(present, StagePlan.Next(wanted, present, isAtRest: false, [member]));
        Assert.Equal(present, StagePlan.Next(wanted, present, isAtRest: true, [member, member with { IsReady = false }]));
    }

    /// <summary>The user changes the mind in the middle, and any member may restart at any time.</summary>
    [Fact]
    [Searched]
    public void Every_member_can_always_connect_to_every_server()
    {
        foreach (int seed in FreshSeed.RangeOr(0, count: 500))
        {
            var random = new Random(seed);
            TlsStage present = TlsStage.Off;
            TlsStage[] members = new TlsStage[5];
            for (int turn = 0; turn < 300; turn++)
            {
                TlsStage wanted = turn < 150 ? (TlsStage)random.Next(4) : TlsStage.VerifyIncoming;
                present = StagePlan.Next(
                    wanted, present, isAtRest: true, [.. members.Select(stage => new TlsMember(stage, random.Next(4) > 0, IsAway: false))]);
                members[random.Next(members.Length)] = present;
                Assert.True(members.All(from => members.All(to => CanConnect(from, to))), $"seed {seed}, turn {turn}: {string.Join(' ', members)}");
            }

            Assert.All(members, stage => Assert.Equal(TlsStage.VerifyIncoming, stage));
        }
    }

    /// <summary>What verify_outgoing of one and verify_incoming of the other mean.</summary>
    private static bool CanConnect(TlsStage from, TlsStage to) =>
        from >= TlsStage.VerifyOutgoing ? to >= TlsStage.Certificates : to < TlsStage.VerifyIncoming;
}
