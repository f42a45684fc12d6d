namespace K8sConsul.Cli.Tests.Migration;

public sealed class SwitchModelTests
{
    private const int Steps = 1000;
    private const int SeedsWithLocks = 200;

    private static IEnumerable<ulong> Seeds => Enumerable.Range(1, 1000).Select(seed => (ulong)seed);

    [Fact]
    [Searched]
    public void No_acknowledged_write_is_lost_and_every_hold_ends_whatever_crashes()
    {
        int switches = 0;
        foreach (ulong seed in FreshSeed.RangeOr(1, count: 1000))
        {
            SwitchModel model = new SwitchModel(seed) { HasFaults = true }.Run(Steps);
            Assert.False(model.HasLostWrite, $"seed {seed} loses a write");
            Assert.True(model.EndsHoldByItself(), $"seed {seed} holds writes for ever");
            switches += model.Switches;
        }

        SeedCoverage.AtLeast(switches, Seeds.Count());
    }

    [Fact]
    [Searched]
    public void A_lock_never_has_two_holders_and_keeps_its_delay_and_no_expiry_cancels_a_switch()
    {
        int switches = 0;
        int commitsWithExpiry = 0;
        foreach (ulong seed in FreshSeed.RangeOr(1, count: SeedsWithLocks))
        {
            SwitchModel model = new SwitchModel(seed) { HasFaults = true }.WithPrograms().Run(Steps);
            ModelPrograms programs = model.Programs!;
            Assert.False(programs.HasHadTwoHolders, $"seed {seed} gives a lock two holders");
            Assert.False(programs.HasSkippedDelay, $"seed {seed} skips a lock delay");
            Assert.False(model.HasLostWrite, $"seed {seed} loses a write");

            // A program that writes directly has a session, and so has stopped the switch earlier.
            Assert.True(programs.Cancellations == 0, $"seed {seed} takes an expiry for a write");
            switches += model.Switches;
            commitsWithExpiry += programs.CommitsWithExpiry;
        }

        SeedCoverage.AtLeast(switches, SeedsWithLocks / 2);
        SeedCoverage.AtLeast(commitsWithExpiry, 1);
    }

    [Fact]
    public void Locks_are_as_safe_with_other_TTLs_and_with_plain_writes()
    {
        int switches = 0;
        foreach (ulong seed in Seeds.Take(SeedsWithLocks))
        {
            SwitchModel model = new SwitchModel(seed) { HasFaults = true }.WithPrograms(isVaried: true).Run(Steps);
            ModelPrograms programs = model.Programs!;
            Assert.False(programs.HasHadTwoHolders, $"seed {seed} gives a lock two holders");
            Assert.False(programs.HasSkippedDelay, $"seed {seed} skips a lock delay");
            Assert.True(programs.Cancellations == 0, $"seed {seed} takes an expiry for a write");
            switches += model.Switches;
        }

        Assert.InRange(switches, SeedsWithLocks / 10, int.MaxValue);
    }

    [Fact]
    public void The_model_finds_a_switch_that_trusts_sessions_whose_renewals_it_has_not_seen() =>
        Assert.Contains(RunsWith(PlantedFault.TrustsUnseenSessions), programs => programs.HasHadTwoHolders);

    [Fact]
    public void The_model_finds_a_switch_that_trusts_a_waiting_session_with_a_long_TTL() =>
        Assert.Contains(RunsWith(PlantedFault.IgnoresLosses, isVaried: true), programs => programs.HasHadTwoHolders);

    [Fact]
    public void The_model_finds_a_switch_that_forgets_a_client_that_is_off() =>
        Assert.Contains(RunsWith(PlantedFault.ForgetsClientsThatAreOff), programs => programs.HasHadTwoHolders);

    [Fact]
    public void The_model_finds_a_switch_that_drops_a_lock_delay() =>
        Assert.Contains(RunsWith(PlantedFault.DropsLockDelays), programs => programs.HasSkippedDelay);

    [Fact]
    public void Without_faults_a_switch_fails_no_write() => Assert.All(Seeds.Take(100), seed =>
    {
        SwitchModel model = new SwitchModel(seed).Run(Steps);
        Assert.Equal((false, 0, true), (model.HasLostWrite, model.RefusedWrites, model.Switches >= 2));
    });

    [Fact]
    public void The_model_finds_a_leader_that_acknowledges_without_confirming_the_stage() =>
        Assert.Contains(Seeds, seed => new SwitchModel(seed) { HasFaults = true, SkipsConfirmation = true }.Run(Steps).HasLostWrite);

    private static IEnumerable<ModelPrograms> RunsWith(PlantedFault fault, bool isVaried = false) => Seeds.Take(SeedsWithLocks)
        .Select(seed => new SwitchModel(seed) { HasFaults = true }.WithPrograms(fault, isVaried).Run(Steps).Programs!);
}
