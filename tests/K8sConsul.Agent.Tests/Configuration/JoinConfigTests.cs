using K8sConsul.Agent.Configuration;

namespace K8sConsul.Agent.Tests.Configuration;

public sealed class JoinConfigTests
{
    [Theory]
    [InlineData("", true, true)]
    [InlineData("retry_max = 0", true, true)]
    [InlineData("retry_max = 3", false, true)]
    [InlineData("retry_interval = \"30s\"", false, true)]
    [InlineData("retry_max_wan = 3", true, false)]
    [InlineData("retry_interval_wan = \"30s\"", true, false)]
    public void Pauses_begin_short_unless_the_interval_or_a_limit_is_set(string setting, bool lan, bool wan)
    {
        ConfigOutcome outcome = new ConfigLoader(FakeHost.Usual()).Load(
            new ConfigInputs { HclFragments = ["data_dir = \"d\" bind_addr = \"127.0.0.1\" " + setting] });

        Assert.True(outcome.Config is not null, outcome.Error);
        JoinConfig join = outcome.Config.Join;
        Assert.Equal((lan, wan), (join.ShortPausesLan, join.ShortPausesWan));
        Assert.Equal((TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(30)), (join.RetryIntervalLan, join.RetryIntervalWan));
    }
}
