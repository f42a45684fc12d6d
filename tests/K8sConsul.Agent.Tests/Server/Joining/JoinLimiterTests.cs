using System.Net;
using K8sConsul.Server.Joining;

namespace K8sConsul.Server.Tests.Joining;

public sealed class JoinLimiterTests
{
    private static readonly IPAddress _one = IPAddress.Parse("192.0.2.1");
    private static readonly IPAddress _other = IPAddress.Parse("192.0.2.2");

    private readonly FakeTimeProvider _time = new();
    private readonly JoinLimiter _limiter;

    public JoinLimiterTests() => _limiter = new JoinLimiter(_time);

    [Fact]
    public void An_address_that_keeps_failing_leaves_the_rest_to_others()
    {
        Assert.Equal(JoinLimiter.FailureBurst, Admitted(_one, 1000));
        Assert.Equal(JoinLimiter.Burst - JoinLimiter.FailureBurst, Admitted(_other, 1000));

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(1, Admitted(_one, 1000));
        Assert.Equal(JoinLimiter.RequestsPerSecond - 1, Admitted(_other, 1000));
    }

    [Fact]
    public void Machines_that_join_from_one_address_meet_only_the_common_limit()
    {
        Assert.Equal(50, Admitted(_one, 50));
        for (int joined = 0; joined < 50; joined++)
        {
            _limiter.Refund(_one);
        }

        Assert.Equal(JoinLimiter.Burst - 50, Admitted(_one, 1000));
    }

    [Fact]
    public void A_pause_restores_the_allowance_and_no_more()
    {
        Assert.Equal(JoinLimiter.FailureBurst, Admitted(_one, 1000));

        _time.Advance(TimeSpan.FromDays(1));

        Assert.Equal(JoinLimiter.FailureBurst, Admitted(_one, 1000));
    }

    private int Admitted(IPAddress sender, int requests) => Enumerable.Range(0, requests).Count(_ => _limiter.TryAdmit(sender));
}
