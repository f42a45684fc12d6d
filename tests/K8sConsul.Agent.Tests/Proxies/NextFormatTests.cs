using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>Proxies of several releases ask agents of the <see cref="NextFormatBuild"/>, whose intentions have a new field.</summary>
public sealed class NextFormatTests
{
    [Fact]
    public Task A_proxy_gets_a_new_field_or_a_deny_by_the_version_that_it_states() => NextFormatBuild.RunAsync(FeedAsync);

    private static async Task FeedAsync()
    {
        await using var agents = new MeshAgents();
        await agents.InitializeAsync();
        object[] sources = [new { Name = "web", Action = "allow", SourceCIDR = "10.0.0.0/8" }, new { Name = "api", Action = "allow" }];
        await agents["client"].JsonAsync("PUT config", new { Kind = "service-intentions", Name = "db", Sources = sources });

        foreach (OurAgent agent in (OurAgent[])[agents["server"], agents["client"]])
        {
            Assert.Equal("web:deny: api:allow:", await SourcesAsync(agent, string.Empty));
            Assert.Equal("web:deny: api:allow:", await SourcesAsync(agent, "&format-version=7"));
            Assert.Equal("web:deny: api:allow:", await SourcesAsync(agent, "&format-version=junk"));
            Assert.Equal("web:allow:10.0.0.0/8 api:allow:", await SourcesAsync(agent, "&format-version=100"));
            Assert.Equal("web:allow:10.0.0.0/8 api:allow:", await SourcesAsync(agent, "&format-version=101"));
        }
    }

    private static async Task<string> SourcesAsync(OurAgent agent, string stated)
    {
        JsonNode feed = await agent.JsonAsync("GET agent/connect/proxy-config/?service=db" + stated);
        return string.Join(' ', feed["Entries"]![0]!["Sources"]!.AsArray().Select(s => $"{s!["Name"]}:{s["Action"]}:{s["SourceCIDR"]}"));
    }
}
