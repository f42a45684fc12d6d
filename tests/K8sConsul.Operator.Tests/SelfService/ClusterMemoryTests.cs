using K8sConsul.Operator.SelfService;

namespace K8sConsul.Operator.Tests.SelfService;

public sealed class ClusterMemoryTests
{
    [Fact]
    public void Of_many_slow_prefixes_one_reconcile_retries_only_those_that_have_waited_longest()
    {
        var memory = new ClusterMemory(new NamedObjects(api: null!, TimeProvider.System));
        for (int second = 0; second < 20; second++)
        {
            memory.PausedPrefixes[$"{second}/"] = (DateTime.UnixEpoch.AddSeconds(second), KeyRules.TooLarge());
        }

        memory.Expire([], DateTime.UnixEpoch.AddHours(1));

        Assert.Equal(Enumerable.Range(8, 12), memory.PausedPrefixes.Values.Select(pause => pause.Until.Second).Order());
    }
}
