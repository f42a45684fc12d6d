using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using K8sConsul.Agent.Configuration;
using K8sConsul.Addresses;
using K8sConsul.Cli.Commands.Agent;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.AgentCommands;

public sealed class AgentCommandTests : IDisposable
{
    private static readonly TimeSpan _timeout = Eventually.Timeout;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("agent-");
    private readonly ObservedOutput _output = new();
    private readonly ObservedOutput _error = new();
    private readonly FakeAgent _agent = new();
    private readonly FakeSignals _signals = new();
    private readonly ManualTime _time = new();
    private readonly Dictionary<string, string> _environment = new(StringComparer.Ordinal);

    public void Dispose()
    {
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("==> data_dir cannot be empty")]
    [InlineData("==> Unexpected extra arguments: [a b]", "-dev", "a", "b")]
    [InlineData("==> Invalid log level: zz. Valid log levels are: [TRACE DEBUG INFO WARN ERR ERROR]", "-dev", "-log-level", "zz")]
    [InlineData("==> config: Open failed on /nope. open /nope: no such file or directory", "-config-file", "/nope")]
    [InlineData("==> config: -config-format must be either 'hcl' or 'json'", "-dev", "-config-format=zz")]
    [InlineData("==> 'bootstrap_expect > 0' not allowed in dev mode", "-dev", "-bootstrap-expect", "3")]
    [InlineData("==> datacenter cannot be \"a.b\". Please use only [a-z0-9-_]", "-dev", "-datacenter", "a.b")]
    [InlineData("==> failed to parse flags-0.hcl: 1 error occurred:\n\t* invalid config key foo (line 1)\n\n", "-dev", "-hcl", "foo=1")]
    public async Task What_is_wrong_before_the_start_is_told_on_the_error_stream(string expected, params string[] arguments)
    {
        Assert.Equal(1, await Start(arguments));
        Assert.Equal(expected + "\n", _error.Content);
        Assert.Empty(_output.Content);
        Assert.Empty(_agent.Calls);
    }

    [Fact]
    public async Task An_agent_that_cannot_be_made_is_told_before_the_banner()
    {
        _agent.CreateError = "failed to setup node ID: mkdir /proc/x: no such file or directory";
        Assert.Equal(1, await Start("-dev"));
        Assert.Equal("==> failed to setup node ID: mkdir /proc/x: no such file or directory\n", _error.Content);
        Assert.Empty(_output.Content);
    }

    [Fact]
    public async Task The_banner_and_the_log_stand_in_the_order_of_Consul()
    {
        Task<int> run = Start("-dev", "-node", "n1", "-bootstrap");
        await Written("running!");
        _agent.End(AgentEnd.Left);
        Assert.Equal(0, await run);
        Assert.Equal(
            $"""
            ==> Starting Consul agent...
                       Version: '1.22.0'
                       Release: '{Contracts.ConsulVersion.Product}'
                       Node ID: '49f0dab9-7784-f993-4a9a-f20cc001760e'
                     Node name: 'n1'
                    Datacenter: 'dc1' (Segment: '<all>')
                        Server: true (Bootstrap: true)
                   Client Addr: [127.0.0.1] (HTTP: 8500, HTTPS: -1, gRPC: 8502, DNS: 8600)
                  Cluster Addr: 127.0.0.1 (LAN: 8301, WAN: 8302)
                       Encrypt: Gossip: false, TLS-Outgoing: false, TLS-Incoming: false, Auto-Encrypt-TLS: false

            ==> Log data will now stream in as it occurs:

            <time> [WARN]  agent: bootstrap = true: do not enable unless necessary
            ==> Consul agent running!
            <time> [INFO]  agent: Exit code: code=0

            """,
            Times(_output.Content));
        Assert.Equal(["start", "shutdown"], _agent.Calls);
    }

    [Fact]
    public async Task With_JSON_the_output_is_nothing_but_lines_of_JSON()
    {
        Task<int> run = Start("-dev", "-log-json");
        _signals.Send(AgentSignal.Terminated);
        Assert.Equal(1, await run);
        Assert.All(
            _output.Content.TrimEnd('\n').Split('\n'),
            line => Assert.StartsWith("{\"@level\":\"", line, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Interrupt", "interrupt", false)]
    [InlineData("Terminated", "terminated", false)]
    [InlineData("Interrupt", "interrupt", true, "-hcl", "skip_leave_on_interrupt = false")]
    [InlineData("Terminated", "terminated", true, "-hcl", "leave_on_terminate = true")]
    [InlineData("Interrupt", "interrupt", true, "-hcl", "server = false")]
    [InlineData("Terminated", "terminated", true, "-hcl", "server = false")]
    [InlineData("Interrupt", "interrupt", false, "-hcl", "server = false skip_leave_on_interrupt = true")]
    public async Task A_signal_leaves_only_where_it_should(string name, string shown, bool leaves, params string[] arguments)
    {
        AgentSignal signal = Enum.Parse<AgentSignal>(name);
        Task<int> run = Start(["-dev", .. arguments]);
        await Written("running!");
        _signals.Send(signal);
        Assert.Equal(leaves ? 0 : 1, await run);
        string end = leaves
            ? "<time> [INFO]  agent: Gracefully shutting down agent...\n<time> [INFO]  agent: Graceful exit completed\n"
            : "<time> [INFO]  agent: Graceful shutdown disabled. Exiting\n";
        Assert.EndsWith(
            $"==> Consul agent running!\n<time> [INFO]  agent: Caught: signal={shown}\n{end}"
            + $"<time> [INFO]  agent: Exit code: code={(leaves ? 0 : 1)}\n",
            Times(_output.Content),
            StringComparison.Ordinal);
        Assert.Equal(leaves ? ["start", "leave", "shutdown"] : ["start", "shutdown"], _agent.Calls);
    }

    [Fact]
    public async Task A_second_signal_ends_a_leave()
    {
        var leaving = new TaskCompletionSource();
        _agent.OnCall = call => call is "leave" ? leaving.Task : Task.CompletedTask;
        Task<int> run = Start("-dev", "-hcl", "skip_leave_on_interrupt = false");
        await Written("running!");
        _signals.Send(AgentSignal.Interrupt);
        await Written("Gracefully shutting down");
        _signals.Send(AgentSignal.DumpMetrics);
        _signals.Send(AgentSignal.Interrupt);
        Assert.Equal(1, await run);
        Assert.Contains("[INFO]  agent: Caught second signal, Exiting: signal=interrupt\n", _output.Content, StringComparison.Ordinal);
        Assert.Equal("[metrics]\n", _error.Content);
        leaving.SetException(new AgentFailedException("too late"));
    }

    [Fact]
    public async Task A_leave_that_takes_too_long_is_given_up()
    {
        _agent.OnCall = call => call is "leave" ? new TaskCompletionSource().Task : Task.CompletedTask;
        Task<int> run = Start("-dev", "-hcl", "leave_on_terminate = true");
        await Written("running!");
        _signals.Send(AgentSignal.Terminated);
        await Eventually.TrueAsync(() => _time.NextDue == TimeSpan.FromSeconds(15), "the timeout is armed");
        _time.Advance(TimeSpan.FromSeconds(15));
        Assert.Equal(1, await run);
        Assert.Contains("[WARN]  agent: Timeout on graceful leave. Exiting\n", _output.Content, StringComparison.Ordinal);
        Assert.Equal(["start", "leave", "shutdown"], _agent.Calls);
    }

    [Theory]
    [InlineData("start", true)]
    [InlineData("start", false)]
    [InlineData("reload", true)]
    [InlineData("reload", false)]
    [InlineData("shutdown", true)]
    [InlineData("shutdown", false)]
    public async Task A_step_that_blocks_is_given_up_at_a_second_signal_or_a_timeout(string step, bool bySignal)
    {
        var release = new ManualResetEventSlim();
        _agent.OnCall = call => Task.FromResult(call.StartsWith(step, StringComparison.Ordinal) && release.Wait(_timeout));
        Task<int> run = Start("-dev");
        if (step != "start")
        {
            await Written("running!");
            _signals.Send(step == "reload" ? AgentSignal.Hangup : AgentSignal.Terminated);
        }

        await Eventually.TrueAsync(() => _agent.Calls.Any(call => call.StartsWith(step, StringComparison.Ordinal)), "the step has begun");
        if (step != "shutdown")
        {
            _signals.Send(AgentSignal.Terminated);
        }

        await Eventually.TrueAsync(() => _time.NextDue == TimeSpan.FromSeconds(10), "the timeout is armed");
        if (bySignal)
        {
            _signals.Send(AgentSignal.Interrupt);
        }
        else
        {
            _time.Advance(TimeSpan.FromSeconds(10));
        }

        Assert.Equal(1, await run);
        Assert.Contains(bySignal ? "Caught second signal, Exiting" : "Timeout on shutdown. Exiting", _output.Content);
        release.Set();
    }

    [Fact]
    public async Task The_first_signal_does_not_end_the_shutdown_after_a_leave_by_the_API()
    {
        var shutdown = new TaskCompletionSource();
        _agent.OnCall = call => call is "shutdown" ? shutdown.Task : Task.CompletedTask;
        _agent.End(AgentEnd.Left);
        Task<int> run = Start("-dev");
        await Eventually.TrueAsync(() => _agent.Calls.Contains("shutdown"), "the shutdown has begun");
        _signals.Send(AgentSignal.Terminated);
        await Eventually.TrueAsync(() => _signals.Arrived.Count == 0, "the signal is taken");
        shutdown.SetResult();
        Assert.Equal(0, await run);
    }

    [Fact]
    public async Task A_leave_that_fails_is_told()
    {
        _agent.OnCall = call => call is "leave" ? Task.FromException(new AgentFailedException("no leader")) : Task.CompletedTask;
        Task<int> run = Start("-dev", "-hcl", "leave_on_terminate = true");
        await Written("running!");
        _signals.Send(AgentSignal.Terminated);
        Assert.Equal(1, await run);
        Assert.Contains("[ERROR] agent: Error on leave: error=\"no leader\"\n", _output.Content, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_start_that_fails_is_told_in_the_log()
    {
        _agent.OnCall = call => call is "start"
            ? Task.FromException(new AgentFailedException("listen tcp 127.0.0.1:8500: bind: address already in use"))
            : Task.CompletedTask;
        Assert.Equal(1, await Start("-dev"));
        Assert.EndsWith(
            "<time> [ERROR] agent: Error starting agent: error=\"listen tcp 127.0.0.1:8500: bind: address already in use\"\n"
            + "<time> [INFO]  agent: Exit code: code=1\n",
            Times(_output.Content),
            StringComparison.Ordinal);
        Assert.Equal(["start", "shutdown"], _agent.Calls);
    }

    [Fact]
    public async Task A_signal_ends_a_start_too()
    {
        var starting = new TaskCompletionSource();
        _agent.OnCall = call => call is "start" ? starting.Task : Task.CompletedTask;
        Task<int> run = Start("-dev");
        _signals.Send(AgentSignal.Interrupt);
        await Written("Caught: signal=interrupt");
        starting.SetResult();
        Assert.Equal(1, await run);
        Assert.DoesNotContain("running!", _output.Content, StringComparison.Ordinal);
        Assert.Equal(["start", "shutdown"], _agent.Calls);
    }

    /// <summary>Method: the start is done at the moment when the signal is told of.</summary>
    [Fact]
    public async Task A_signal_counts_although_the_start_is_done_meanwhile()
    {
        var starting = new TaskCompletionSource();
        _agent.OnCall = call => call is "start" ? starting.Task : Task.CompletedTask;
        _output.OnWritten = content =>
        {
            if (content.Contains("Caught: signal=interrupt", StringComparison.Ordinal))
            {
                starting.TrySetResult();
            }
        };
        _signals.Send(AgentSignal.Interrupt);
        Assert.Equal(1, await Start("-dev"));
        Assert.DoesNotContain("running!", _output.Content, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_service_manager_that_waits_is_told(bool isAbstract)
    {
        string path = isAbstract ? "\0" + Path.GetRandomFileName() : Path.Combine(_folder.FullName, "notify");
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(path));
        _environment["NOTIFY_SOCKET"] = path.Replace('\0', '@');
        byte[] told = new byte[100];
        Task<int> run = Start("-dev");
        int length = await manager.ReceiveAsync(told).WaitAsync(_timeout);
        Assert.Equal("READY=1", Encoding.UTF8.GetString(told, 0, length));
        _signals.Send(AgentSignal.Terminated);
        length = await manager.ReceiveAsync(told).WaitAsync(_timeout);
        Assert.Equal("STOPPING=1", Encoding.UTF8.GetString(told, 0, length));
        await run;
    }

    [Fact]
    public async Task A_service_manager_that_cannot_be_told_does_not_end_the_agent()
    {
        _environment["NOTIFY_SOCKET"] = "/nope/notify";
        Task<int> run = Start("-dev");
        await Written("[WARN]  agent: systemd could not be told: READY=1 to /nope/notify: ");
        _agent.End(AgentEnd.Left);
        Assert.Equal(0, await run);
    }

    [Fact]
    public async Task An_agent_that_gives_up_fails()
    {
        Task<int> run = Start("-dev");
        await Written("running!");
        _agent.End(AgentEnd.Failed);
        Assert.Equal(1, await run);
    }

    [Fact]
    public async Task A_reload_reads_the_files_again()
    {
        string file = Path.Combine(_folder.FullName, "r.hcl");
        await File.WriteAllTextAsync(file, "log_level = \"INFO\"");
        Task<int> run = Start("-dev", "-config-file", file);
        await Written("running!");

        await File.WriteAllTextAsync(file, "foo = 1");
        _signals.Send(AgentSignal.Hangup);
        await Written("Reload config failed");
        Assert.Contains(
            $"[ERROR] agent: Reload config failed: error=\"failed to parse {file}: 1 error occurred:\\n\\t* invalid config key foo (line 1)\\n\\n\"\n",
            _output.Content,
            StringComparison.Ordinal);

        await File.WriteAllTextAsync(file, "log_level = \"ERR\" node_meta { a = \"b\" } domain = \"x\"");
        Assert.Null(await _agent.Setup!.RequestReload(CancellationToken.None));
        Assert.Equal("reload ERR consul.", _agent.Calls.Last());
        Assert.EndsWith("until the agent restarts: domain.", Assert.Single(_agent.Setup.ReloadWarnings()), StringComparison.Ordinal);
        _agent.End(AgentEnd.Left);
        Assert.Equal(0, await run);
    }

    [Fact]
    public async Task A_reload_that_the_agent_refuses_is_reported_and_the_agent_runs_on()
    {
        string file = Path.Combine(_folder.FullName, "r.hcl");
        await File.WriteAllTextAsync(file, "log_level = \"INFO\"");
        _agent.OnCall = call => call.StartsWith("reload", StringComparison.Ordinal)
            ? Task.FromException(new AgentFailedException("Failed reloading services"))
            : Task.CompletedTask;
        Task<int> run = Start("-dev", "-config-file", file);
        await Written("running!");
        await File.WriteAllTextAsync(file, "log_level = \"ERR\"");
        Assert.Equal("Failed reloading services", await _agent.Setup!.RequestReload(CancellationToken.None));
        _agent.End(AgentEnd.Left);
        Assert.Equal(0, await run);
        Assert.Contains("Exit code: code=0", _output.Content, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_pid_file_lives_as_long_as_the_agent()
    {
        string file = Path.Combine(_folder.FullName, "pid");
        Task<int> run = Start("-dev", "-pid-file", file);
        await Written("running!");
        Assert.Equal(Environment.ProcessId.ToString(System.Globalization.CultureInfo.InvariantCulture), await File.ReadAllTextAsync(file));
        _agent.End(AgentEnd.Left);
        Assert.Equal(0, await run);
        Assert.False(File.Exists(file));
    }

    [Fact]
    public async Task A_pid_file_that_cannot_be_made_ends_the_start()
    {
        Assert.Equal(1, await Start("-dev", "-pid-file", "/nope/x/y"));
        Assert.Contains(
            "[ERROR] agent: Error starting agent: error=\"Could not open pid file: open /nope/x/y: no such file or directory\"\n",
            _output.Content,
            StringComparison.Ordinal);
        Assert.Equal(["shutdown"], _agent.Calls);
    }

    [Fact]
    public async Task Flags_become_settings()
    {
        Task<int> run = Start(
            "-dev", "-node=n2", "-http-port", "1234", "-recursor=1.1.1.1", "-recursor", "2.2.2.2", "-node-meta", "a:b:c", "-node-meta=d",
            "-server=false", "-allow-write-http-from=10.0.0.0/8", "-retry-interval", "7s", "-hcl", "domain = \"x\"", "-domain=y",
            "-check_output_max_size=99", "-serf-lan-port=0x2000");
        _agent.End(AgentEnd.Left);
        await run;
        Assert.Contains("invalid value \"0x2000\" for flag -serf-lan-port: strconv.Atoi", _error.Content, StringComparison.Ordinal);

        _error.Clear();
        run = Start(
            "-dev", "-node=n2", "-http-port", "1234", "-recursor=1.1.1.1", "-recursor", "2.2.2.2", "-node-meta", "a:b:c", "-node-meta=d",
            "-server=false", "-allow-write-http-from=10.0.0.0/8", "-retry-interval", "7s", "-hcl", "domain = \"x\"", "-domain=y",
            "-check_output_max_size=99");
        await run;
        Assert.Empty(_error.Content);
        RuntimeConfig config = _agent.Setup!.Settings.Config;
        Assert.Equal(("n2", 1234, false, "x."), (config.Identity.NodeName, config.Ports.Http, config.Server.Enabled, config.Dns.Domain));
        Assert.Equal(["1.1.1.1", "2.2.2.2"], config.Dns.Recursors);
        Assert.Equal("a=b:c d=", string.Join(' ', config.Identity.NodeMeta.Select(pair => $"{pair.Key}={pair.Value}")));
        Assert.Equal(TimeSpan.FromSeconds(7), config.Join.RetryIntervalLan);
        Assert.Equal("10.0.0.0/8", Assert.Single(config.Http.AllowWriteFrom!).ToString());
        Assert.Equal(99, config.Checks.OutputBytesMax);
    }

    /// <summary>Tutorials and the test harnesses of client libraries give these to every agent.</summary>
    [Theory]
    [InlineData("-hcl=enable_debug=true", true, "enable_debug: this build does not implement Go's profiles below /debug/pprof yet; the agent runs without it")]
    [InlineData("-hcl=enable_debug=true", false, "enable_debug: this build does not implement Go's profiles below /debug/pprof yet; the agent runs without it")]
    public async Task A_flag_that_the_agent_can_do_without_is_one_warning(string flag, bool isDevelopment, string warning)
    {
        string[] usual = isDevelopment ? ["-dev"] : ["-data-dir", _folder.FullName, "-bind=127.0.0.1"];
        Task<int> run = Start([.. usual, flag]);
        await Written("running!");
        _agent.End(AgentEnd.Left);
        Assert.Equal(0, await run);
        Assert.Equal(
            [$"<time> [WARN]  agent: {warning}"],
            Times(_output.Content).Split('\n').Where(line => line.Contains("[WARN]", StringComparison.Ordinal)));
    }

    [Fact]
    [FullTier(Part.Integrations)]
    public void Help_lists_the_flags_of_the_real_program()
    {
        RealConsulProgram.Locate();
        foreach ((string name, Command command) in new (string, Command)[]
        {
            ("agent", Agent()), ("validate", new ValidateCommand(Terminal(), Host())),
        })
        {
            (int code, string output, _) = RealConsulProgram.Run(_folder.FullName, name, "-h");
            Assert.Equal(0, code);
            Assert.Equal(Skeleton(output), Skeleton(command.Help + "\n"));
            _error.Clear();
            (code, _, string error) = RealConsulProgram.Run(_folder.FullName, name, "-bogus");
            Assert.Equal(code, command.Run(["-bogus"]));
            string reason = _error.Content[..(_error.Content.IndexOf('\n') + 1)];
            Assert.StartsWith(Skeleton(reason + command.FlagList), Skeleton(error), StringComparison.Ordinal);
        }

        static string Skeleton(string help) => HelpSkeleton.Of(LaterOutput.Remove(help));
    }

    [Theory]
    [FullTier(Part.Integrations)]
    [InlineData("validate")]
    [InlineData("validate", "-config-format=zz", "a.hcl")]
    [InlineData("validate", "/nope")]
    [InlineData("validate", "a.hcl")]
    [InlineData("validate", "-quiet", "a.hcl")]
    [InlineData("validate", "-config-format=json", "a.hcl")]
    [InlineData("validate", "bad.hcl")]
    [InlineData("validate", "a.hcl", "bad.hcl")]
    [InlineData("validate", "d", "a.hcl")]
    [InlineData("validate", "./d/", "a.hcl")]
    public void Validate_says_what_the_real_program_says(params string[] arguments)
    {
        RealConsulProgram.Locate();
        File.WriteAllText(Path.Combine(_folder.FullName, "a.hcl"), "data_dir = \"x\" bind_addr = \"127.0.0.1\" server = true bootstrap = true");
        File.WriteAllText(Path.Combine(_folder.FullName, "bad.hcl"), "foo = 1");
        Directory.CreateDirectory(Path.Combine(_folder.FullName, "d"));
        File.WriteAllText(Path.Combine(_folder.FullName, "d", "x.txt"), "nonsense");
        File.WriteAllText(Path.Combine(_folder.FullName, "d", "e.hcl"), string.Empty);
        (int code, string output, string error) = RealConsulProgram.Run(_folder.FullName, arguments);
        string[] absolute = [.. arguments.Skip(1).Select(argument =>
            Path.Exists(Path.Combine(_folder.FullName, argument)) ? Path.Combine(_folder.FullName, argument) : argument)];
        Assert.Equal(code, new ValidateCommand(Terminal(), Host()).Run(absolute));
        Assert.Equal(output, _output.Content);
        Assert.Equal(error, Normaliser.WithoutPlaces(_error.Content.Replace(_folder.FullName + "/", string.Empty, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("connect { ca_provider = \"aws-pca\" }", 0, "\"aws-pca\" is not supported")]
    [InlineData("connect { ca_provider = \"vault\" }", 0, "Address must be")]
    [InlineData("connect { vault_credential_dirs = [\"secrets\"] }", 1, "is not an absolute path")]
    [InlineData("connect { ca_config { leaf_cert_ttl = \"1s\" } }", 0, "leaf cert TTL")]
    [InlineData("connect { ca_config { cluster_id = \"a/b\" } }", 0, "cluster_id must be a UUID")]
    [InlineData("connect { ca_config { private_key = \"junk\" } }", 0, "PrivateKey must be")]
    [InlineData("primary_datacenter = \"far\" connect { ca_config { private_key = \"junk\" } }", 0, "no effect in a secondary")]
    [InlineData("verify_outgoing = true", 1, "no CA certificate provided")]
    [InlineData("ca_file = \"@\"", 1, "Couldn't parse PEM")]
    [InlineData("ca_file = \"@.absent\"", 0, "would not start with the TLS files")]
    [InlineData("log_level = \"verbose\"", 1, "Invalid log level")]
    [InlineData("enable_syslog = true syslog_facility = \"NOPE\"", 1, "invalid syslog facility")]
    [InlineData("http_config { response_headers { X-Site = \"Zürich\" } }", 1, "printable ASCII")]
    [InlineData("addresses { http = \"unix://consul.sock\" }", 1, "is not absolute")]
    [InlineData("encrypt = \"cGFzc3dvcmQ=\" disable_keyring_file = true", 1, "key size must be")]
    [InlineData("encrypt = \"cGFzc3dvcmQ=\"", 0, "only if its data directory has a keyring")]
    [InlineData("serf_lan_allowed_cidrs = [\"10.0.0.0/8\"]", 0, "does not contain the agent's own address 127.0.0.1")]
    [InlineData("gossip_lan { probe_interval = \"0s\" }", 0, "probe_interval is not positive")]
    public void Validate_makes_the_checks_of_the_start(string settings, int code, string message)
    {
        string file = Path.Combine(_folder.FullName, "a.hcl");
        File.WriteAllText(file, "data_dir = \"x\" bind_addr = \"127.0.0.1\" server = true " + settings.Replace("@", file));

        Assert.Equal(code, new ValidateCommand(Terminal(), Host()).Run([file]));
        Assert.Contains(message, _error.Content, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("bind_addr = \"{{ GetInterfaceIP `eth1` }}\"", "matches no address of this machine")]
    [InlineData("bind_addr = \"0.0.0.0\" data_dir = \"@\"", "is not a directory")]
    [InlineData("limits { http_max_conns_per_client = 50000 }", "file descriptors")]
    [InlineData("log_file = \"@.absent/\"", "log_file: cannot write to")]
    [InlineData("pid_file = \"@.absent/pid\"", "pid_file: cannot write to")]
    [InlineData("addresses { http = \"unix://@.sock\" } unix_sockets { user = \"no one\" }", "unknown user no one")]
    [InlineData("client_addr = \"203.0.113.1\"", "cannot assign requested address")]
    [InlineData("client_addr = \"0.0.0.0\" ports { http = 8301 }", "overlaps with Serf LAN address 127.0.0.1:8301")]
    public async Task What_this_machine_lacks_fails_only_the_validation_of_the_agent(string settings, string message)
    {
        string file = Path.Combine(_folder.FullName, "a.json");
        await File.WriteAllTextAsync(file, $$"""{"data_dir": "{{_folder.FullName}}/data", "bind_addr": "127.0.0.1"}""");
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "b.hcl"), settings.Replace("@", file));

        Assert.Equal(1, await Start("-validate", "-config-dir", _folder.FullName));
        Assert.Contains(message, _error.Content, StringComparison.Ordinal);
        Assert.Equal(0, new ValidateCommand(Terminal(), Host()).Run([_folder.FullName]));
    }

    [Fact]
    public async Task A_stored_keyring_takes_precedence_over_an_invalid_key()
    {
        string[] arguments = ["-validate", "-bind=127.0.0.1", "-data-dir", _folder.FullName, "-encrypt=cGFzc3dvcmQ="];
        Assert.Equal(1, await Start(arguments));

        string keyring = Path.Combine(_folder.CreateSubdirectory("serf").FullName, "local.keyring");
        await File.WriteAllTextAsync(keyring, $"[\"{Convert.ToBase64String(new byte[32])}\"]");
        Assert.Equal(0, await Start(arguments));
    }

    [Fact]
    public async Task A_reload_warns_of_a_mistake_that_only_a_restart_would_meet()
    {
        string file = Path.Combine(_folder.FullName, "r.hcl");
        await File.WriteAllTextAsync(file, "protocol = 2");
        Task<int> run = Start("-dev", "-config-file", file);
        await Written("running!");

        await File.WriteAllTextAsync(file, "protocol = 9");
        Assert.Null(await _agent.Setup!.RequestReload(CancellationToken.None));
        Assert.Contains("protocol. A restart would fail: ", Assert.Single(_agent.Setup.ReloadWarnings()), StringComparison.Ordinal);
        _agent.End(AgentEnd.Left);
        Assert.Equal(0, await run);
    }

    [Theory]
    [InlineData(0, "Configuration is valid!", "-node=n1")]
    [InlineData(1, "invalid config key foo", "-hcl=foo=1")]
    [InlineData(1, "not allowed in dev mode", "-bootstrap-expect=3")]
    public async Task With_the_flag_validate_the_options_are_checked_and_no_agent_starts(int code, string message, string option)
    {
        Assert.Equal(code, await Start("-validate", "-dev", option));
        Assert.Contains(message, _output.Content + _error.Content, StringComparison.Ordinal);
        Assert.Empty(_agent.Calls);
    }

    /// <summary>The operator's trial Job looks for this line, and checks only files without it.</summary>
    [Fact]
    public void A_line_of_the_help_begins_with_the_flag_validate()
    {
        Assert.Matches("(?m)^ *-validate", Agent().Help);
    }

    [Fact]
    public void A_template_in_bind_addr_fails_with_its_own_error()
    {
        string file = Path.Combine(_folder.FullName, "a.hcl");
        File.WriteAllText(file, "data_dir = \"x\" bind_addr = \"{{ GetPrivatIP }}\"");

        Assert.Equal(1, new ValidateCommand(Terminal(), Host()).Run([file]));
        Assert.Contains("function \"GetPrivatIP\" not defined", _error.Content, StringComparison.Ordinal);
    }

    /// <summary>The real one says that it is valid, and the agent then runs without it.</summary>
    [Fact]
    public void Validate_refuses_a_named_file_that_the_agent_would_pass_over()
    {
        string good = Path.Combine(_folder.FullName, "a.hcl");
        string other = Path.Combine(_folder.FullName, "consul.conf");
        File.WriteAllText(good, "data_dir = \"x\" bind_addr = \"127.0.0.1\"");
        File.WriteAllText(other, "server = true");
        Assert.Equal(1, new ValidateCommand(Terminal(), Host()).Run([good, other]));
        Assert.Equal($"Config validation failed: {other} is not read: its name must end in .hcl or .json, or -config-format be given\n", _error.Content);
        Assert.Equal(0, new ValidateCommand(Terminal(), Host()).Run(["-config-format=hcl", good, other]));
    }

    [Fact]
    public void Validate_warns_of_services_that_nobody_can_reach()
    {
        string file = Path.Combine(_folder.FullName, "a.json");
        File.WriteAllText(file, """{"data_dir": "x", "bind_addr": "127.0.0.1", "services": [{"name": "my_web", "port": 80}, {"name": "db", "port": 65536}]}""");
        Assert.Equal(0, new ValidateCommand(Terminal(), Host()).Run([file]));
        Assert.Equal(
            """
            Service name "my_web" will not be discoverable via DNS due to invalid characters. Valid characters include all alpha-numerics and dashes.
            Service "db" has port 65536: ports are 1 to 65535, or 0 for none

            """, _error.Content);
    }

    private Task<int> Start(params string[] arguments)
    {
        // The command blocks its thread until the agent ends, as the program's main thread does.
        return Task.Factory.StartNew(
            () => Agent().Run(arguments), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(_timeout);
    }

    private AgentCommand Agent()
    {
        return new AgentCommand(Terminal(), _agent, Host(), () => _signals);
    }

    private Terminal Terminal()
    {
        return new Terminal(_output, _error, () => Stream.Null, _environment.GetValueOrDefault, _time);
    }

    private static ConfigHost Host()
    {
        return new ConfigHost { Interfaces = new NoInterfaces(), HostName = "host1", OpenFilesMax = 20_000 };
    }

    private async Task Written(string text)
    {
        try
        {
            await _output.Written(text).WaitAsync(_timeout);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"not written: {text}\n{_output.Content}{_error.Content}");
        }
    }

    private static string Times(string text)
    {
        return Regex.Replace(
            text, @"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}\S+", "<time>", RegexOptions.None, _timeout);
    }

    private sealed class NoInterfaces : INetworkInterfaces
    {
        public IReadOnlyList<InterfaceAddress> Addresses()
        {
            return [new InterfaceAddress("lo", InterfaceFlags.Up | InterfaceFlags.Loopback, IPAddress.Loopback, 8)];
        }

        public string? DefaultInterface()
        {
            return null;
        }
    }
}
