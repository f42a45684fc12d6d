using K8sConsul.Agent.Dns;
using K8sConsul.Clustering.Serving;

namespace K8sConsul.Agent.Tests.Dns;

/// <summary>A server's DNS reads its own state only when an API read of the same consistency would.</summary>
public sealed class FreshDnsCatalogTests
{
    [Theory]
    [InlineData(true, "never had a leader", null)]
    [InlineData(false, "never had a leader", null)]
    [InlineData(true, "lost its leader", "local")]
    [InlineData(false, "lost its leader", null)]
    [InlineData(true, "current", "local")]
    [InlineData(false, "current", "local")]
    [InlineData(true, "behind", "leader")]
    [InlineData(false, "behind", "leader")]
    public async Task Old_data_answers_only_where_it_is_allowed(bool allowStale, string server, string? expected)
    {
        ServerCondition condition = server switch
        {
            "never had a leader" => new(IsLeader: false, KnowsLeader: false, default, StateOrigin.NotLoaded, StateFault.None),
            "lost its leader" => new(IsLeader: false, KnowsLeader: false, default, StateOrigin.Log, StateFault.None),
            "behind" => new(IsLeader: false, KnowsLeader: true, default, StateOrigin.Log, StateFault.Behind),
            _ => new(IsLeader: true, KnowsLeader: true, default, StateOrigin.Log, StateFault.None) { HoldsLease = true },
        };
        var catalog = new FreshDnsCatalog(
            CatalogWith("local"), CatalogWith("leader"), (demand, _) => new(ServingRule.Decide(condition, demand, confirmedIn: null)));
        var consistency = new DnsConsistency(allowStale, TimeSpan.MaxValue, UseCache: false, TimeSpan.Zero);

        DnsLookup<DnsNode> found = await catalog.FindNodeAsync("dc1", "n1", consistency, TestContext.Current.CancellationToken);

        Assert.Equal(expected is null ? DnsLookupStatus.Failed : DnsLookupStatus.Found, found.Status);
        Assert.Equal(expected, found.Value?.Address);
    }

    private static InMemoryDnsCatalog CatalogWith(string address)
    {
        var catalog = new InMemoryDnsCatalog();
        catalog.Add(new DnsNode("n1", "dc1", address));
        return catalog;
    }
}
