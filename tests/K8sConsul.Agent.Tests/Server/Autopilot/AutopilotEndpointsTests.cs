using K8sConsul.Clustering.Autopilot;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Autopilot;

namespace K8sConsul.Server.Tests.Autopilot;

public sealed class AutopilotEndpointsTests
{
    [Theory]
    [InlineData(true, 64, "0s")]
    [InlineData(false, 64, "64ms")]
    [InlineData(true, null, "-1ns")]
    [InlineData(false, null, "-1ns")]
    public void Only_a_follower_shows_the_age_of_its_data_as_its_last_contact(bool isLeader, int? ageMs, string expected)
    {
        var stats = new ServerStats(ageMs is { } age ? TimeSpan.FromMilliseconds(age) : null, LastEntry: default);
        var server = new ServerHealth(
            new ServerId("s1"), "s1", "s1:8300", MemberStatus.Alive, Version: string.Empty, isLeader, IsVoter: true, stats,
            IsHealthy: true, StableSince: null, StableAt: TimeSpan.Zero, WantsVote: true);

        Assert.Equal(expected, AutopilotEndpoints.LastContactOf(server).ToString());
    }
}
