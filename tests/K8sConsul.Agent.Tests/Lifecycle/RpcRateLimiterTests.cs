using K8sConsul.Server.Rpc;

namespace K8sConsul.Agent.Tests.Lifecycle;

public sealed class RpcRateLimiterTests
{
    [Fact]
    public void A_burst_is_allowed_and_then_so_many_a_second()
    {
        var time = new ManualTime();
        var pace = new RpcRateLimiter(time);
        Assert.Equal([true, true, true, false, false], Take(5));
        time.Advance(TimeSpan.FromSeconds(0.5));
        Assert.Equal([true, false], Take(2));
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal([true, true, true, false], Take(4));
        Assert.True(pace.TryTake(double.PositiveInfinity, 0));

        bool[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => pace.TryTake(rate: 2, burst: 3))];
    }
}
