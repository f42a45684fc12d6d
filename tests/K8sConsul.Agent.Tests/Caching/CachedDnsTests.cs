using System.Net;
using K8sConsul.Agent.Dns;
using K8sConsul.Api;

namespace K8sConsul.Agent.Tests.Caching;

/// <summary>Which look-ups of a client's DNS go by way of the cache, with <c>use_cache</c>.</summary>
public sealed class CachedDnsTests
{
    private readonly ScriptedCluster _cluster = new();
    private readonly DnsConsistency _cached = new(AllowStale: true, MaxStale: TimeSpan.FromHours(1), UseCache: true, CacheMaxAge: TimeSpan.Zero);

    private RpcDnsCatalog Catalog => new(_cluster, static () => new ApiSource("n", "dc1", "127.0.0.1"), static () => string.Empty, "dc1");

    [Theory]
    [InlineData(true, "/v1/health/service/web?cached=&stale=")]
    [InlineData(false, "/v1/health/service/web?stale=")]
    public async Task Instances_are_looked_up_in_the_cache(bool useCache, string asked)
    {
        ValueTask<DnsLookup<IReadOnlyList<DnsInstance>>> found = Catalog.FindInstancesAsync(
            new DnsServiceQuery("dc1", "web", Tag: string.Empty, DnsServiceKind.Service), _cached with { UseCache = useCache }, CancellationToken.None);
        ScriptedCluster.Call call = await _cluster.NextAsync();
        Assert.Equal(asked, call.Text);
        call.Reply(1, "[]");
        await found;
    }

    [Fact]
    public async Task A_prepared_query_that_failed_over_to_a_peer_leads_to_addresses()
    {
        ValueTask<DnsLookup<DnsQueryResult>> found = Catalog.ExecuteQueryAsync(new("dc1", "web", null), _cached, CancellationToken.None);
        (await _cluster.NextAsync()).Reply(
            1, """{"Datacenter":"","PeerName":"east","Nodes":[{"Node":{"Address":"10.0.0.1"},"Service":{"Address":""},"Checks":[]}]}""");
        DnsQueryResult result = (await found).Value!;
        Assert.Equal(("dc1", "10.0.0.1"), (result.Datacenter, result.Instances[0].Address));
    }

    [Fact]
    public async Task A_look_up_says_how_old_an_answer_may_be_and_tells_how_old_it_is()
    {
        ValueTask<DnsLookup<IReadOnlyList<DnsInstance>>> found = Catalog.FindInstancesAsync(
            new DnsServiceQuery("dc1", "web", Tag: string.Empty, DnsServiceKind.Service),
            _cached with { CacheMaxAge = TimeSpan.FromSeconds(4.5) },
            CancellationToken.None);
        ScriptedCluster.Call call = await _cluster.NextAsync();
        Assert.Equal("max-age=5", call.Request.Headers["cache-control"]);
        call.Reply(1, "[]", TimeSpan.FromSeconds(3));
        Assert.Equal(TimeSpan.FromSeconds(3), (await found).LastContact);
    }

    [Theory]
    [InlineData("""{"Node":"n7"}""", "n7 False")]
    [InlineData("""{"Service":"web"}""", "web True")]
    [InlineData("{}", null)]
    public async Task A_reverse_look_up_is_one_call_and_is_not_cached(string answer, string? owner)
    {
        ValueTask<DnsLookup<DnsReverseMatch>> found = Catalog.FindByAddressAsync(IPAddress.Loopback, _cached, CancellationToken.None);
        ScriptedCluster.Call call = await _cluster.NextAsync();
        Assert.Equal("/v1/internal/address-owner/127.0.0.1?stale=", call.Text);
        call.Reply(1, answer);
        Assert.Equal(owner, (await found).Value is { } match ? $"{match.Name} {match.IsService}" : null);
    }

    /// <summary>During an upgrade the servers may be older than this agent.</summary>
    [Fact]
    public async Task Servers_that_cannot_search_are_asked_for_everything()
    {
        ValueTask<DnsLookup<DnsReverseMatch>> found = Catalog.FindByAddressAsync(IPAddress.Parse("fd00::5"), _cached, CancellationToken.None);
        (await _cluster.NextAsync()).Refuse(404, string.Empty);
        foreach ((string asked, string answer) in ((string, string)[])
        [
            ("/v1/catalog/nodes?stale=", "[]"), ("/v1/catalog/services?stale=", """{"web":[]}"""),
            ("/v1/catalog/service/web?stale=", """[{"ServiceAddress":"FD00:0::5"}]"""),
        ])
        {
            ScriptedCluster.Call call = await _cluster.NextAsync();
            Assert.Equal(asked, call.Text);
            call.Reply(1, answer);
        }

        Assert.Equal("web", (await found).Value?.Name);
    }
}
