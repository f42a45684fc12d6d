namespace K8sConsul.Tidy.Tests;

/// <summary>If a fake clock advances in a polling loop, a slow machine sees more time pass. This rule applies to all tiers.</summary>
public sealed class PolledClockTests
{
    private static readonly Dictionary<string, string> _exceptions = new()
    {
        ["Testing/ManualTime.cs"] = "It advances only to a timer that it has seen armed.",
        ["Agent.Tests/Support/IdleClock.cs"] = "It advances only while all other threads sleep.",
        ["EndToEnd.Tests/Chart/ControllerInstallation.cs"] = "Tier Full. The controllers follow a real API server and a real agent.",
        ["EndToEnd.Tests/Chart/GatewayApiTests.cs"] = "Tier Full. The controller follows a real API server.",
    };

    [Fact]
    public void No_fake_clock_advances_in_a_polling_loop() => TestSource.AssertOnlyExceptions(
        TestSource.All.GroupBy(source => source.Project).SelectMany(project => PolledClocks.Find([.. project])),
        _exceptions,
        "Use ManualTime: AdvanceWhenArmedAsync for one timer, AdvanceThroughTimersAsync for a chain, or SkipPausesAsync for a loop.");

    [Theory]
    [InlineData("await Eventually.TrueAsync(() => { time.Advance(step); return done; }, what);", true)]
    [InlineData("await Eventually.GetAsync(what, () => { time.SetUtcNow(later); return Ask(); });", true)]
    [InlineData("await agent.UntilAsync(what, () => { time.Advance(step); return Ask(); });", true)]
    [InlineData("await Eventually.TrueAsync(Step, what); bool Step() { time.Advance(step); return done; }", true)]
    [InlineData("await Eventually.TrueAsync(() => Ask(), what); bool Ask() => Pass(); bool Pass() => time.Advance(step);", true)]
    [InlineData("while (!done) { time.Advance(step); await Task.Yield(); }", true)]
    [InlineData("do { time.Advance(step); Thread.Sleep(1); } while (!done);", true)]
    [InlineData("for (int i = 0; i < 3; i++) { time.Advance(step); await Task.WhenAny(task, Task.Delay(20)); }", true)]
    [InlineData("while (!task.IsCompleted) { time.Advance(step); }", true)]
    [InlineData("await Eventually.TrueAsync(() => time.Armed == 1, what); time.Advance(step);", false)]
    [InlineData("await time.AdvanceWhenArmedAsync(step); await Eventually.TrueAsync(() => done, what);", false)]
    [InlineData("await time.SkipPausesAsync(step, () => done, what);", false)]
    [InlineData("for (int i = 0; i < 3; i++) { await Eventually.TrueAsync(() => time.Armed == 1, what); time.Advance(step); }", false)]
    [InlineData("foreach (int i in all) { while (time.Armed == 0) { await Task.Yield(); } time.Advance(step); }", false)]
    [InlineData("int rounds = RoundsUntilEjected(() => time.Advance(step));", false)]
    [InlineData("await RunAsync(async () => { time.Advance(step); await Eventually.TrueAsync(() => done, what); });", false)]
    public void Only_steps_whose_number_depends_on_the_machine_are_found(string code, bool isFound) =>
        Assert.Equal(isFound, PolledClocks.Find([Test(code)]).Any());

    [Theory]
    [InlineData("class Rig { public bool Step() => time.Advance(step); }", true)]
    [InlineData("abstract class Base { protected bool Step() => time.Advance(step); }", true)]
    [InlineData("class Rig { public bool Step() => done; public void Pass() => time.Advance(step); }", false)]
    [InlineData("class Unrelated { public bool Step() => time.Advance(step); }", false)]
    public void A_step_in_a_fixture_is_found(string fixture, bool isFound) => Assert.Equal(
        isFound, PolledClocks.Find([new("B.cs", fixture), Test("Rig rig; await Eventually.TrueAsync(() => rig.Step(), what);")]).Any());

    private static TestSource Test(string code) => new("A.cs", $"class A {{ async Task M() {{ {code} }} }}");
}
