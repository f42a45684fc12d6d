using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Loops;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Outside;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests;

/// <summary>One process with the sidecars of web and db, against a scripted agent that never blocks.</summary>
[CiTier]
public sealed class ProxyHostTests : MeshTest
{
    private readonly int _admin = Ports.Take();
    private readonly ConcurrentQueue<string> _logins = [];
    private readonly ConcurrentQueue<string> _logouts = [];
    private readonly ConcurrentQueue<PartReport> _reports = [];
    private readonly Dictionary<string, Sidecar> _registered = [];
    private volatile string[] _entries = [];
    private volatile Task _agentStart = Task.CompletedTask;
    private volatile int _failWith;
    private volatile string _deletedToken = "none";
    private volatile string? _unansweredProxy;
    private volatile string _lastToken = "";
    private volatile string _leader = "";
    private volatile bool _isDeregistered;
    private volatile bool _refusesLogins;
    private volatile bool _isLeafRefused;
    private volatile bool _takesNoReports;
    private int _leaderRequests;
    private int _dbLeafRequests;

    [Fact]
    public async Task Connections_that_outlast_the_drain_are_logged()
    {
        Stream open = Stream.Null;

        await RunAsync(await OptionsAsync() with { DrainTimeout = TimeSpan.Zero }, async () =>
        {
            await ReadyAsync();
            open = await ConnectAsync(Web.UpstreamPort);
            Assert.Equal("200 db GET /", await SendRawAsync(open));
        });

        await open.DisposeAsync();
        Assert.Single(Log.Lines, line => line.Contains("The drain timeout has passed"));
    }

    [Fact]
    public async Task Every_loop_that_fails_is_reported_and_restarted() => await RunAsync(await OptionsAsync(), async host =>
    {
        await ReadyAsync();
        Assert.Equal("200 db GET /", await CallAsync());
        LoopOwner loops = host.Loops;
        string[] names = ["certificates", "instance health", "instances", "listener", "mesh gateway host names", "reports"];
        await SkipPausesAsync(() => Running().SequenceEqual(names));

        foreach (string name in names)
        {
            await SkipPausesAsync(() => loops.Fail(name, new InvalidDataException()));
            await SkipPausesAsync(() => loops.Failures.Any(failure => failure.Name == name) && Running().SequenceEqual(names));
        }

        await SkipPausesAsync(() => _reports.Any(report => report.Jobs.Any(job => job is { Name: "agent-task", Subject: "certificates" })));
        Assert.Equal("200 db GET /", await CallAsync());

        IEnumerable<string> Running() => loops.Running.Select(loop => loop.Name).Distinct().Order(StringComparer.Ordinal);
    });

    [Fact]
    public async Task A_failure_of_the_announcement_ends_the_proxy()
    {
        ProxyOptions options = await OptionsAsync() with { ReportReady = static () => throw new InvalidDataException() };
        await using var host = new ProxyHost(options, Log, Time);

        Task running = host.RunAsync(CancellationToken.None);
        await SkipPausesAsync(() => running.IsCompleted);

        await Assert.ThrowsAsync<IOException>(() => running);
        Assert.Contains(Log.Lines, line => line.Contains("task=announcement cause=InvalidDataException"));
    }

    [Fact]
    public async Task It_waits_for_its_registration_and_keeps_serving_when_the_agent_forgets_it()
    {
        _failWith = 404;
        await RunAsync(await OptionsAsync(), async () =>
        {
            Assert.StartsWith("503 waiting", await CallAsync(_admin, "GET /ready"));
            _failWith = 0;
            await ReadyAsync();
            foreach (int status in new[] { 403, 500 })
            {
                _failWith = status;
                await SkipPausesAsync(() => Log.Lines.Any(line => line.Contains("configuration") && line.Contains($"code: {status}")));
                Assert.Equal("200 db GET /", await CallAsync());
                Assert.StartsWith("200", await CallAsync(_admin, "GET /ready"));
            }

            await using Stream open = await ConnectAsync(Web.UpstreamPort);
            Assert.Equal("200 db GET /", await SendRawAsync(open));
            (_entries, _failWith) = ([DenyWeb], 0);
            await SkipPausesAsync(() => Log.Lines.Any(line => line.Contains("Denied")));
            Assert.Equal("closed", await CallAsync());
        });
    }

    [Fact]
    public async Task A_deregistered_proxy_keeps_serving_and_follows_intentions_by_name()
    {
        await RunAsync(await OptionsAsync(), async () =>
        {
            await ReadyAsync();
            await using Stream open = await ConnectAsync(Web.UpstreamPort);
            _isDeregistered = true;
            await SkipPausesAsync(() => Log.Lines.Count(line => line.Contains("following intentions by name")) == 2);
            Assert.Equal("200 db GET /", await SendRawAsync(open));
            Assert.Equal("200 ok\n", await CallAsync(_admin, "GET /ready"));

            _entries = [DenyWeb];
            await SkipPausesAsync(() => Log.Lines.Any(line => line.Contains("Denied")));
            Assert.Equal("closed", await SendRawAsync(open));

            _entries = [];
            _isDeregistered = false;
            await SkipPausesAsync("the call is allowed again", async () => await CallAsync() == "200 db GET /");
            await SkipPausesAsync(() => Log.Lines.Count(line => line.Contains("registration is back")) == 2);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_token_that_cannot_be_replaced_fails_readiness_unless_the_servers_are_away(bool logsIn)
    {
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "token-1");
        ProxyOptions options = await OptionsAsync();
        options = options with { Login = logsIn ? new("pods", file, []) : null, Agent = options.Agent with { TokenFile = file } };
        await RunAsync(options, async () =>
        {
            await ReadyAsync();
            Time.Advance(TimeSpan.FromSeconds(5));
            _refusesLogins = true;
            _deletedToken = "token-1";
            await SkipPausesAsync(() => Volatile.Read(ref _leaderRequests) > 8);
            Assert.Equal("200 ok\n", await CallAsync(_admin, "GET /ready"));

            await using Stream open = await ConnectAsync(Web.UpstreamPort);
            Assert.Equal("200 db GET /", await SendRawAsync(open));

            // The agent learns of it only because its check cannot connect.
            _leader = "127.0.0.1:8300";
            await SkipPausesAsync("it is not ready", async () => (await CallAsync(_admin, "GET /ready")).StartsWith("503 no valid token"));
            await SkipPausesAsync("the public listener is closed", async () => !await IsListeningAsync(_registered["db"].Port));
            Assert.True(await IsListeningAsync(Web.UpstreamPort));
            Assert.Equal("200 db GET /", await SendRawAsync(open));

            await File.WriteAllTextAsync(file, "token-2");
            _refusesLogins = false;
            await SkipPausesAsync("it is ready again", async () => await CallAsync(_admin, "GET /ready") == "200 ok\n");
            await SkipPausesAsync("calls work again", async () => await CallAsync() == "200 db GET /");

            // A connection of the closed listener is still subject to intentions.
            _entries = [DenyWeb];
            await SkipPausesAsync("the open connection is closed", async () => await SendRawAsync(open) == "closed");
        });

        File.Delete(file);
    }

    [Fact]
    public async Task Each_service_reports_from_its_first_feed_until_it_leaves()
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _agentStart = started.Task;
        _isLeafRefused = true;
        await RunAsync(await OptionsAsync(), async () =>
        {
            // Without a feed, the reporter has begun its first pause. By the second request for a leaf, the first failure is noted.
            started.SetResult();
            await SkipPausesAsync(() => Volatile.Read(ref _dbLeafRequests) >= 2);
            Time.Advance(ReportLimits.ProxyInterval);
            await SkipPausesAsync("db reports", () => Task.FromResult(_reports.Any(FailsForItsLeaf)));
            _isLeafRefused = false;
            await ReadyAsync();
            Assert.Equal("200 db GET /", await CallAsync());
            await SkipPausesAsync("the call is reported", () => Task.FromResult(_reports.Any(HasTheCall)));
        });

        IEnumerable<string> left = _reports.Where(report => report.Leaving).Select(report => report.Service);
        Assert.Equal(["db", "web"], left.Order(StringComparer.Ordinal));

        static bool FailsForItsLeaf(PartReport report) =>
            report is { Kind: ServiceKinds.Sidecar, Service: "db", NotReady.Length: > 0, Jobs: [{ Subject: "leaf" }] };

        static bool HasTheCall(PartReport report) => report is { Service: "web", NotReady: "", Jobs: [], Traffic: [{ Succeeded: 1 }] };
    }

    [Fact]
    public async Task An_agent_that_takes_no_reports_causes_no_warning()
    {
        _takesNoReports = true;
        await RunAsync(await OptionsAsync(), async () =>
        {
            await ReadyAsync();
            await SkipPausesAsync(() => Log.Lines.Any(line => line.Contains("did not take the report")));
            Assert.Equal("200 db GET /", await CallAsync());
        });

        Assert.DoesNotContain(Log.Lines, line => line.Contains("Call to the agent failed"));
    }

    [Fact]
    public async Task A_proxy_that_exits_when_cut_off_tries_a_new_token_first_and_outlasts_an_outage()
    {
        int ready = Ports.Take();
        ProxyOptions options = await OptionsAsync();
        string token = "token-1";
        options = options with
        {
            ExitsWhenCutOff = true,
            RereadAgent = () => new ConsulClientOptions { Address = options.Agent.Address, Token = Volatile.Read(ref token) },
            ReadyAddress = new IPEndPoint(IPAddress.Loopback, ready),
        };
        await using var host = new ProxyHost(options, Log, Time);
        Task running = host.RunAsync(TestContext.Current.CancellationToken);
        await ReadyAsync();
        Assert.Equal("200 ok\n", await CallAsync(ready, "GET /ready"));
        Assert.StartsWith("404", await CallAsync(ready, "GET /drain"));

        Volatile.Write(ref token, "token-2");
        _deletedToken = "token-1";
        await SkipPausesAsync(() => _lastToken == "token-2");
        _deletedToken = "token-2";
        await SkipPausesAsync(() => Volatile.Read(ref _leaderRequests) > 8);
        Assert.Equal("200 db GET /", await CallAsync());

        _leader = "127.0.0.1:8300";
        await SkipPausesAsync(() => running.IsCompleted);
        Assert.StartsWith("no valid token", (await Assert.ThrowsAsync<ProxyCutOffException>(() => running)).Message);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("web")]
    public async Task A_proxy_that_exits_when_cut_off_does_not_keep_waiting_for_its_first_configuration(string? unanswered)
    {
        _failWith = 400;
        _unansweredProxy = unanswered;
        await using var host = new ProxyHost(await OptionsAsync() with { ExitsWhenCutOff = true }, Log, Time);

        Task running = host.RunAsync(TestContext.Current.CancellationToken);
        Time.Advance(TimeSpan.FromSeconds(6));
        await SkipPausesAsync("it exits", () => Task.FromResult(running.IsCompleted));

        Assert.Contains("code: 400", (await Assert.ThrowsAsync<ProxyCutOffException>(() => running)).Message);
    }

    [Fact]
    public async Task A_watch_that_never_fails_connects_anew_when_its_options_change()
    {
        var options = new ConsulClientOptions { Address = "unix:///unused.sock" };
        await using var runtime = new ProxyRuntime(Log, Time);
        await using var session = new AgentSession(options, login: null, runtime) { Reread = () => options };
        using var stop = new CancellationTokenSource();
        ConcurrentQueue<bool> fresh = [];

        Task running = new AgentWatch("test", session).RunAsync(
            (_, isFresh, _) =>
            {
                fresh.Enqueue(isFresh);
                options = options with { UseTls = fresh.Count >= 2 };
                return Task.CompletedTask;
            },
            stop.Token);
        await SkipPausesAsync(() => fresh.Count >= 4);
        await stop.EndAsync(running);

        Assert.Equal([true, false, true, false], fresh.Take(4));
    }

    [Fact]
    public async Task The_status_has_the_traffic_and_no_caller_gets_it_through_the_proxy()
    {
        _entries = [Http];
        await RunAsync(await OptionsAsync(), async () =>
        {
            await ReadyAsync();
            Assert.Equal("200 db GET /", await CallAsync());
            await SkipPausesAsync(
                "the request is counted", async () => (await StatusAsync()).Traffic.Count(pair => pair.Requests == 1) == 2);
            Assert.Equal(["web", "db"], (await StatusAsync()).Services.Select(service => service.Name));

            _registered["db"].Proxy = _registered["db"].Proxy with { LocalServicePort = _admin };
            _entries = [];
            await SkipPausesAsync("the admin port is the application", async () => await CallAsync("GET /ready") == "200 ok\n");
            foreach (string path in new[] { "/status", "/drain", "/graceful_shutdown" })
            {
                Assert.StartsWith("403 allowed only from loopback", await CallAsync("GET " + path));
            }
        });

        async Task<ProxyStatus> StatusAsync() =>
            MeshJson.Parse<ProxyStatus>(await Client.GetByteArrayAsync($"http://127.0.0.1:{_admin}/status"));
    }

    [Fact]
    public async Task One_of_many_implicit_upstreams_is_watched_from_its_first_call()
    {
        ProxyOptions options = await OptionsAsync();
        _registered["db"].Apply([], []);
        Web.Proxy = Web.Proxy with { Mode = "transparent", TransparentProxy = new() { OutboundListenerPort = Web.UpstreamPort } };
        Web.ImplicitUpstreams = 40;
        Dialed = IPEndPoint.Parse($"127.0.0.240:{Ports.Take()}");
        await using var session = new AgentSession(options.Agent, login: null, Runtime);
        using var stop = new CancellationTokenSource();
        ProxySnapshot? last = null;
        Task watching = new ServiceWatcher(options.Sources[0], session, Web.Plane.Jobs, waits: true, next => Web.Plane.Apply(last = next))
            .RunAsync(stop.Token);
        await Eventually.TrueAsync(() => Web.Plane.NotReady() is null, "it is ready");

        Assert.Equal("200 db GET /", await CallAsync());
        Assert.Equal("db", Assert.Single(last!.Instances.Keys).Name);
        await stop.EndAsync(watching);
    }

    [Fact]
    public async Task A_successor_that_does_not_become_ready_gives_up()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        ProxyOptions options = await OptionsAsync() with { HandoverSocket = Path.Combine(folder.FullName, "handover") };
        _failWith = 404;
        await RunAsync(options, async () =>
        {
            await using var successor = new ProxyHost(options, Log, Time);
            Task running = successor.RunAsync(CancellationToken.None);
            Time.Advance(Handover.StartTimeout);
            await SkipPausesAsync(() => running.IsCompleted);

            Assert.Contains("is not replaced: waiting", (await Assert.ThrowsAsync<IOException>(() => running)).Message);
            Assert.StartsWith("503 waiting", await CallAsync(_admin, "GET /ready"));
        });

        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_successor_without_listeners_gives_up()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        ProxyOptions options = await OptionsAsync() with { HandoverSocket = Path.Combine(folder.FullName, "handover") };
        await RunAsync(options, async () =>
        {
            await ReadyAsync();
            await using var successor = new ProxyHost(options with { Sources = [] }, Log, Time);
            Task running = successor.RunAsync(CancellationToken.None);
            Time.Advance(Handover.StartTimeout);
            await SkipPausesAsync(() => running.IsCompleted);

            Assert.Contains("has no listeners", (await Assert.ThrowsAsync<IOException>(() => running)).Message);
            Assert.Equal("200 db GET /", await CallAsync());
        });

        folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_successor_takes_over_only_with_the_keys_of_its_JWT_providers(bool recovers)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        using var issuer = new Jwt.TestIssuer();
        string keys = "none";
        int port = await StartServerAsync(context => context.Response.WriteAsync(Volatile.Read(ref keys), context.RequestAborted));
        string remote = $"'URI':'http://127.0.0.1:{port}','FetchAsynchronously':true";
        _entries =
        [
            Http,
            "{'Kind':'jwt-provider','Name':'sso','JSONWebKeySet':{'Remote':{" + remote + "}}}",
            "{'Kind':'service-intentions','Name':'db','JWT':{'Providers':[{'Name':'sso'}]},'Sources':[{'Name':'web','Action':'allow'}]}",
        ];
        ProxyOptions options = await OptionsAsync() with { HandoverSocket = Path.Combine(folder.FullName, "handover") };
        await RunAsync(options, async () =>
        {
            await ReadyAsync();
            using var stop = new CancellationTokenSource();
            await using var successor = new ProxyHost(options, Log, Time);
            Task running = successor.RunAsync(stop.Token);

            // Each of the two proxies has read the keys once.
            await SkipPausesAsync(() => Log.Lines.Count(line => line.Contains("not a JSON Web Key Set")) >= 2);
            Assert.False(HasTakenOver());
            if (recovers)
            {
                Volatile.Write(ref keys, issuer.KeySet);
                Time.Advance(new DocumentSchedule().PauseWithoutCopy);
                await SkipPausesAsync(HasTakenOver);
                await stop.EndAsync(running);
                return;
            }

            Time.Advance(Handover.StartTimeout);
            await SkipPausesAsync(() => running.IsCompleted);
            Assert.Contains("JWT provider sso", (await Assert.ThrowsAsync<IOException>(() => running)).Message);
        });

        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_replaced_proxy_takes_another_request_on_an_idle_connection()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        _entries = [Http];
        ProxyOptions options = await OptionsAsync();
        _registered["db"].Apply(Entries(Http), []);
        options = options with { Sources = [options.Sources[0]], HandoverSocket = Path.Combine(folder.FullName, "handover") };
        await RunAsync(options with { DrainTimeout = TimeSpan.FromHours(1) }, async () =>
        {
            await ReadyAsync();
            await using Stream open = await ConnectAsync(Web.UpstreamPort);
            Assert.Equal("200 db GET /", await SendRawAsync(open));

            // Connections drain in the order of their arrival, so when this one closes, the first is draining too.
            await using Stream witness = await ConnectAsync(Web.UpstreamPort);
            Assert.Equal("200 db GET /", await SendRawAsync(witness));
            await RunAsync(options, async () =>
            {
                await SkipPausesAsync(() => Log.Lines.Any(line => line.Contains("has taken over the listeners")));
                await Eventually.TrueAsync("the replaced proxy drains", async () => await SendRawAsync(witness) == "closed");
                Assert.Equal("200 db GET /", await CallAsync());
                Time.Advance(TimeSpan.FromSeconds(5));

                Assert.Equal("200 db GET /", await SendRawAsync(open));
                Assert.Equal("closed", await SendRawAsync(open));
            });
        });

        folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(5, 4)]
    [InlineData(3600, 30)]
    public void Idle_connections_close_before_the_drain_ends(int drainSeconds, int noticeSeconds) =>
        Assert.Equal(noticeSeconds, Handover.IdleNoticeWithin(TimeSpan.FromSeconds(drainSeconds)).TotalSeconds);

    [Fact]
    public async Task Without_waiting_an_unknown_registration_is_an_error()
    {
        _failWith = 404;
        await using var host = new ProxyHost(await OptionsAsync() with { WaitsForRegistration = false }, Log, Time);

        await Assert.ThrowsAsync<ConsulException>(() => host.RunAsync(CancellationToken.None).InTimeAsync());
    }

    [Fact]
    public async Task It_logs_in_again_before_expiry_and_after_losing_its_token_and_logs_out()
    {
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "first\n");
        await RunAsync(await OptionsAsync() with { Login = new LoginOptions("pods", file, []) }, async () =>
        {
            await ReadyAsync();
            await File.WriteAllTextAsync(file, "second\n");
            Time.Suspend(TimeSpan.FromHours(20));
            await SkipPausesAsync(() => _lastToken == "token-2");

            _deletedToken = "token-2";
            Time.Advance(TimeSpan.FromSeconds(5));
            await SkipPausesAsync(() => _lastToken == "token-3");
        });

        File.Delete(file);
        Assert.Equal(["first", "second", "second"], _logins);
        Assert.Equal(["token-3"], _logouts);
    }

    [Fact]
    public async Task Probes_and_merged_metrics_reach_the_application()
    {
        (int http, int grpc) = (await StartServerAsync(TestServer.Echo("app")), await StartServerAsync(TestServer.Echo("h2"), http2: true));
        int[] ports = Ports.Take(6);
        string[] probes =
            [$"http:{ports[0]}:{http}:/a:b", $"grpc:{ports[1]}:{grpc}", $"tcp:{ports[2]}:{http}", $"tcp:{ports[3]}:{ports[5]}"];
        ProxyOptions options = await OptionsAsync() with
        {
            Probes = [.. probes.Select(Probe.Parse).Select(probe => probe with { Address = new(IPAddress.Loopback, probe.Address.Port) })],
            MetricsAddress = new IPEndPoint(IPAddress.Loopback, ports[4]),
            MergedMetrics = new Uri($"http://127.0.0.1:{http}/own"),
        };
        await RunAsync(options, async () =>
        {
            await ReadyAsync();
            Assert.Equal("200 app GET /a:b", await CallAsync(ports[0], "GET /a:b"));
            Assert.StartsWith("405", await CallAsync(ports[0], "DELETE /a:b"));
            Assert.StartsWith("405", await CallAsync(ports[0], "GET /a:b", "Content-Length: 1\r\n"));
            Assert.StartsWith("405", await CallAsync(ports[0], "GET /a:b", "X_HTTP_Method_Override: DELETE\r\n"));
            Assert.StartsWith("405", await CallAsync(ports[1], "POST /grpc.health.v1.Health/Check"));
            Assert.StartsWith("200 h2", await CallAsync(ports[1], "GET /grpc.health.v1.Health/Check"));
            Assert.StartsWith("404", await CallAsync(ports[1], "GET /Db/Drop"));
            Assert.StartsWith("200", await CallAsync(ports[2]));
            Assert.StartsWith("503", await CallAsync(ports[3]));
            string metrics = await CallAsync(ports[4], "GET /metrics");
            Assert.Contains("consul_proxy_certificate_expiry_timestamp_seconds{service=\"db\"}", metrics);
            Assert.EndsWith("\napp GET /own\n", metrics);
        });
    }

    [Fact]
    public async Task After_the_signal_it_serves_upstreams_until_the_application_has_ended()
    {
        ProxyOptions options = await OptionsAsync();
        _registered["db"].Apply([], []);
        using var stop = new CancellationTokenSource();
        await using var host =
            new ProxyHost(options with { Sources = [options.Sources[0]], ShutdownGracePeriod = TimeSpan.FromHours(1) }, Log, Time);
        Task running = host.RunAsync(stop.Token);
        await ReadyAsync();

        await stop.CancelAsync();
        await Eventually.TrueAsync("it drains", async () => await CallAsync(_admin, "GET /ready") == "503 draining\n");

        Assert.Equal("200 db GET /", await CallAsync());
        Assert.StartsWith("200", await CallAsync(_admin, "POST /graceful_shutdown"));
        await running.InTimeAsync();
    }

    private async Task<ProxyOptions> OptionsAsync()
    {
        (_registered["web"], _registered["db"]) = (Web, await AddServiceAsync());
        var agent = new ConsulClientOptions { Address = $"127.0.0.1:{await StartServerAsync(AgentAsync)}" };
        return new ProxyOptions(agent, [new RegisteredProxy("web"), new RegisteredProxy("db")])
        {
            WaitsForRegistration = true,
            AdminAddress = new IPEndPoint(IPAddress.Loopback, _admin),
        };
    }

    private Task RunAsync(ProxyOptions options, Func<Task> test) => RunAsync(options, _ => test());

    private async Task RunAsync(ProxyOptions options, Func<ProxyHost, Task> test)
    {
        using var stop = new CancellationTokenSource();
        await using var host = new ProxyHost(options, Log, Time);
        Task running = host.RunAsync(stop.Token);
        try
        {
            await test(host);
        }
        finally
        {
            await stop.EndAsync(running);
        }
    }

    private static async Task<bool> IsListeningAsync(int port)
    {
        try
        {
            await using Stream stream = await ConnectAsync(port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private bool HasTakenOver() => Log.Lines.Any(line => line.Contains("Took over the listeners"));

    private async Task ReadyAsync()
    {
        Task<string> startup = CallAsync(_admin, "GET /graceful_startup");
        await SkipPausesAsync(() => startup.IsCompleted);
        Assert.Equal("200 ok\n", await startup);
    }

    /// <returns>Zero if the request succeeds.</returns>
    private int FailureOf(string path, string token) => path.Split('/') switch
    {
        _ when token == _deletedToken => 403,
        [.., "login"] when _refusesLogins => 500,
        [.., "leaf", _] when _isLeafRefused => 500,
        [.., "report"] when _takesNoReports => 404,
        [.., "proxy-config", not ""] when _isDeregistered => 404,
        _ => _failWith,
    };

    private async Task AgentAsync(HttpContext context)
    {
        await _agentStart;
        if (context.Request.Path == "/v1/status/leader")
        {
            await context.Response.WriteAsync($"\"{_leader}\"", context.RequestAborted);
            Interlocked.Increment(ref _leaderRequests);
            return;
        }

        if (context.Request.Path.Value!.EndsWith("/leaf/db", StringComparison.Ordinal))
        {
            Interlocked.Increment(ref _dbLeafRequests);
        }

        if (context.Request.Path.Value!.Split('/') is [.., "proxy-config", var proxy] && proxy == _unansweredProxy)
        {
            await new TaskCompletionSource().Task.WaitAsync(context.RequestAborted);
        }

        string token = _lastToken = context.Request.Headers["X-Consul-Token"].ToString();
        if (FailureOf(context.Request.Path.Value!, token) is > 0 and int status)
        {
            context.Response.StatusCode = status;
            await context.Response.WriteAsync("ACL not found", context.RequestAborted);
            return;
        }

        if (context.Request.Path.Value!.Contains("/proxy-config/"))
        {
            Assert.Equal(FormatVersions.Current.ToNumber(), context.Request.Query[FormatVersions.Parameter]);
        }

        string[] entries = _entries;
        var instance = new { Node = new { Address = "127.0.0.1" }, Service = new { _registered["db"].Port } };
        object body = context.Request.Path.Value!.Split('/') switch
        {
            [.., "proxy-config", ""] => MeshJson.Serialize(
                new ProxyFeed { Hash = $"{entries.Length}", DefaultAllow = true, Entries = Entries(entries) }),
            [.., "proxy-config", var id] => MeshJson.Serialize(_registered[id].Feed(Entries(entries)) with { Hash = $"{entries.Length}" }),
            [.., "proxy-health"] => new[] { new { Target = 0, Status = 200, Index = 1, Instances = new[] { instance } } },
            [.., "roots"] => TestCa.Roots(TestCa.Shared),
            [.., "leaf", var service] => TestCa.Shared.Leaf([TestCa.UriOf(service)]),
            [.., "login"] => Login(await JsonSerializer.DeserializeAsync<JsonElement>(context.Request.Body)),
            [.., "report"] => Take(await JsonSerializer.DeserializeAsync(context.Request.Body, OutcomeJson.Default.PartReport)),
            _ => Logout(token),
        };
        await context.Response.Body.WriteAsync(body as byte[] ?? JsonSerializer.SerializeToUtf8Bytes(body), context.RequestAborted);
    }

    private object Login(JsonElement request)
    {
        _logins.Enqueue(request.GetProperty("BearerToken").ToString());
        return new
        {
            SecretID = $"token-{_logins.Count}",
            CreateTime = "2020-01-01T00:00:00.123456789Z",
            ExpirationTime = "2020-01-02T00:00:00Z",
        };
    }

    private bool Take(PartReport? report)
    {
        _reports.Enqueue(report!);
        return true;
    }

    private bool Logout(string token)
    {
        _logouts.Enqueue(token);
        return true;
    }
}
