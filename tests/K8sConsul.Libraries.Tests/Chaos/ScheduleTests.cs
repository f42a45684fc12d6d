using K8sConsul.Chaos.Faults;

namespace K8sConsul.Chaos.Tests;

public sealed class ScheduleTests
{
    private const Facilities Everything =
        Facilities.Netem | Facilities.Faketime | Facilities.PreviousRelease | Facilities.ClientAgents | Facilities.Strace;

    [Fact]
    public void One_seed_is_one_schedule()
    {
        Assert.Equal(First(50, seed: 4), First(50, seed: 4));
        Assert.NotEqual(First(50, seed: 4), First(50, seed: 5));
    }

    [Fact]
    public void What_means_nothing_here_is_left_out_with_its_reason()
    {
        var schedule = new Schedule(new ChaosOptions(), Facilities.None);
        Assert.DoesNotContain(schedule.Possible, f => f.Name is "ring" or "slow-network");
        Assert.Contains(schedule.LeftOut, f => f is { Name: "slow-network", Why: "this kernel has no netem" });
        Assert.Contains(new Schedule(new ChaosOptions { Servers = 5 }, Facilities.Netem).Possible, f => f.Name == "slow-network");
    }

    [Fact]
    public void Only_what_is_wanted_happens()
    {
        var schedule = new Schedule(new ChaosOptions { Only = ["pause-leader"] }, Everything);
        Assert.Equal(
            ["pause-leader-shorter-than-lease", "pause-leader", "pause-leader-again-and-again"], schedule.Possible.Select(f => f.Name));
    }

    [Fact]
    public void Skipped_faults_do_not_happen()
    {
        var schedule = new Schedule(new ChaosOptions { Only = ["stray"], Skip = ["stray-previous"] }, Everything);
        Assert.Equal(["stray-lower-term", "stray-higher-term"], schedule.Possible.Select(f => f.Name));
    }

    [Theory]
    [InlineData("clock-ahead-leader", "libfaketime is not installed")]
    [InlineData("stray-previous-lower-term", "--previous is not given")]
    [InlineData("slow-disk-leader", "strace is not installed")]
    [InlineData("clone-client", "there is no client agent")]
    public void A_fault_names_what_it_lacks(string name, string why) =>
        Assert.Contains((name, why), new Schedule(new ChaosOptions(), Facilities.None).LeftOut);

    [Fact]
    public void Every_fault_happens_before_one_is_repeated()
    {
        var schedule = new Schedule(new ChaosOptions(), Everything);
        Assert.Distinct(schedule.Possible.Select(_ => schedule.Next().Fault.Name).ToList());
    }

    [Fact]
    public void A_fault_that_runs_alone_never_begins_within_another()
    {
        var schedule = new Schedule(new ChaosOptions { Only = ["packet-loss", "clone", "kill-all"] }, Everything);
        IEnumerable<Fault> inner = Enumerable.Range(0, 600).Select(_ => schedule.Next().Within).OfType<Fault>();
        Assert.Equal(["kill-all"], inner.Select(f => f.Name).Distinct());
    }

    private static List<string> First(int count, int seed)
    {
        var schedule = new Schedule(new ChaosOptions { Seed = seed }, Everything);
        var faults = Enumerable.Range(0, count).Select(_ => schedule.Next());
        return [.. faults.Select(n => $"{n.Fault.Name} {n.Duration} {n.Calm} {n.Draw} {n.Within?.Name}")];
    }
}
