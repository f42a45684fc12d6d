using System.Net;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Lifecycle;

/// <summary>Settings whose effect only a running agent shows.</summary>
public sealed class SettingsInEffectTests
{
    [Fact]
    public async Task Without_coordinates_there_are_none_to_ask_for()
    {
        await using OurAgent agent = await OurAgent.StartAsync("disable_coordinates = true");
        using HttpResponseMessage answer = await agent.Http.GetAsync(new Uri("/v1/coordinate/nodes", UriKind.Relative));
        Assert.Equal((HttpStatusCode.Unauthorized, "Coordinate support disabled"), (answer.StatusCode, await answer.Content.ReadAsStringAsync()));
        JsonNode self = JsonNode.Parse(await agent.Http.GetStringAsync("/v1/agent/self"))!;
        Assert.Null(self["Coord"]);
    }

    [Fact]
    public async Task Clients_are_told_that_addresses_are_translated()
    {
        await using OurAgent agent = await OurAgent.StartAsync("translate_wan_addrs = true");
        using HttpResponseMessage answer = await agent.Http.GetAsync(new Uri("/v1/catalog/nodes", UriKind.Relative));
        Assert.Equal(["true"], answer.Headers.GetValues("X-Consul-Translate-Addresses"));
    }

    /// <summary>The answer is that of Consul 1.8.7, but that a list of one object stays a list.</summary>
    [Fact]
    public async Task The_settings_of_a_proxy_in_a_file_reach_the_catalog()
    {
        await using OurAgent agent = await OurAgent.StartAsync("""
            services {
              name = "w" port = 80 kind = "connect-proxy"
              proxy {
                destination_service_name = "x"
                config { d = ["1", "2"] a = 1 b { c = "x" } e = { f = 1.5 } g = [{ h = true }] }
                upstreams = [{ destination_name = "u" local_bind_port = 9 config { z { y = 1 } } }]
              }
            }
            """);
        await agent.UntilAsync("the service is in the catalog", async () =>
            await agent.Http.GetStringAsync("/v1/catalog/service/w") is { Length: > 10 });
        JsonNode proxy = JsonNode.Parse(await agent.Http.GetStringAsync("/v1/catalog/service/w"))![0]!["ServiceProxy"]!;
        Assert.Equal("""{"a":1,"b":{"c":"x"},"d":["1","2"],"e":{"f":1.5},"g":[{"h":true}]}""", proxy["Config"]!.ToJsonString());
        Assert.Equal("""{"z":{"y":1}}""", proxy["Upstreams"]![0]!["Config"]!.ToJsonString());
    }
}
