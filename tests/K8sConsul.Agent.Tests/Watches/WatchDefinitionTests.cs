using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tests.Configuration;
using K8sConsul.Agent.Watches;

namespace K8sConsul.Agent.Tests.Watches;

public sealed class WatchDefinitionTests
{
    [Theory]
    [InlineData("""type = "zz" args = ["x"]""", "Unsupported watch type: zz")]
    [InlineData("""type = "connect_leaf" args = ["x"]""", "Must specify a single service to watch")]
    [InlineData("""type = "key" args = ["x"]""", "Must specify a single key to watch")]
    [InlineData("""type = "nodes" args = ["x"] key = "a" """, "Invalid parameters: [key]")]
    [InlineData("""type = "nodes" """, "Must define a watch handler")]
    [InlineData("""type = "nodes" args = []""", "Must define a watch handler")]
    [InlineData("""type = "nodes" args = ["x", 1]""", "Index 1 of args expected to be string")]
    [InlineData("""type = "nodes" args = ["x"] handler = "y" """, "Only one watch handler allowed")]
    [InlineData("""type = "nodes" handler_type = "zz" """, "Handler type 'zz' not recognized")]
    [InlineData("""type = "nodes" handler_type = "http" """, "Handler type 'http' requires 'http_handler_config' to be set")]
    [InlineData("""type = "nodes" args = ["x"] http_handler_config { path = "http://127.0.0.1" }""", "Invalid parameters: [http_handler_config]")]
    [InlineData("""type = "nodes" handler_type = "http" http_handler_config { method = "PUT" }""", "Failed to parse 'http_handler_config': Requires 'path' to be set")]
    [InlineData("""type = "nodes" handler_type = "http" http_handler_config { path = "a/b" }""", "Failed to parse 'http_handler_config': 'path' is no URL of http or https: a/b")]
    [InlineData("""type = "nodes" handler_type = "http" http_handler_config { path = "http://a" timeout = "zz" }""", "Failed to parse 'http_handler_config': Failed to parse timeout: time: invalid duration \"zz\"")]
    [InlineData("""type = "nodes" handler_type = "http" http_handler_config { path = "http://a" zz = 1 }""", "Failed to parse 'http_handler_config': Invalid parameters: [zz]")]
    public void A_watch_that_cannot_be_run_is_refused_with_its_place(string watch, string reason)
    {
        Assert.Equal("watches[1]: " + reason, WatchDefinition.FindError(Load($"watches = [{{ type = \"nodes\" args = [\"x\"] }}, {{ {watch} }}]")));
    }

    [Fact]
    public void Watches_need_a_port_to_ask()
    {
        const string Watch = "watches { type = \"nodes\" args = [\"x\"] }";
        Assert.Equal("watch plans require an HTTP or HTTPS endpoint", WatchDefinition.FindError(Load(Watch + " ports { http = -1 }")));
        Assert.Null(WatchDefinition.FindError(Load(Watch)));
        Assert.Null(WatchDefinition.FindError(Load("ports { http = -1 }")));
    }

    [Fact]
    public void An_HTTP_handler_has_the_defaults_of_Consul()
    {
        RuntimeConfig config = Load("""
            watches = [
              { type = "nodes" handler_type = "http" http_handler_config { path = "http://a/b" } },
              { type = "nodes" token = "t" datacenter = "dc2" handler_type = "http" http_handler_config { path = "http://a" method = "PUT" timeout = "3s" tls_skip_verify = true header { x = ["1", "2"] } } },
            ]
            """);
        IReadOnlyList<WatchDefinition> watches = WatchDefinition.ReadAll(config);
        Assert.Equal((HttpMethod.Post, TimeSpan.FromSeconds(10), false), (watches[0].Http!.Method, watches[0].Http!.Timeout, watches[0].Http!.SkipsTlsVerification));
        Assert.Equal((HttpMethod.Put, TimeSpan.FromSeconds(3), true), (watches[1].Http!.Method, watches[1].Http!.Timeout, watches[1].Http!.SkipsTlsVerification));
        Assert.Equal(["1", "2"], Assert.Single(watches[1].Http!.Headers).Value);
        Assert.Equal(("t", "dc2"), (watches[1].Token, watches[1].Datacenter));
    }

    /// <summary>A plain port is asked before one with TLS, and a listener on all addresses by the loopback address.</summary>
    [Theory]
    [InlineData("client_addr = \"0.0.0.0\" ports { https = 8501 }", "127.0.0.1:8500")]
    [InlineData("client_addr = \"::\"", "[::1]:8500")]
    [InlineData("addresses { http = \"unix:///run/consul.sock\" }", "unix:///run/consul.sock")]
    [InlineData("ports { http = -1 https = 8501 }", "https://127.0.0.1:8501")]
    public void The_agent_s_own_API_is_asked(string settings, string address)
    {
        Assert.Equal(address, OwnApi.Options(Load(settings)).Address);
    }

    private static RuntimeConfig Load(string settings)
    {
        ConfigOutcome outcome = new ConfigLoader(FakeHost.Usual()).Load(
            new ConfigInputs { HclFragments = ["data_dir = \"d\" bind_addr = \"127.0.0.1\"", settings] });
        Assert.True(outcome.Config is not null, outcome.Error);
        return outcome.Config;
    }
}
