using System.Text;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Local.Storage;
using K8sConsul.Agent.Tests.Configuration;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Local;

public sealed class SidecarTests : IDisposable
{
    private const string Sidecar = "web-sidecar-proxy";

    private readonly string _data = Directory.CreateTempSubdirectory("sidecars").FullName;
    private readonly Runner _runner = new();
    private LocalRegistry _registry;

    public SidecarTests() => _registry = Start();

    private LocalSnapshot Local => _registry.State.Current;

    public void Dispose()
    {
        _registry.State.Dispose();
        Directory.Delete(_data, recursive: true);
    }

    [Fact]
    public void A_sidecar_inherits_from_its_parent()
    {
        Assert.Null(Register("web", parent: """ "Address":"fd00::1","Tags":["v1"],"Token":"t", """));
        LocalService sidecar = Local.Services[Sidecar];
        Assert.Equal(("t", "v1", 80), (sidecar.Token, sidecar.Record.Tags.Single(), sidecar.Record.Proxy!.LocalServicePort));
        Assert.Equal("[fd00::1]:21000", _runner.Running[$"service:{Sidecar}:1"].Tcp);
        Assert.Equal("web", _runner.Running[$"service:{Sidecar}:2"].AliasService);
    }

    [Fact]
    public void Ports_are_kept_freed_and_bounded()
    {
        Assert.Null(Register("db") ?? Register("web"));
        Assert.EndsWith("none left in the configured range [21000, 21001]", Register("api")!.Text, StringComparison.Ordinal);
        Assert.False(Local.Services.ContainsKey("api"));

        _registry.DeregisterService("db");
        Assert.Null(Register("web") ?? Register("api"));
        Assert.Equal((21001, 21000), (PortOf("web"), PortOf("api")));
    }

    [Theory]
    [InlineData("""{"Check":{"Args":["true"],"Interval":"1s"}}""")]
    [InlineData("""{"Proxy":{"Upstreams":[{"DestinationName":"db"}]}}""")]
    [InlineData("""{"Proxy":{"Mode":"sideways"}}""")]
    [InlineData("""{"Proxy":{"MutualTLSMode":"permissive"}}""")]
    public void A_refused_sidecar_registers_nothing(string sidecar)
    {
        Assert.NotNull(Register("web", sidecar));
        Assert.Empty(Local.Services);
    }

    [Fact]
    public void After_a_restart_a_sidecar_keeps_its_port_and_still_leaves_with_its_parent()
    {
        Assert.Null(Register("web", """{"Proxy":{"Mode":"transparent"}}"""));
        _registry.State.Dispose();
        _registry = Start();
        Configure("""service { name = "db" connect { sidecar_service {} } }""");
        _registry.Restore();
        Assert.Equal((21000, 21001), (PortOf("web"), PortOf("db")));
        Assert.Equal("transparent", Local.Services[Sidecar].Record.Proxy!.Mode);

        _registry.DeregisterService("web");
        Assert.Equal(["db", "db-sidecar-proxy"], Local.Services.Keys);
    }

    [Fact]
    public void A_service_that_is_only_named_like_a_sidecar_stays()
    {
        Assert.Null(Register("web", "null") ?? Register(Sidecar, "null"));
        _registry.DeregisterService("web");
        Assert.Equal([Sidecar], Local.Services.Keys);
    }

    [Fact]
    public void A_definition_in_a_file_wins_over_a_sidecar_with_its_id()
    {
        Configure("""services { name = "web-sidecar-proxy" port = 7 } services { name = "web" connect { sidecar_service {} } }""");
        Assert.Equal(7, Local.Services[Sidecar].Record.Port);
    }

    [Fact]
    public void A_reload_adds_changes_and_removes_a_sidecar()
    {
        Configure("""service { name = "web" connect { sidecar_service {} } }""");
        Configure("""service { name = "web" connect { sidecar_service { check { ttl = "1h" } } } }""");
        Assert.Equal(["service:" + Sidecar], _runner.Running.Keys);

        Configure("""service { name = "web" }""");
        Assert.Equal(["web"], Local.Services.Keys);
        Assert.Empty(_runner.Running);
    }

    [Theory]
    [InlineData("")]
    [InlineData("""local_bind_port = 1 destination_partition = "east" """)]
    public void A_file_with_an_unusable_sidecar_still_starts(string upstream)
    {
        string proxy = $$"""proxy { upstreams { destination_name = "db" {{upstream}} } }""";
        Configure($$"""service { name = "web" connect { sidecar_service { {{proxy}} } } }""");
        Assert.Equal(["web"], Local.Services.Keys);
    }

    [Fact]
    public void Exposed_checks_run_through_the_proxy_while_it_is_registered()
    {
        const string Checks = """
            "Checks":[{"CheckID":"a","HTTP":"http://localhost:81/up?x=1","Interval":"9s"},
              {"CheckID":"b","GRPC":"localhost:82/s","Interval":"9s"},{"CheckID":"c","HTTP":"https://localhost/","Interval":"9s"}],
            """;
        Assert.Null(Register("web", parent: Checks));
        Assert.Equal(
            [(21500, "/up", 81), (21501, "/grpc.health.v1.Health/Check", 82)],
            _registry.ExposeChecks(Sidecar, isEnabled: true).Select(static path => (path.ListenerPort, path.Path, path.LocalPathPort)));
        Assert.Null(Register("web", parent: Checks));
        Assert.Equal(("http://127.0.0.1:21500/up?x=1", "127.0.0.1:21501/s"), (_runner.Running["a"].Http, _runner.Running["b"].Grpc));

        Task reconfigured = _registry.NextServiceChange(Sidecar);
        _registry.DeregisterCheck("b");
        Assert.True(reconfigured.IsCompleted);

        Assert.Null(Register("db", """{"Proxy":{"DestinationServiceID":"web"}}"""));
        _registry.DeregisterService(Sidecar);
        Assert.Empty(_registry.ExposeChecks("db-sidecar-proxy", isEnabled: true));
        Assert.Equal(("http://localhost:81/up?x=1", 0), (_runner.Running["a"].Http, Local.Checks["a"].Record.ExposedPort));
    }

    private int PortOf(string parent) => Local.SidecarOf(parent)!.Record.Port;

    private Refusal? Register(string name, string sidecar = "{}", string parent = "")
    {
        byte[] body = Encoding.UTF8.GetBytes($$"""{"Name":"{{name}}","Port":80,{{parent}}"Connect":{"SidecarService":{{sidecar}} } }""");
        return _registry.RegisterService(ServiceDefinitionBody.Decode(GoJsonParser.Parse(body)), RegistrationSource.Api);
    }

    private void Configure(string hcl)
    {
        ConfigOutcome outcome = new ConfigLoader(FakeHost.Usual()).Load(new ConfigInputs { DevMode = true, HclFragments = [hcl] });
        Assert.True(outcome.Config is not null, outcome.Error);
        Assert.Empty(_registry.ReplaceConfigured(outcome.Config.ServiceDefinitions, []));
    }

    private LocalRegistry Start()
    {
        var time = new ManualTime();
        var state = new LocalState(new LocalStateOptions("n1", TimeSpan.Zero), time, static max => max);
        var options = new RegistryOptions { SidecarPorts = new PortRange(21000, 21001) };
        return new(state, _runner, _runner, new RegistrationStore(_data, TimeProvider.System, NullLogger.Instance), options, time, NullLogger.Instance);
    }

    private sealed class Runner : ICheckRunner, ISyncGate
    {
        public Dictionary<string, CheckDefinitionRecord> Running { get; } = [];

        public void Start(string checkId, CheckDefinitionRecord definition, string token) => Running[checkId] = definition;

        public void Stop(string checkId) => Running.Remove(checkId);

        public string? ReportTtl(string checkId, string status, string output) => output;

        public void Pause()
        {
        }

        public void Resume()
        {
        }
    }
}
