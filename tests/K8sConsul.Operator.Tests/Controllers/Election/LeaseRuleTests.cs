using k8s.Models;
using K8sConsul.Controllers.Election;

namespace K8sConsul.Controllers.Tests.Election;

public sealed class LeaseRuleTests
{
    private static readonly DateTime Before = new(2026, 3, 1, 11, 0, 0, DateTimeKind.Utc);
    private static readonly DateTime Now = new(2026, 3, 1, 12, 0, 0, DateTimeKind.Utc);

    [Theory]
    [InlineData("me", 15, 0, true, 3)] // Renewed.
    [InlineData("me", 15, 99, true, 3)] // Late, and nobody else took it.
    [InlineData("", 1, 0, true, 4)] // Released.
    [InlineData(null, null, 0, true, 4)]
    [InlineData("other", 15, 14.9, false, 0)]
    [InlineData("other", 15, 15, true, 4)]
    [InlineData("other", 40, 39, false, 0)] // The holder says how long its lease holds.
    [InlineData("other", 40, 40, true, 4)]
    [InlineData("other", null, 14.9, false, 0)]
    [InlineData("other", null, 15, true, 4)]
    public void A_lease_is_taken_when_it_is_free_or_its_own(string? holder, int? duration, double unchanged, bool isTaken, int transitions)
    {
        var current = new V1LeaseSpec { HolderIdentity = holder, LeaseDurationSeconds = duration, AcquireTime = Before, RenewTime = Before, LeaseTransitions = 3 };
        V1LeaseSpec? claim = LeaseRule.Claim(current, "me", TimeSpan.FromSeconds(unchanged), Now);
        Assert.Equal(isTaken, claim is not null);
        if (claim is not null)
        {
            Assert.Equal(("me", 15, transitions), (claim.HolderIdentity, claim.LeaseDurationSeconds, claim.LeaseTransitions));
            Assert.Equal((holder == "me" ? Before : Now, Now), (claim.AcquireTime, claim.RenewTime));
        }
    }

    [Fact]
    public void The_first_lease_has_no_transition() => Assert.Equal(0, LeaseRule.Claim(null, "me", TimeSpan.Zero, Now)!.LeaseTransitions);

    [Fact]
    public void A_holder_gives_up_before_another_may_begin_even_if_it_notices_one_retry_late() =>
        Assert.True(LeaseRule.RenewDeadline + LeaseRule.Retry < LeaseRule.Duration);
}
