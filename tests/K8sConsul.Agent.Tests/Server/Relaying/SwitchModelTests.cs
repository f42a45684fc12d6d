namespace K8sConsul.Server.Tests.Relaying;

public sealed class SwitchModelTests
{
    private const int Steps = 1000;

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

        Assert.InRange(switches, Seeds.Count(), int.MaxValue);
    }

    [Fact]
    public void Without_faults_a_switch_fails_no_write() => Assert.All(Seeds.Take(100), seed =>
    {
        SwitchModel model = new SwitchModel(seed).Run(Steps);
        Assert.Equal((false, 0, true), (model.HasLostWrite, model.RefusedWrites, model.Switches >= 2));
    });

    [Fact]
    public void The_model_finds_a_leader_that_acknowledges_without_confirming_the_stage() =>
        Assert.Contains(Seeds, seed => new SwitchModel(seed) { HasFaults = true, SkipsConfirmation = true }.Run(Steps).HasLostWrite);
}
