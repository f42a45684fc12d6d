using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Mesh;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>The changes of <c>proxy-config</c> and <c>proxy-health</c> below <c>/v1/agent/connect</c>, with and without views.</summary>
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

    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    public async Task A_proxy_that_states_the_hash_of_its_list_gets_only_the_changed_instances(string role)
    {
        OurAgent agent = agents[role];
        string service = role + "-db";
        foreach (string id in (string[])["a", "b", "c", "d"])
        {
            await RegisterAsync(id, port: 1);
        }

        JsonNode first = await UntilAsync("none", static result => result["Instances"]!.AsArray().Count == 4);
        Assert.Null(first["Changes"]);

        await RegisterAsync("b", port: 2);
        await RegisterAsync("d", port: 2);
        JsonNode changed = await UntilAsync((string)first["Hash"]!, static result => result["Changes"]!.AsArray().Count == 2);

        FeedSplice[] splices =
            [.. changed["Changes"]!.AsArray().Select(static it => MeshJson.Parse<FeedSplice>(Encoding.UTF8.GetBytes(it!.ToJsonString())))];
        JsonNode whole = await ReadAsync(string.Empty);
        Assert.Equal(2, InstancesOf(changed).Length);
        Assert.Equal(InstancesOf(whole), FeedChanges.Splice(InstancesOf(first), splices, InstancesOf(changed)));
        Assert.Null(whole["Hash"]);
        Assert.Null((await ReadAsync("&hashes=forgotten"))["Changes"]);
        Assert.Equal(400, await agent.StatusAsync(AclHttp.Root, "GET agent/connect/proxy-health?target=service%3Da&hashes=none.none"));

        Task RegisterAsync(string id, int port) => agent.JsonAsync(
            "PUT catalog/register",
            new { Node = service, Address = "10.0.0.1", Service = new { ID = id, Service = service, Port = port } });

        async Task<JsonNode> ReadAsync(string query) =>
            (await agent.JsonAsync($"GET agent/connect/proxy-health?target=service%3D{service}%26plain{query}"))[0]!;

        Task<JsonNode> UntilAsync(string hash, Func<JsonNode, bool> isExpected) => Eventually.GetAsync(
            "the agent has the instances", async () => await ReadAsync($"&hashes={hash}") is { } read && isExpected(read) ? read : null);

        static string[] InstancesOf(JsonNode result) => [.. result["Instances"]!.AsArray().Select(static it => it!.ToJsonString())];
    }

    private static string[] NamesOf(ProxyFeed feed) => [.. feed.Upstreams.Select(static upstream => upstream.Upstream.DestinationName)];
}
