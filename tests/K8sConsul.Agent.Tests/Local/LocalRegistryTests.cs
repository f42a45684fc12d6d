using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Local.Storage;
using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;
using static K8sConsul.Agent.Tests.Local.Define;

namespace K8sConsul.Agent.Tests.Local;

public sealed class LocalRegistryTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>Says something in every field that is saved.</summary>
    private static readonly ServiceDefinition Web = new(Record("web", "web1") with
    {
        Tags = ["a", "b"],
        Address = "10.1.2.3",
        Port = 80,
        Kind = "connect-proxy",
        EnableTagOverride = true,
        Weights = new ServiceWeights(3, 0),
        Meta = StringMap.Of(("k", "v<>&é")),
        Proxy = new ProxyRecord
        {
            DestinationServiceName = "x",
            DestinationServiceId = "x1",
            LocalServiceAddress = "127.0.0.1",
            LocalServicePort = 5,
            ConfigJson = "{\"a\":1}",
            MeshGateway = new() { Mode = "local" },
            Upstreams =
            [
                new() { DestinationName = "db", LocalBindPort = 7, Datacenter = "dc2", ConfigJson = "{}", MeshGateway = new() { Mode = "remote" }, DestinationType = "service" },
            ],
            Expose = new()
            {
                Checks = true,
                Paths = [new ExposePathRecord(1, "/m", 2, "http", true)],
            },
        },
    })
    {
        Token = "t",
    };

    private static readonly CheckDefinitionRecord HttpRun = new()
    {
        Http = "http://x",
        Method = "POST",
        Body = "b",
        Header = [new("A", ["1", "2"])],
        Interval = TimeSpan.FromSeconds(30),
        Timeout = TimeSpan.FromMilliseconds(1500),
        TlsServerName = "s",
        TlsSkipVerify = true,
        DisableRedirects = true,
        TcpUseTls = true,
        H2PingUseTls = false,
        OutputMaxSize = 10,
        SuccessBeforePassing = 2,
        FailuresBeforeCritical = 3,
        FailuresBeforeWarning = 1,
        DeregisterCriticalServiceAfter = TimeSpan.FromHours(1),
    };

    private static readonly CheckDefinition Http = Defined(HttpRun, name: "http", id: "h", notes: "n", serviceId: "web1", token: "ct");

    private readonly ManualTime _time = new();
    private readonly FakeRunner _runner = new();
    private readonly FakeGate _gate = new();
    private readonly RecordingLogger _logger = new();
    private readonly string _data = Directory.CreateTempSubdirectory("registry-").FullName;
    private LocalState _state;
    private LocalRegistry _registry;

    public LocalRegistryTests() => (_state, _registry) = Restart();

    [Fact]
    public void Checks_of_a_service_are_numbered_only_where_there_are_several()
    {
        Register(new ServiceDefinition(Record("one")) { Checks = [Ttl()] });
        Register(new ServiceDefinition(Record("2", "two")) { Checks = [Ttl(), Ttl(id: "own", name: "mine"), Ttl()] });
        Assert.Equal(["own", "service:one", "service:two:1", "service:two:3"], _state.Current.Checks.Keys);
        Assert.Equal("Service '2' check", _state.Current.Checks["service:two:1"].Record.Name);
        Assert.Equal("mine", _state.Current.Checks["own"].Record.Name);
        Assert.Equal(_state.Current.Checks.Keys, _runner.Running.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("""{"Envoy_Public_Listener_JSON":"{}"}""", "envoy_public_listener_json")]
    [InlineData("""{"envoy_local_cluster_json":"{}"}""", "envoy_local_cluster_json")]
    [InlineData("""{"envoy_public_listener_json":""}""", null)]
    [InlineData("""{"envoy_statsd_url":"x"}""", null)]
    public void A_proxy_that_denies_all_callers_is_registered_with_a_warning(string config, string? key)
    {
        var proxy = new ProxyRecord { DestinationServiceName = "db", ConfigJson = config };
        Register(new ServiceDefinition(Record("side") with { Kind = "connect-proxy", Port = 1, Proxy = proxy }));

        Assert.Equal(
            key is null
                ? null
                : $"[Warning] proxy denies all callers, because it cannot enforce a key of its Config: service=side key={key}",
            _logger.Lines.SingleOrDefault(static line => line.StartsWith("[Warning]", StringComparison.Ordinal)));
    }

    /// <summary>A service without checks counts as healthy, so that a check that says nothing must not be left out.</summary>
    [Fact]
    public void A_service_with_an_empty_check_is_refused()
    {
        Assert.Equal(
            Refusal.BadRequest("Invalid check: TTL must be > 0 for TTL checks") with { CheckError = "TTL must be > 0 for TTL checks" },
            _registry.RegisterService(new ServiceDefinition(Record("web")) { Checks = [Ttl(), CheckDefinition.Empty] }, RegistrationSource.Api));
        Assert.Empty(_state.Current.Services);
    }

    /// <summary>What <c>consul validate</c> says is what an agent with the same files says at its start.</summary>
    [Fact]
    public void Files_are_judged_without_an_agent_as_they_are_at_its_start()
    {
        CheckDefinition script = Defined(new() { ScriptArgs = ["true"], Interval = Second }, name: "s");
        ServiceDefinition[] services =
        [
            new ServiceDefinition(Record("fine")) { Checks = [Ttl()] }, new ServiceDefinition(Record("")), new ServiceDefinition(Record("empty")) { Checks = [CheckDefinition.Empty] },
            new ServiceDefinition(Record("script")) { Checks = [script] }, new ServiceDefinition(Record("mesh")) { Sidecar = new(ServiceRecord.Empty) }, new ServiceDefinition(Record("nowhere") with { Address = "0.0.0.0" }),
        ];
        CheckDefinition[] checks =
        [
            Ttl(name: "fine", serviceId: "fine"), Ttl(), Ttl(name: "lost", serviceId: "nope"), script, Defined(new(), name: "nothing"),
            Ttl(name: "odd", status: "odd"),
        ];
        IReadOnlyList<Refusal> refused = _registry.ReplaceConfigured(services, checks);
        Assert.Equal(9, refused.Count);
        Assert.Equal(["fine", "mesh", "mesh-sidecar-proxy"], _state.Current.Services.Keys.Order(StringComparer.Ordinal));
        Assert.Equal(refused, LocalRegistry.JudgeConfigured(services, checks, new RegistryOptions()));
    }

    [Fact]
    public void Registering_again_keeps_status_and_output_and_takes_everything_else()
    {
        Register(new ServiceDefinition(Record("web")) { Checks = [Ttl(notes: "old", status: "warning")] });
        _state.UpdateCheck("service:web", CheckStatus.Passing, "out");
        Register(new ServiceDefinition(Record("web") with { Port = 9 }) { Checks = [Defined(new() { Tcp = "x:1", Interval = Second }, notes: "new", status: "critical")] });
        LocalCheck check = _state.Current.Checks["service:web"];
        Assert.Equal((CheckStatus.Passing, "out", "new", "tcp"), (check.Status, check.Record.Output, check.Record.Notes, check.Record.Type));
        Assert.Equal(9, _state.Current.Services["web"].Record.Port);
    }

    [Fact]
    public void A_check_begins_with_its_status_or_critical()
    {
        Assert.Null(_registry.RegisterCheck(Ttl(name: "a"), RegistrationSource.Api));
        Assert.Null(_registry.RegisterCheck(Ttl(name: "b", status: "passing"), RegistrationSource.Api));
        Assert.Equal(CheckStatus.Critical, _state.Current.Checks["a"].Status);
        Assert.Equal(CheckStatus.Passing, _state.Current.Checks["b"].Status);
    }

    [Fact]
    public void A_check_that_is_registered_again_without_its_service_becomes_one_of_the_node()
    {
        Register(new ServiceDefinition(Record("web")) { Checks = [Ttl(id: "own")] });
        Assert.Null(_registry.RegisterCheck(Ttl(id: "own", name: "renamed"), RegistrationSource.Api));
        Assert.Equal(("", "renamed"), (_state.Current.Checks["own"].ServiceId, _state.Current.Checks["own"].Record.Name));
        Assert.Empty(_state.Current.ChecksOf("web"));
    }

    [Fact]
    public void Old_checks_stay_unless_they_shall_be_replaced()
    {
        Register(new ServiceDefinition(Record("web")) { Checks = [Ttl(), Ttl()] });
        Register(new ServiceDefinition(Record("web")) { Checks = [Ttl(id: "own")] });
        Assert.Equal(["own", "service:web:1", "service:web:2"], _state.Current.Checks.Keys);
        Assert.Null(_registry.RegisterService(new ServiceDefinition(Record("web")) { Checks = [Ttl(id: "own")] }, RegistrationSource.Api, replaceExistingChecks: true));
        Assert.Equal(["own"], _state.Current.Checks.Keys);
        Assert.Equal(["own"], _runner.Running);
        Assert.Equal(0, _gate.Depth);
    }

    [Theory]
    [InlineData("", "", RefusalKind.BadRequest, "Missing check name")]
    [InlineData("a", "bad", RefusalKind.BadRequest, "Bad check status")]
    [InlineData("a", "", RefusalKind.BadRequest, "Invalid check: TTL must be > 0 for TTL checks")]
    public void A_bad_check_is_refused_in_the_API_s_words(string name, string status, RefusalKind kind, string text)
    {
        Assert.Equal(new Refusal(kind, text), _registry.RegisterCheck(Defined(new(), name: name, status: status), RegistrationSource.Api));
    }

    [Fact]
    public void A_check_of_an_unknown_service_is_refused_and_nothing_is_registered()
    {
        Assert.Equal(Refusal.Internal("ServiceID \"nope\" does not exist"), _registry.RegisterCheck(Ttl(name: "a", serviceId: "nope"), RegistrationSource.Api));
        Assert.Empty(_state.Current.Services);
        Assert.Empty(_state.Current.Checks);
        Assert.Empty(_runner.Running);
        Assert.Empty(Directory.EnumerateFiles(_data, "*", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData(false, false, true, true, "")]
    [InlineData(false, true, false, true, "")]
    [InlineData(true, false, false, false, "")]
    [InlineData(false, false, true, true, "container")]
    [InlineData(false, true, false, true, "container")]
    [InlineData(true, false, false, false, "container")]
    public void Scripts_run_only_where_they_are_allowed(bool everywhere, bool fromFiles, bool fileRefused, bool apiRefused, string container)
    {
        _registry.Reconfigure(new RegistryOptions { EnableScriptChecks = everywhere, EnableLocalScriptChecks = fromFiles });
        CheckDefinition script = Defined(new() { ScriptArgs = ["true"], DockerContainerId = container, Interval = Second }, name: "s");
        Assert.Equal(
            fileRefused ? "Scripts are disabled on this agent; to enable, configure 'enable_script_checks' or 'enable_local_script_checks' to true" : null,
            _registry.RegisterCheck(script, RegistrationSource.Config)?.Text);
        Assert.Equal(
            apiRefused ? "Scripts are disabled on this agent from remote calls; to enable, configure 'enable_script_checks' to true" : null,
            _registry.RegisterCheck(script, RegistrationSource.Api)?.Text);
    }

    [Fact]
    public void Short_intervals_are_raised_with_a_warning()
    {
        Register(new ServiceDefinition(Record("low")) { Checks = [Defined(new() { Tcp = "x:1", Interval = TimeSpan.FromMilliseconds(100), DeregisterCriticalServiceAfter = Second })] });
        CheckDefinitionRecord running = _state.Current.Checks["service:low"].Definition!;
        Assert.Equal((Second, TimeSpan.FromMinutes(1)), (running.Interval, running.DeregisterCriticalServiceAfter));
        Assert.Contains("[Warning] check has interval below minimum: check=service:low minimum_interval=1s", _logger.Lines);
        Assert.Contains("[Warning] check has deregister interval below minimum: check=service:low minimum_interval=1m0s", _logger.Lines);
    }

    [Fact]
    public void A_service_that_is_critical_for_too_long_is_removed()
    {
        Register(new ServiceDefinition(Record("web")) { Checks = [Ttl(deregisterAfter: TimeSpan.FromMinutes(2))] });
        Assert.Null(_registry.RegisterCheck(Ttl(name: "node", deregisterAfter: TimeSpan.FromMinutes(2)), RegistrationSource.Api));
        _time.Advance(TimeSpan.FromMinutes(1));
        _state.UpdateCheck("service:web", CheckStatus.Passing, "");
        _state.UpdateCheck("service:web", CheckStatus.Critical, "");
        _time.Advance(TimeSpan.FromMinutes(2));
        _registry.ReapCritical();
        Assert.Contains("web", _state.Current.Services.Keys);
        _time.Advance(Second);
        _registry.ReapCritical();
        Assert.Empty(_state.Current.Services);
        Assert.Equal(["node"], _state.Current.Checks.Keys);
        Assert.Contains("[Information] Check for service has been critical for too long; deregistered service: service=web", _logger.Lines);
    }

    [Fact]
    public async Task The_reaper_looks_every_half_minute()
    {
        Register(new ServiceDefinition(Record("web")) { Checks = [Ttl(deregisterAfter: TimeSpan.FromMinutes(1))] });
        using CancellationTokenSource stop = new();
        Task reaper = _registry.ReapAsync(stop.Token);
        for (int i = 0; i < 3; i++)
        {
            // The reaper's own look may still be running, so this one shows that it is too early.
            _registry.ReapCritical();
            Assert.Contains("web", _state.Current.Services.Keys);
            Assert.Equal(TimeSpan.FromSeconds(30), _time.NextDue);
            _time.Advance(TimeSpan.FromSeconds(30));
        }

        await Until(() => _state.Current.Services.IsEmpty);
        await stop.CancelAsync();
        await reaper.WaitAsync(Eventually.Timeout);
    }

    [Fact]
    public void Maintenance_is_a_critical_check_that_is_made_once()
    {
        Register(new ServiceDefinition(Record("web")));
        Assert.Equal(new Refusal(RefusalKind.NotFound, "No service registered with ID \"nope\""), _registry.EnableServiceMaintenance("nope", "", ""));
        Assert.Null(_registry.EnableServiceMaintenance("web", "", ""));
        Assert.Null(_registry.EnableServiceMaintenance("web", "other", ""));
        _registry.EnableNodeMaintenance("because", "");
        LocalCheck service = _state.Current.Checks["_service_maintenance:web"];
        Assert.Equal(("Service Maintenance Mode", "maintenance", CheckStatus.Critical, "web"), (service.Record.Name, service.Record.Type, service.Status, service.ServiceId));
        Assert.Equal("Maintenance mode is enabled for this service, but no reason was provided. This is a default message.", service.Record.Notes);
        Assert.Equal(("Node Maintenance Mode", "because"), (_state.Current.Checks["_node_maintenance"].Record.Name, _state.Current.Checks["_node_maintenance"].Record.Notes));
        Assert.Equal(AggregatedStatus.Maintenance, AggregatedHealth.OfServiceId(_state.Current, "web")!.Status);

        (_state, _registry) = Restart();
        _registry.Restore();
        Assert.Equal(["_node_maintenance", "_service_maintenance:web"], _state.Current.Checks.Keys);
        Assert.Equal("because", _state.Current.Checks["_node_maintenance"].Record.Notes);
        Assert.Null(_registry.DisableServiceMaintenance("web"));
        Assert.Null(_registry.DisableServiceMaintenance("web"));
        _registry.DisableNodeMaintenance();
        Assert.Empty(_state.Current.Checks);
        (_state, _registry) = Restart();
        _registry.Restore();
        Assert.Empty(_state.Current.Checks);
    }

    [Theory]
    [InlineData(2, 3, 2)]
    [InlineData(3, 1, 1)]
    [InlineData(0, 0, 0)]
    public void What_does_not_fit_at_the_start_keeps_its_file_and_no_service_runs_without_its_check(int services, int checks, int restored)
    {
        foreach (string name in (string[])["a", "b", "c"])
        {
            Register(new ServiceDefinition(Record(name, name)) { Checks = [Ttl()] });
        }

        (_state, _registry) = Restart();
        int unfit = _registry.Restore(hasRoomForService: () => services-- > 0, hasRoomForCheck: () => checks-- > 0);

        Assert.Equal(3 - restored, unfit);
        Assert.Equal(restored, _state.Current.Services.Count);
        Assert.Equal(_state.Current.Services.Keys, _state.Current.Checks.Values.Select(check => check.ServiceId));
        Assert.Equal(_state.Current.Checks.Keys, _runner.Running.Order());

        (_state, _registry) = Restart();
        Assert.Equal(0, _registry.Restore());
        Assert.Equal((3, 3), (_state.Current.Services.Count, _state.Current.Checks.Count));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_service_that_did_not_fit_can_be_deregistered_and_does_not_return(bool hasRoomForService)
    {
        Register(new ServiceDefinition(Record("web", "a")) { Checks = [Ttl()] });
        Register(new ServiceDefinition(Record("a-sidecar-proxy")) { Checks = [Ttl()], IsSidecar = true });
        (_state, _registry) = Restart();
        _registry.Restore(() => hasRoomForService, hasRoomForCheck: () => false);
        Assert.Equal("web", _registry.FindLeftOut("a"));

        Assert.True(_registry.DeregisterService("a"));

        Assert.Null(_registry.FindLeftOut("a"));
        Assert.Empty(Directory.GetFiles(_data, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public void The_former_checks_of_a_service_that_did_not_fit_end_with_its_next_registration()
    {
        Register(new ServiceDefinition(Record("web")) { Checks = [Ttl()] });
        (_state, _registry) = Restart();
        _registry.Restore(hasRoomForService: () => false);

        Register(new ServiceDefinition(Record("web")));

        (_state, _registry) = Restart();
        _registry.Restore();
        Assert.Equal((1, 0), (_state.Current.Services.Count, _state.Current.Checks.Count));
    }

    [Theory]
    [InlineData("", AggregatedStatus.Passing, 200)]
    [InlineData("PP", AggregatedStatus.Passing, 200)]
    [InlineData("PW", AggregatedStatus.Warning, 429)]
    [InlineData("WCP", AggregatedStatus.Critical, 503)]
    public void The_worst_check_of_service_and_node_decides(string statuses, AggregatedStatus status, int http)
    {
        Register(new ServiceDefinition(Record("web")));
        for (int i = 0; i < statuses.Length; i++)
        {
            string word = statuses[i] switch { 'P' => "passing", 'W' => "warning", _ => "critical" };
            Assert.Null(_registry.RegisterCheck(Ttl(name: $"c{i}", serviceId: i % 2 == 0 ? "web" : "", status: word), RegistrationSource.Api));
        }

        ServiceHealth health = AggregatedHealth.OfServiceId(_state.Current, "web")!;
        Assert.Equal((status, http, statuses.Length), (health.Status, health.Status.HttpStatus(), health.Checks.Count));
        Assert.Null(AggregatedHealth.OfServiceId(_state.Current, "nope"));
        Assert.Equal(status, AggregatedHealth.OfServiceName(_state.Current, "web").Worst);
        Assert.Empty(AggregatedHealth.OfServiceName(_state.Current, "nope").Instances);
    }

    [Fact]
    public void A_restart_restores_what_the_API_registered_as_it_was_defined()
    {
        Register(Web);
        Assert.Null(_registry.RegisterCheck(Http, RegistrationSource.Api));
        Assert.Null(_registry.RegisterCheck(Defined(new() { Ttl = Second }, name: "file"), RegistrationSource.Config));
        LocalSnapshot before = _state.Current;
        _state.UpdateCheck("h", CheckStatus.Passing, "out");
        Assert.True(_state.Current.Checks["h"].Status == CheckStatus.Passing);

        (_state, _registry) = Restart();
        _registry.Restore();
        Assert.True(before.Services["web1"].Record.IsSame(_state.Current.Services["web1"].Record));
        Assert.Equal("t", _state.Current.Services["web1"].Token);
        Assert.Equal(["h"], _state.Current.Checks.Keys);
        Assert.True(CheckDefinitionRecord.Same(before.Checks["h"].Definition, _state.Current.Checks["h"].Definition));
        Assert.True(before.Checks["h"].Record.IsSame(_state.Current.Checks["h"].Record));
        Assert.Equal("ct", _state.Current.Checks["h"].Token);
        Assert.Equal((CheckStatus.Critical, ""), (_state.Current.Checks["h"].Status, _state.Current.Checks["h"].Record.Output));
        Assert.Equal(["h"], _runner.Running);

        Assert.True(_registry.DeregisterService("web1"));
        Assert.False(_registry.DeregisterService("web1"));
        Assert.Empty(Directory.EnumerateFiles(_data, "*", SearchOption.AllDirectories));
    }

    /// <summary>Written by the first releases, whose files have every field of a proxy and no indexes.</summary>
    [Fact]
    public void Files_of_earlier_releases_are_restored()
    {
        string checks = Directory.CreateDirectory(Path.Combine(_data, "checks")).FullName;
        string services = Directory.CreateDirectory(Path.Combine(_data, "services")).FullName;
        File.WriteAllText(Path.Combine(services, "a"), """
            {"Token":"t","Service":{"Kind":"connect-proxy","ID":"web1","Service":"web","Tags":["a","b"],"Address":"10.1.2.3","TaggedAddresses":{"lan_ipv4":{"Address":"10.1.2.3","Port":80},
            "wan_ipv4":{"Address":"10.1.2.3","Port":80}},"Meta":{"k":"v\u003C\u003E\u0026\u00E9"},"Port":80,"Weights":{"Passing":3,"Warning":0},"EnableTagOverride":true,"Proxy":{"DestinationServiceName":"x",
            "DestinationServiceID":"x1","LocalServiceAddress":"127.0.0.1","LocalServicePort":5,"Config":{"a":1},"Upstreams":[{"DestinationType":"service","DestinationNamespace":"","DestinationName":"db",
            "Datacenter":"dc2","LocalBindAddress":"","LocalBindPort":7,"Config":{},"MeshGateway":{"Mode":"remote"}}],"MeshGateway":{"Mode":"local"},"Expose":{"Checks":true,
            "Paths":[{"ListenerPort":1,"Path":"/m","LocalPathPort":2,"Protocol":"http","ParsedFromCheck":true}]}},"Connect":{}},"Source":"remote"}
            """);
        File.WriteAllText(Path.Combine(services, "b"), """
            {"Token":"","Service":{"ID":"plain","Service":"plain","Tags":[],"Address":"","TaggedAddresses":{},"Meta":{},"Port":0,"Weights":{"Passing":1,"Warning":1},"EnableTagOverride":false,
            "Proxy":{"DestinationServiceName":"","DestinationServiceID":"","LocalServiceAddress":"","LocalServicePort":0,"Upstreams":[],"MeshGateway":{},"Expose":{"Checks":false,"Paths":[]}},
            "Connect":{"Native":true}},"Source":"remote"}
            """);
        File.WriteAllText(Path.Combine(checks, "a"), """
            {"Check":{"Node":"n1","CheckID":"h","Name":"http","Status":"passing","Notes":"n","Output":"","ServiceID":"web1","ServiceName":"web","ServiceTags":["a","b"],"Type":"http"},
            "ChkType":{"CheckID":"h","Name":"http","Status":"","Notes":"n","ScriptArgs":[],"HTTP":"http://x","Header":{"A":["1","2"]},"Method":"POST","Body":"b","TCP":"","Interval":30000000000,"AliasNode":"",
            "AliasService":"","DockerContainerID":"","Shell":"","GRPC":"","GRPCUseTLS":false,"TLSSkipVerify":true,"Timeout":1500000000,"TTL":0,"SuccessBeforePassing":2,"FailuresBeforeCritical":3,
            "DeregisterCriticalServiceAfter":3600000000000,"OutputMaxSize":10,"TLSServerName":"s","H2PingUseTLS":false,"TCPUseTLS":true,"DisableRedirects":true,"FailuresBeforeWarning":1},
            "Token":"ct","Source":"remote"}
            """);
        File.WriteAllText(Path.Combine(checks, "b"), """
            {"Check":{"Node":"n1","CheckID":"_node_maintenance","Name":"Node Maintenance Mode","Status":"critical","Notes":"because","Output":"","ServiceID":"","ServiceName":"","ServiceTags":[],
            "Type":"maintenance"},"ChkType":null,"Token":"","Source":"remote"}
            """);
        _registry.Restore();
        LocalSnapshot now = _state.Current;
        Assert.True(now.Services["web1"].Record.IsSame(Web.ToRecord("n1")));
        Assert.True(now.Services["plain"].Record.IsSame(Record("plain", "plain") with { ConnectNative = true }));
        Assert.Equal(("t", "ct"), (now.Services["web1"].Token, now.Checks["h"].Token));
        Assert.True(CheckDefinitionRecord.Same(HttpRun, now.Checks["h"].Definition));
        Assert.Equal(("http", "n", "web1", "critical"), (now.Checks["h"].Record.Name, now.Checks["h"].Record.Notes, now.Checks["h"].ServiceId, now.Checks["h"].Status));
        Assert.Equal(("because", "maintenance", null), (now.Checks["_node_maintenance"].Record.Notes, now.Checks["_node_maintenance"].Record.Type, now.Checks["_node_maintenance"].Definition));
        Assert.Equal(["h"], _runner.Running);
    }

    [Fact]
    public void A_TTL_report_survives_a_restart_until_it_expires()
    {
        Assert.Null(_registry.RegisterCheck(Defined(new() { Ttl = TimeSpan.FromSeconds(30) }, name: "ttl"), RegistrationSource.Api));
        Assert.Equal(Refusal.Internal("CheckID \"nope\" does not have associated TTL"), _registry.UpdateTtl("nope", CheckStatus.Passing, ""));
        Assert.Null(_registry.UpdateTtl("ttl", CheckStatus.Passing, "well"));
        _registry.SaveReports();
        _time.Advance(TimeSpan.FromSeconds(20));
        (_state, _registry) = Restart();
        _registry.Restore();
        Assert.Equal((CheckStatus.Passing, "well"), (_state.Current.Checks["ttl"].Status, _state.Current.Checks["ttl"].Record.Output));
        _time.Advance(TimeSpan.FromSeconds(11));
        (_state, _registry) = Restart();
        _registry.Restore();
        Assert.Equal((CheckStatus.Critical, ""), (_state.Current.Checks["ttl"].Status, _state.Current.Checks["ttl"].Record.Output));
        Assert.Empty(Directory.EnumerateFiles(Path.Combine(_data, "checks", "state")));
    }

    [Theory]
    [InlineData(29, StatusOrigin.Result, CheckStatus.Passing)]
    [InlineData(30, StatusOrigin.Unread, CheckStatus.Critical)]
    [InlineData(89, StatusOrigin.Unread, CheckStatus.Critical)]
    [InlineData(90, StatusOrigin.Result, CheckStatus.Critical)]
    public void A_TTL_report_that_expired_within_the_grace_leaves_the_status_to_the_catalog(int seconds, StatusOrigin origin, string status)
    {
        Assert.Null(_registry.RegisterCheck(Defined(new() { Ttl = TimeSpan.FromSeconds(30) }, name: "ttl"), RegistrationSource.Api));
        Assert.Null(_registry.UpdateTtl("ttl", CheckStatus.Passing, "well"));
        _registry.SaveReports();
        _time.Advance(TimeSpan.FromSeconds(seconds));

        (_state, _registry) = Restart(grace: TimeSpan.FromSeconds(60));
        _registry.Restore();

        Assert.Equal((origin, status), (_state.Current.Checks["ttl"].Origin, _state.Current.Checks["ttl"].Status));
    }

    [Fact]
    public void A_service_is_not_reaped_for_an_initial_status_that_is_withheld()
    {
        (_state, _registry) = Restart(grace: TimeSpan.FromSeconds(30));
        var ttl = new CheckDefinitionRecord { Ttl = TimeSpan.FromHours(1), DeregisterCriticalServiceAfter = TimeSpan.FromMinutes(1) };
        Register(new ServiceDefinition(Record("web")));
        Assert.Null(_registry.RegisterCheck(Defined(ttl, name: "ttl", serviceId: "web"), RegistrationSource.Api));
        _time.Advance(TimeSpan.FromMinutes(2));

        _registry.ReapCritical();
        Assert.Equal(["web"], _state.Current.Services.Keys);

        _state.UpdateCheck("ttl", CheckStatus.Critical, "");
        _registry.ReapCritical();
        Assert.Empty(_state.Current.Services);
    }

    [Fact]
    public void Files_that_are_damaged_or_half_written_are_skipped_and_the_others_restored()
    {
        Register(new ServiceDefinition(Record("good")));
        string services = Path.Combine(_data, "services");
        File.WriteAllText(Path.Combine(services, "aaa"), "{");
        File.WriteAllText(Path.Combine(services, "bbb"), "{\"Service\":{\"Port\":\"x\",\"Service\":\"n\"}}");
        File.WriteAllText(Path.Combine(services, "ccc"), "[]");
        File.WriteAllText(Path.Combine(services, "ddd"), "{\"Service\":{}}");
        File.WriteAllText(Path.Combine(services, "eee.tmp"), "{\"Service\":{\"Service\":\"half\"}}");
        File.WriteAllText(Path.Combine(services, "fff"), "{\"Service\":{\"Service\":\"n\",\"Meta\":{\"a\":\"1\",\"a\":\"2\"}}}");
        File.WriteAllText(Path.Combine(services, "ggg"), new string(' ', 2_000_000));
        (_state, _registry) = Restart();
        _registry.Restore();
        Assert.Equal(["good"], _state.Current.Services.Keys);
        Assert.Equal(6, _logger.Lines.Count(static l => l.StartsWith("[Error] Failed decoding service file", StringComparison.Ordinal)));
        Assert.Single(_logger.Lines, static l => l.StartsWith("[Warning] Ignoring temporary file", StringComparison.Ordinal));
    }

    [Fact]
    public void Every_cut_of_a_saved_file_is_skipped_or_read_but_never_breaks_the_start()
    {
        Register(new ServiceDefinition(Record("web") with { Tags = ["é"] }) { Checks = [Ttl(id: "c")] });
        foreach (string file in Directory.GetFiles(_data, "*", SearchOption.AllDirectories))
        {
            byte[] whole = File.ReadAllBytes(file);
            for (int cut = 0; cut < whole.Length; cut++)
            {
                File.WriteAllBytes(file, whole[..cut]);
                (_state, _registry) = Restart();
                _registry.Restore();
                Assert.True(_state.Current.Services.Count + _state.Current.Checks.Count < 2, $"cut at {cut}");
            }

            File.WriteAllBytes(file, whole);
        }
    }

    [Fact]
    public void Files_are_readable_by_their_owner_only()
    {
        Register(new ServiceDefinition(Record("web")) { Checks = [Ttl()] });
        string[] files = Directory.GetFiles(_data, "*", SearchOption.AllDirectories);
        Assert.Equal(2, files.Length);
        foreach (string file in files)
        {
            if (!OperatingSystem.IsWindows())
            {
                Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
            }
        }
    }

    [Fact]
    public void What_cannot_be_saved_is_not_registered()
    {
        File.WriteAllText(Path.Combine(_data, "services"), "in the way");
        RegistrationStoreException e = Assert.Throws<RegistrationStoreException>(() => _registry.RegisterService(new ServiceDefinition(Record("web")), RegistrationSource.Api));
        Assert.StartsWith($"failed to write {_data}", e.Message);
        Assert.Empty(_state.Current.Services);
        Assert.Equal(0, _gate.Depth);
    }

    [Fact]
    public void A_service_whose_check_cannot_be_saved_is_not_there_after_a_restart()
    {
        File.WriteAllText(Path.Combine(_data, "checks"), "in the way");
        Assert.Throws<RegistrationStoreException>(() => Register(new ServiceDefinition(Record("web")) { Checks = [Ttl()] }));

        (_state, _registry) = Restart();
        _registry.Restore();
        Assert.Empty(_state.Current.Services);
    }

    [Fact]
    public void A_check_is_not_saved_when_its_service_cannot_be()
    {
        File.WriteAllText(Path.Combine(_data, "services"), "in the way");
        Assert.Throws<RegistrationStoreException>(() => Register(new ServiceDefinition(Record("web")) { Checks = [Ttl()] }));
        Assert.Empty(Directory.GetFiles(Path.Combine(_data, "checks")));
    }

    [Fact]
    public void A_deregistration_that_fails_changes_nothing()
    {
        Register(new ServiceDefinition(Record("web")) { Checks = [Ttl(id: "c", deregisterAfter: TimeSpan.FromMinutes(1))] });

        // A directory in the place of a file stops root too.
        foreach (string file in Directory.GetFiles(_data, "*", SearchOption.AllDirectories))
        {
            File.Delete(file);
            Directory.CreateDirectory(file);
        }

        Assert.Throws<RegistrationStoreException>(() => _registry.DeregisterService("web"));
        Assert.Throws<RegistrationStoreException>(() => _registry.DeregisterCheck("c"));
        _time.Advance(TimeSpan.FromMinutes(2));
        _registry.ReapCritical();

        Assert.Equal(["web"], _state.Current.Services.Keys);
        Assert.Equal(["c"], _runner.Running);
        Assert.Contains(_logger.Lines, static line => line.Contains("Failed to deregister a critical service", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_report_does_not_wait_for_a_disk_that_hangs_and_the_newest_is_saved_afterwards()
    {
        Assert.Null(_registry.RegisterCheck(Defined(new() { Ttl = TimeSpan.FromHours(1) }, name: "ttl"), RegistrationSource.Api));
        using var disk = new ManualResetEventSlim();
        Task<bool> hanging = _registry.ChangeAsync(() => disk.Wait(Eventually.Timeout), CancellationToken.None);
        foreach (string status in new[] { CheckStatus.Passing, CheckStatus.Warning })
        {
            Assert.Null(_registry.UpdateTtl("ttl", status, ""));
            Task saving = _registry.SaveReportsAsync();
            _time.Advance(TimeSpan.FromSeconds(1));
            await saving.InTimeAsync();
        }

        Task flushing = _registry.FlushAsync();
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.False(flushing.IsCompleted);
        disk.Set();
        Assert.True(await hanging.InTimeAsync());
        await flushing.InTimeAsync();
        (_state, _registry) = Restart();
        _registry.Restore();
        Assert.Equal(CheckStatus.Warning, _state.Current.Checks["ttl"].Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unsaved_report_is_not_saved_for_a_later_check_with_the_same_ID(bool removesService)
    {
        var service = new ServiceDefinition(Record("web")) { Checks = [Ttl()] };
        Register(service);
        Assert.Null(_registry.UpdateTtl("service:web", CheckStatus.Passing, "well"));
        Assert.True(removesService ? _registry.DeregisterService("web") : _registry.DeregisterCheck("service:web"));
        Register(service);
        _registry.SaveReports();

        (_state, _registry) = Restart();
        _registry.Restore();
        Assert.Equal(CheckStatus.Critical, _state.Current.Checks["service:web"].Status);
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(5, false)]
    public async Task A_change_whose_caller_has_left_is_dropped_only_if_it_waits_long(int seconds, bool isMade)
    {
        using var disk = new ManualResetEventSlim();
        Task<bool> hanging = _registry.ChangeAsync(() => disk.Wait(Eventually.Timeout), CancellationToken.None);
        Task change = _registry.ChangeAsync(() => true, new CancellationToken(canceled: true));
        _time.Advance(TimeSpan.FromSeconds(seconds));
        disk.Set();

        Assert.True(await hanging.InTimeAsync());
        await Xunit.Record.ExceptionAsync(() => change.InTimeAsync());
        Assert.Equal(isMade ? TaskStatus.RanToCompletion : TaskStatus.Canceled, change.Status);
    }

    [Fact]
    public void A_report_that_cannot_be_saved_succeeds_and_the_file_is_logged()
    {
        Register(new ServiceDefinition(Record("web")) { Checks = [Ttl(id: "c")] });
        string states = Path.Combine(_data, "checks", "state");
        File.WriteAllText(states, "in the way");

        Assert.Null(_registry.UpdateTtl("c", CheckStatus.Passing, "fine"));
        _registry.SaveReports();
        Assert.Contains(_logger.Lines, line => line.Contains(states, StringComparison.Ordinal));
    }

    [Fact]
    public void Files_of_the_configuration_win_over_what_was_saved()
    {
        Register(new ServiceDefinition(Record("web") with { Port = 1 }));
        Register(new ServiceDefinition(Record("api") with { Port = 1 }));
        (_state, _registry) = Restart();
        Assert.Empty(_registry.ReplaceConfigured([new ServiceDefinition(Record("web") with { Port = 2 })], []));
        _registry.Restore();
        Assert.Equal(2, _state.Current.Services["web"].Record.Port);
        Assert.Equal(1, _state.Current.Services["api"].Record.Port);
        Assert.Single(Directory.GetFiles(Path.Combine(_data, "services")));
    }

    [Fact]
    public void A_reload_removes_what_files_no_longer_name_and_keeps_status_and_the_API_s()
    {
        Assert.Empty(_registry.ReplaceConfigured(
            [new ServiceDefinition(Record("a")) { Checks = [Ttl(), Ttl()] }, new ServiceDefinition(Record("b"))], [Ttl(name: "disk"), Ttl(name: "cpu")]));
        Register(new ServiceDefinition(Record("api")));
        _state.UpdateCheck("service:a:1", CheckStatus.Passing, "x");
        _state.UpdateCheck("disk", CheckStatus.Passing, "y");
        IReadOnlyList<Refusal> refused = _registry.ReplaceConfigured(
            [new ServiceDefinition(Record("a")) { Checks = [Ttl(id: "service:a:1")] }, new ServiceDefinition(Record(""))],
            [Ttl(name: "disk"), Ttl(name: "n", serviceId: "zz")]);
        Assert.Equal(["a", "api"], _state.Current.Services.Keys);
        Assert.Equal(["disk", "service:a:1"], _state.Current.Checks.Keys);
        Assert.All(_state.Current.Checks.Values, static c => Assert.Equal(CheckStatus.Passing, c.Status));
        Assert.Equal(
            ["Failed to register service \"\": Service name missing", "Failed to register check 'n': ServiceID \"zz\" does not exist"],
            refused.Select(static r => r.Text));
        Assert.Equal(0, _gate.Depth);
    }

    public void Dispose()
    {
        _state.Dispose();
        Directory.Delete(_data, recursive: true);
    }

    private static CheckDefinition Ttl(
        string name = "", string id = "", string notes = "", string serviceId = "", string status = "", TimeSpan deregisterAfter = default) =>
        Defined(new() { Ttl = TimeSpan.FromSeconds(10), DeregisterCriticalServiceAfter = deregisterAfter }, name, id, notes, serviceId, status);

    private static async Task Until(Func<bool> condition)
    {
        while (!condition())
        {
            await Task.Yield();
        }
    }

    private void Register(ServiceDefinition service) => Assert.Null(_registry.RegisterService(service, RegistrationSource.Api));

    private (LocalState State, LocalRegistry Registry) Restart(TimeSpan grace = default)
    {
        _state?.Dispose();
        _runner.Running.Clear();
        LocalState state = new(new LocalStateOptions("n1", TimeSpan.FromMinutes(5)), _time, static max => max) { RestartGrace = grace };
        return (state, new LocalRegistry(state, _runner, _gate, new RegistrationStore(_data, TimeProvider.System, _logger), new RegistryOptions(), _time, _logger));
    }

    private sealed class FakeRunner : ICheckRunner
    {
        public HashSet<string> Running { get; } = [];

        public void Start(string checkId, CheckDefinitionRecord definition, string token) => Running.Add(checkId);

        public void Stop(string checkId) => Running.Remove(checkId);

        public string? ReportTtl(string checkId, string status, string output) => Running.Contains(checkId) ? output : null;
    }

    private sealed class FakeGate : ISyncGate
    {
        public int Depth { get; private set; }

        public void Pause() => Depth++;

        public void Resume() => Depth--;
    }
}
