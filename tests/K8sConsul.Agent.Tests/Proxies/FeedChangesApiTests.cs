using System.Text;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Mesh;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>The parameter <c>changes</c> of <c>/v1/agent/connect/proxy-config</c>, with and without views.</summary>
public sealed class FeedChangesApiTests(MeshAgents agents) : IClassFixture<MeshAgents>
{
    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    public async Task A_proxy_that_asks_for_changes_gets_only_the_new_upstream(string role)
    {
        OurAgent agent = agents[role];
        var all = new[] { new { Name = "*", Action = "allow" } };
        await agent.JsonAsync("PUT config", new { Kind = "service-intentions", Name = "*", Sources = all });
        var proxy = new { DestinationServiceName = role, Mode = "transparent" };
        await agent.JsonAsync("PUT agent/service/register", new { Kind = "connect-proxy", Name = $"{role}-proxy", Port = 1, proxy });
        ProxyFeed first = await Eventually.GetAsync("the proxy has its own service as an upstream", async () =>
            await ReadAsync("changes") is { } feed && NamesOf(feed).Contains(role, StringComparer.Ordinal) ? feed : null);
        Assert.Null(first.Changes);

        ProxyFeed unchanged = await ReadAsync($"changes&hash={first.Hash}&wait=1ms");
        Assert.Same(first.Upstreams, FeedChanges.Apply(first, unchanged).Upstreams);

        Task<ProxyFeed> next = ReadAsync($"changes&hash={first.Hash}");
        await agent.JsonAsync("PUT config", new { Kind = "service-resolver", Name = role + "-new" });
        ProxyFeed changes = await next;
        Assert.Equal([role + "-new"], NamesOf(changes));

        ProxyFeed whole = await ReadAsync($"hash={changes.Hash}&wait=1ms");
        Assert.Equal(MeshJson.Serialize(whole), MeshJson.Serialize(FeedChanges.Apply(first, changes)));
        Assert.Null((await ReadAsync("changes&hash=forgotten")).Changes);

        async Task<ProxyFeed> ReadAsync(string query) => MeshJson.Parse<ProxyFeed>(
            Encoding.UTF8.GetBytes((await agent.JsonAsync($"GET agent/connect/proxy-config/{role}-proxy?{query}")).ToJsonString()));
    }

    private static string[] NamesOf(ProxyFeed feed) => [.. feed.Upstreams.Select(static upstream => upstream.Upstream.DestinationName)];
}
