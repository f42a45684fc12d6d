using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests;

public sealed class LoadBalancerTests
{
    private readonly Backend _light = new("a");
    private readonly Backend _heavy = new("b");

    [Theory]
    [InlineData("round_robin", 0)]
    [InlineData("random", 100)]
    [InlineData("ring_hash", 100)]
    [InlineData("least_request", 5)]
    public void Every_policy_follows_the_weights(string policy, int tolerance) =>
        Assert.InRange(Picks(Create(new()), policy).Count(backend => backend == _light), 1000 - tolerance, 1000 + tolerance);

    [Fact]
    public void A_new_backend_moves_keys_only_to_itself()
    {
        LoadBalancer<Backend> balancer = Create(new());
        Backend?[] before = Picks(balancer, "maglev");
        var added = new Backend("c");

        balancer.Update([(added, 1), (_heavy, 3), (_light, 1)]);

        Assert.Equal([added], Picks(balancer, "maglev").Where((backend, i) => backend != before[i]).Distinct());
    }

    [Theory]
    [InlineData(10, 100, 1)]
    [InlineData(100, 100, 2)]
    [InlineData(100, 0, 0)]
    public void Ejection_keeps_to_its_percentages(int maximum, int enforcing, int ejected)
    {
        LoadBalancer<Backend> balancer = Create(new() { FailuresMax = 1, EjectedPercentMax = maximum, EnforcingPercent = enforcing });

        Assert.Equal(ejected, new[] { _light, _heavy }.Count(backend => balancer.Report(backend, failed: true) is not null));
        Assert.NotNull(balancer.Pick(config: null, hash: null, excluded: null, includeEjected: true));
    }

    private static Backend?[] Picks(LoadBalancer<Backend> balancer, string policy)
    {
        var config = new LoadBalancerConfig { Policy = policy };
        return [.. Enumerable.Range(0, 4000)
            .Select(i => balancer.Pick(config, config.IsHashBased ? (ulong)i : null, [], includeEjected: false))];
    }

    private LoadBalancer<Backend> Create(OutlierPolicy outliers)
    {
        var balancer = new LoadBalancer<Backend>(outliers, new ManualTime(), new Random(1));
        balancer.Update([(_light, 1), (_heavy, 3)]);
        return balancer;
    }
}
