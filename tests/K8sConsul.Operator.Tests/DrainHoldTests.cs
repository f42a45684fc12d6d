using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

public sealed class DrainHoldTests
{
    /// <param name="peers">A letter for each server: a healthy voter, a sick voter, a new server without a vote, or no peer.</param>
    /// <param name="exempt">Null: no hold.</param>
    [Theory]
    [InlineData("vvv", 1, null)]
    [InlineData("vvn", 0, "s-2")]
    [InlineData("v-v", 0, "s-1")]
    [InlineData("svv", 0, "s-0")]
    [InlineData("vss", 0, "")]
    [InlineData("vsn", 0, "s-2")]
    [InlineData("vvvsn", 0, "s-3 s-4")]
    [InlineData("vvvvn", 1, null)]
    [InlineData("vv", 0, null)]
    public void Only_the_servers_that_the_quorum_needs_are_held(string peers, int tolerance, string? exempt)
    {
        DrainHold? hold = DrainHold.Of(new ServerSet(Servers(peers, tolerance)), new Rest());

        Assert.Equal(exempt?.Split(' ', StringSplitOptions.RemoveEmptyEntries), hold?.Exempt);
    }

    [Fact]
    public void A_hold_begins_before_a_server_is_replaced() =>
        Assert.NotNull(DrainHold.Of(new ServerSet(Servers("vvv", tolerance: 1)), new ReplaceServer("s-1", "1", "1", "data-s-1")));

    [Theory]
    [InlineData(0, true)]
    [InlineData(59, true)]
    [InlineData(60, false)]
    public void Without_a_leader_drains_wait_for_a_minute(int seconds, bool isHeld)
    {
        Observed observed = Servers("vvv", tolerance: 1) with { Consensus = null, LeaderlessFor = TimeSpan.FromSeconds(seconds) };

        Assert.Equal(isHeld, DrainHold.Of(new ServerSet(observed), new Rest()) is { Exempt: [] });
    }

    [Fact]
    public void A_read_replica_on_a_machine_is_not_waited_for()
    {
        Observed observed = Servers("vvvn", tolerance: 1);

        Assert.Equal("s-3", new ServerSet(observed).WithoutVote?.Name);
        Assert.Null(new ServerSet(observed with { Replicas = 3, Pods = [.. observed.Pods.Take(3)] }).WithoutVote);
    }

    private static Observed Servers(string peers, int tolerance) => new()
    {
        IsBootstrapped = true,
        Replicas = peers.Length,
        Pods = [.. peers.Select(static (_, number) => new ServerPod { Number = number, Name = $"s-{number}", IsReady = true })],
        Consensus = new Consensus
        {
            FailureTolerance = tolerance,
            Peers =
            [
                .. peers.Index().Where(static peer => peer.Item != '-')
                    .Select(static peer => new Peer { Name = $"s-{peer.Index}", IsVoter = peer.Item != 'n', IsHealthy = peer.Item != 's' }),
            ],
        },
    };
}
