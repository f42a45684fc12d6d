using K8sConsul.Agent.Http;
using K8sConsul.Api;

namespace K8sConsul.Agent.Tests.Http;

public sealed class DiscoveryAgeTests
{
    [Theory]
    [InlineData("/v1/catalog/nodes", "a=1", 5, "a=1&max_stale=5s")]
    [InlineData("/v1/health/service/web", "", 5, "max_stale=5s")]
    [InlineData("/v1/kv/a", "", 5, "")]
    [InlineData("/v1/agent/services", "", 5, "")]
    [InlineData("/v1/catalog/nodes", "", 0, "")]
    [InlineData("/v1/catalog/nodes", "stale=", 5, "stale=")]
    [InlineData("/v1/catalog/nodes", "consistent=", 5, "consistent=")]
    [InlineData("/v1/catalog/nodes", "max_stale=1s", 5, "max_stale=1s")]
    public void Reads_of_catalog_and_health_that_leave_it_open_may_be_so_old(string path, string query, int seconds, string expected) =>
        Assert.Equal(expected, DiscoveryAge.Apply(ApiQuery.Parse(query)!, path, TimeSpan.FromSeconds(seconds)).Encode());
}
