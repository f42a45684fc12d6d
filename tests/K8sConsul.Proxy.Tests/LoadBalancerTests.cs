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

    [Fact]
    public void Fixed_rules_keep_their_former_limit_of_ejections()
    {
        Assert.Null(new OutlierPolicy().EjectedPercentMax);
        Assert.Equal(10, new OutlierPolicy { FailuresMax = 3 }.EjectedPercentMax);
        Assert.Equal(10, new OutlierPolicy { BaseEjectionTime = TimeSpan.FromSeconds(30) }.EjectedPercentMax);
    }

    [Theory]
    [InlineData(10, 100, 1)]
    [InlineData(100, 100, 2)]
    [InlineData(100, 0, 0)]
    public void Ejection_keeps_to_its_percentages(int maximum, int enforcing, int ejected)
    {
        LoadBalancer<Backend> balancer = Create(new() { FailuresMax = 1, EjectedPercentMax = maximum, EnforcingPercent = enforcing });

        balancer.NoteFailure(_light, default, "refused");
        balancer.NoteFailure(_heavy, default, "refused");

        Assert.Equal(ejected, balancer.Inspect().Count(state => state.EjectedFor > TimeSpan.Zero));
        Assert.NotNull(balancer.Pick(config: null, hash: null, excluded: null, includeEjected: true));
    }

    // Each group is the available and the listed instances of the caller's zone, its region and the rest.
    [Theory]
    [InlineData("1/1 5/5 5/5", 100, 0)]
    [InlineData("3/4 5/5 5/5", 100, 0)]
    [InlineData("1/2 5/5 5/5", 70, 30)]
    [InlineData("1/10 1/10 5/5", 14, 14)]
    [InlineData("0/2 1/1 5/5", 0, 100)]
    [InlineData("0/0 0/0 5/5", 0, 0)]
    [InlineData("1/10 0/1 1/10", 50, 0)]
    [InlineData("1/10 0/0 0/0", 100, 0)]
    public void A_zone_spills_over_as_its_instances_fail(string levels, int zonePercent, int regionPercent)
    {
        int[][] counts = [.. levels.Split(' ').Select(level => level.Split('/').Select(int.Parse).ToArray())];
        Proximity[] Spread(int column) => [.. counts.SelectMany((count, level) => Enumerable.Repeat((Proximity)level, count[column]))];
        LoadBalancer<Backend> balancer = Create(new());
        balancer.Update([.. Spread(0).Select((near, i) => (new Backend($"{i}") { Proximity = near }, 1))], new ZonePreference(Spread(1)));

        foreach (Backend?[] picks in new[] { Picks(balancer, "round_robin"), Picks(balancer, "ring_hash") })
        {
            Assert.All(picks, Assert.NotNull);
            Assert.Equal(zonePercent, picks.Count(backend => backend!.Proximity == Proximity.SameZone) / 40.0, tolerance: 3);
            Assert.Equal(regionPercent, picks.Count(backend => backend!.Proximity == Proximity.SameRegion) / 40.0, tolerance: 3);
        }
    }

    [Fact]
    public void A_request_leaves_the_zone_when_it_has_tried_all_instances_there()
    {
        LoadBalancer<Backend> balancer = Create(new());
        _heavy.Proximity = Proximity.Elsewhere;
        balancer.Update([(_light, 1), (_heavy, 3)], new ZonePreference([Proximity.SameZone, Proximity.Elsewhere]));

        Assert.Same(_light, balancer.Pick(config: null, hash: null, excluded: null, includeEjected: false));
        Assert.Same(_heavy, balancer.Pick(config: null, hash: null, excluded: [_light], includeEjected: false));
    }

    [Theory]
    [InlineData("eu/a", "eu/a", "SameZone")]
    [InlineData("eu/a", "eu/b", "SameRegion")]
    [InlineData("eu/a", "us/a", "Elsewhere")]
    [InlineData("/a", "/a", "SameZone")]
    [InlineData("/a", "/b", "Elsewhere")]
    [InlineData("eu/", "eu/", "SameRegion")]
    public void A_zone_belongs_to_its_region(string caller, string instance, string expected)
    {
        static FeedLocality Parse(string text) => new() { Region = text.Split('/')[0], Zone = text.Split('/')[1] };

        Assert.Equal(expected, ZonePreference.Between(Parse(caller), Parse(instance)).ToString());
    }

    private static Backend?[] Picks(LoadBalancer<Backend> balancer, string policy)
    {
        var config = new LoadBalancerConfig { Policy = policy };
        return [.. Enumerable.Range(0, 4000)
            .Select(i => balancer.Pick(config, config.IsHashBased ? (ulong)i : null, [], includeEjected: false))];
    }

    private LoadBalancer<Backend> Create(OutlierPolicy outliers)
    {
        var balancer = new LoadBalancer<Backend>(outliers, new ManualTime(), new Random(1), announce: (_, _) => { });
        balancer.Update([(_light, 1), (_heavy, 3)]);
        return balancer;
    }
}
