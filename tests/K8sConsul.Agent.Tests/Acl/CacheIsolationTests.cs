using K8sConsul.Agent.Caching;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Api;

namespace K8sConsul.Agent.Tests.Acl;

/// <summary>What the servers allowed for one token is never served to another, whatever the agent's own ACL settings are.</summary>
[Collection(nameof(SecuredAgents))]
public sealed class CacheIsolationTests(SecuredAgents agents)
{
    [Theory]
    [InlineData("health/service/@?cached")]
    [InlineData("health/service/@?stale&index=1")]
    [InlineData("health/service/@")]
    [InlineData("health/connect/@?cached")]
    [InlineData("catalog/service/@?cached")]
    [InlineData("catalog/services?cached")]
    [InlineData("query/@/execute?cached")]
    [InlineData("discovery-chain/@?cached")]
    [InlineData("connect/intentions/match?by=destination&name=@&cached")]
    [InlineData("agent/connect/proxy-config/?service=@")]
    [InlineData("agent/connect/proxy-health?target=service%3D@")]
    public async Task A_cached_response_reaches_only_its_own_token(string path)
    {
        string name = $"db-{Guid.NewGuid():N}";
        string secret = $"secret-{Guid.NewGuid():N}";
        OurAgent server = agents.Primary;

        // The tags make the response long enough for the servers' response cache.
        var service = new { Service = name, Tags = Enumerable.Repeat(secret, 20), Connect = new { Native = true } };
        await server.JsonAsync("PUT catalog/register", new { Node = name, Address = "127.0.0.1", Service = service });
        await server.JsonAsync("POST query", new { Name = name, Service = new { Service = name } });
        await server.JsonAsync("PUT config", new { Kind = "service-defaults", Name = name, Meta = new { note = secret } });
        object[] sources = [new { Name = secret, Action = "allow" }];
        await server.JsonAsync("PUT config", new { Kind = "service-intentions", Name = name, Sources = sources });
        string other = await server.TokenAsync("""service "other" { policy = "write" }""");
        string request = "GET " + path.Replace("@", name, StringComparison.Ordinal);

        foreach (OurAgent agent in (OurAgent[])[agents.ClientWithoutAcls, server])
        {
            // Some caches keep a response only from its second request on.
            for (int i = 0; i < 2; i++)
            {
                await agent.UntilAsync("the cache has it", async () =>
                    (await agent.SendAsync(AclHttp.Root, request)).Body.Contains(secret, StringComparison.Ordinal));
            }

            foreach (string token in (string[])["", "unknown", other])
            {
                Assert.DoesNotContain(secret, (await agent.SendAsync(token, request)).Body, StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public void No_request_can_spell_the_cache_key_of_another()
    {
        (string Path, string Query, string Token)[] requests =
        [
            ("/web", "passing", ""),
            ("/web\0passing\0", "", ""),
            ("/web", "passing&tag=a", ""),
            ("/web", "passing=%00tag%00a", ""),
            ("/web", "", "a\0\00b"),
            ("/web\0\00a", "", "b"),
        ];

        Assert.Distinct(requests.Select(static request => CacheKey.Of(new ApiRequest
        {
            Method = "GET",
            Path = request.Path,
            Query = ApiQuery.Parse(request.Query)!,
            Token = request.Token,
            Source = new("n", "dc1", ""),
        })));
    }
}
