using System.Text.Json.Nodes;
using K8sConsul.Agent.Api;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Tests.Configuration;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Agent.Tests.Lifecycle;

public sealed class DebugConfigTests
{
    /// <summary>Recorded of Consul 1.8.7 with the same file.</summary>
    [Fact]
    public void Self_shows_the_configuration_as_the_real_program_does()
    {
        ConfigOutcome outcome = new ConfigLoader(FakeHost.Usual()).Load(
            new ConfigInputs { Paths = [Configuration.Testdata.PathOf("debug-config.hcl")] });
        Assert.True(outcome.Config is not null, outcome.Error);
        using var text = new PooledBuffer();
        PlainJson.Write(new GoJsonWriter(text, pretty: false), DebugConfig.Of(outcome.Config, outcome.Config.Identity.NodeId));
        JsonObject ours = JsonNode.Parse(text.Span)!.AsObject();
        JsonObject real = JsonNode.Parse(File.ReadAllText(Configuration.Testdata.PathOf("debug-config.json")))!.AsObject();
        real["Version"] = "1.22.0";
        real["GRPCTLSPort"] = -1;
        real["ConnectEnabled"] = true;
        real["EnableCentralServiceConfig"] = true;
        Assert.Equal(real.Select(member => member.Key).Order(StringComparer.Ordinal), ours.Select(member => member.Key));
        foreach ((string key, JsonNode? value) in real)
        {
            Assert.True(JsonNode.DeepEquals(value, ours[key]), $"{key}\nreal: {value?.ToJsonString()}\nours: {ours[key]?.ToJsonString()}");
        }
    }
}
