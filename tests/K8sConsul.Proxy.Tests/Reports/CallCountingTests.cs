using System.Net;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Http1;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests.Reports;

/// <summary>Each call is counted once at each end, and only the mesh's own faults fail a job.</summary>
public sealed class CallCountingTests : MeshTest
{
    [Fact]
    public void An_error_of_a_new_type_is_the_mesh_s_fault() =>
        Assert.Equal(CallOutcome.Failed, CallCounter.OutcomeOf((ProxyError)int.MaxValue, callsApplication: true));

    [Fact]
    public void A_busy_counter_gets_its_own_row_once_a_full_board_has_room()
    {
        var time = new ManualTime();
        var board = new JobBoard(time);
        for (int i = 0; i < ReportLimits.CountersMax; i++)
        {
            board.Traffic(new TrafficKey(Source: $"gone-{i}"));
        }

        CallCounter calls = new CallCounters(board, "web").Outbound("db", new TrafficKey(Destination: "db"), callsApplication: false);
        calls.Count(CallOutcome.Succeeded);
        Assert.Equal(ReportLimits.Other, Assert.Single(board.Read().Traffic).Key.Destination);
        for (int round = 0; round < 3; round++)
        {
            time.Advance(JobBoard.IdleTime);
            board.Read();
            calls.Count(CallOutcome.Succeeded);
        }

        Assert.Contains(board.Read().Traffic, static row => row.Key.Destination == "db");
    }

    [Fact]
    public void A_counter_that_the_board_has_forgotten_counts_again()
    {
        var time = new ManualTime();
        var board = new JobBoard(time);
        CallCounter calls = new CallCounters(board, "web").Outbound("db", new TrafficKey(Destination: "db"), callsApplication: false);
        calls.Count(CallOutcome.Succeeded);
        for (int round = 0; round < 3; round++)
        {
            time.Advance(JobBoard.IdleTime);
            board.Read();
        }

        calls.CountError(ProxyError.ConnectionRefused, "refused");

        Assert.Equal(1, Assert.Single(board.Read().Traffic).Failed);
        Assert.Equal("refused", Assert.Single(board.Read().Jobs).Error);
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("http")]
    public async Task Successes_and_denials_are_counted_at_both_ends(string protocol)
    {
        Sidecar db = await AddServiceAsync();
        Apply(Speaking(protocol));
        Assert.Equal("200 db GET /", await CallAsync());
        Apply(Speaking(protocol), DenyWeb);
        await CallAsync();

        Assert.Equal(["out web>db: 1 0 1 0"], Web.Plane.Traffic());
        Assert.Equal(["in web>db: 1 0 1 0"], db.Plane.Traffic());
        Assert.Empty(Web.Plane.Failures().Concat(db.Plane.Failures()));
    }

    [Fact]
    public async Task The_failures_of_an_upstream_end_with_its_listener()
    {
        Apply(Speaking("http"));
        await using NetworkStream caller = await ConnectAsync(Web.UpstreamPort);
        await caller.WriteAsync("PING\r\n"u8.ToArray());
        using var response = new StreamReader(caller);
        await response.ReadLineAsync().InTimeAsync();
        Assert.NotEmpty(Web.Plane.Failures());

        Web.ImplicitUpstreams = 1;
        Apply(Speaking("http"));

        Assert.DoesNotContain(Web.Plane.Failures(), static failure => failure.StartsWith("upstream", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("PING\r\n", true)]
    [InlineData("GET / HTTP/1.1\r\nno colon\r\n\r\n", false)]
    public async Task Another_protocol_fails_an_upstream_of_HTTP_but_a_faulty_request_does_not(string sent, bool fails)
    {
        await AddServiceAsync();
        Apply(Speaking("http"));
        await using NetworkStream caller = await ConnectAsync(Web.UpstreamPort);

        await caller.WriteAsync(Encoding.ASCII.GetBytes(sent));
        using var response = new StreamReader(caller);

        Assert.StartsWith("HTTP/1.1 400", await response.ReadLineAsync().InTimeAsync(), StringComparison.Ordinal);
        Assert.Equal(fails ? [$"upstream [db] {Http1Parser.NotHttp}"] : [], Web.Plane.Failures());
    }

    [Theory]
    [InlineData("tcp", true)]
    [InlineData("tcp", false)]
    [InlineData("http", true)]
    public async Task A_dead_application_fails_the_delivery_until_the_catalog_knows_of_it(string protocol, bool multiplex)
    {
        Sidecar db = AddSidecar("db", Ports.Take());
        Web.UpstreamConfig["multiplex"] = multiplex;
        Apply(Speaking(protocol));
        await CallAsync();
        Assert.Matches(@"^delivery \[db\] .*cannot reach its application", Assert.Single(Web.Plane.Failures()));
        db.IsHealthy = false;
        Apply(Speaking(protocol));
        await CallAsync();

        Assert.Equal(["out web>db: 0 2 0 0"], Web.Plane.Traffic());
        Assert.Equal(["in web>db: 0 1 0 0"], db.Plane.Traffic());
        Assert.Equal(0, Assert.Single(Web.Plane.Jobs.Read().Jobs).Streak);
        Assert.Empty(db.Plane.Failures());
    }

    [Fact]
    public async Task An_application_that_resets_is_not_the_mesh_s_fault()
    {
        Sidecar db = await AddServiceAsync(context =>
        {
            context.Abort();
            return Task.CompletedTask;
        });
        Apply(Http);

        Assert.StartsWith("503", await CallAsync());

        Assert.Equal(["out web>db: 0 1 0 0"], Web.Plane.Traffic());
        Assert.Equal(["in web>db: 0 1 0 0"], db.Plane.Traffic());
    }

    [Theory]
    [InlineData("tcp", "dead proxy", "connect to")]
    [InlineData("http", "dead proxy", "connect to")]
    [InlineData("tcp", "wrong identity", "connect to")]
    [InlineData("http", "wrong identity", "connect to")]
    [InlineData("tcp", "no sidecar", "no instance with a sidecar")]
    [InlineData("http", "no sidecar", "no instance with a sidecar")]
    public async Task A_call_that_the_mesh_cannot_deliver_fails_the_upstream_s_job(string protocol, string fault, string error)
    {
        Sidecar db = await AddServiceAsync(name: fault == "no sidecar" ? "other" : "db");
        db.Credentials = fault == "wrong identity" ? TestCa.Shared.Credentials("other") : db.Credentials;
        Apply(Speaking(protocol));
        if (fault == "dead proxy")
        {
            await db.Plane.DisposeAsync();
        }

        await CallAsync();

        Assert.Equal(["out web>db: 0 0 0 1"], Web.Plane.Traffic());
        Assert.Matches($@"^upstream \[db\] .*{error}", Assert.Single(Web.Plane.Failures()));
    }

    [Theory]
    [InlineData(true, "out web>db 0: 0 0 0 1")]
    [InlineData(false, "out web>db 0: 0 1 0 0")]
    public async Task A_timeout_is_the_mesh_s_fault_if_the_callee_s_proxy_never_responded(bool isProxySilent, string row)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Sidecar db = await AddServiceAsync(context =>
        {
            reached.SetResult();
            return Task.Delay(Timeout.Infinite, context.RequestAborted);
        });
        using var silent = new TcpListener(IPAddress.Loopback, db.Port);
        if (isProxySilent)
        {
            silent.Start();
        }

        Apply(Http, RouteAll("'RequestTimeout':'2s'"));
        Task<string> call = CallAsync();
        using Socket? accepted = isProxySilent ? await silent.AcceptSocketAsync().InTimeAsync() : null;
        await (isProxySilent ? Task.CompletedTask : reached.Task).InTimeAsync();
        Time.Advance(TimeSpan.FromSeconds(2));

        Assert.StartsWith("504", await call);
        Assert.Equal([row], Web.Plane.Traffic());
    }

    [Theory]
    [InlineData(2, "out web>db: 0 1 0 0")]
    [InlineData(0, "")]
    public async Task A_call_that_its_caller_gives_up_is_no_success_and_after_a_wait_an_error(int seconds, string row)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Sidecar db = await AddServiceAsync(context =>
        {
            reached.SetResult();
            return Task.Delay(Timeout.Infinite, context.RequestAborted);
        });
        Apply(Http);
        await using NetworkStream stream = await ConnectAsync(Web.UpstreamPort);
        Task<string> call = SendRawAsync(stream);
        await reached.Task.InTimeAsync();
        Time.Advance(TimeSpan.FromSeconds(seconds));

        stream.Socket.Shutdown(SocketShutdown.Send);
        await call;

        Assert.Equal(row, string.Concat(Web.Plane.Traffic()));
        Assert.Equal(row.Replace("out", "in", StringComparison.Ordinal), string.Concat(db.Plane.Traffic()));
        Assert.Empty(Web.Plane.Failures().Concat(db.Plane.Failures()));
    }

    [Fact]
    public void Many_failing_destinations_share_a_limit_in_the_log()
    {
        var metrics = new ProxyMetrics(TimeProvider.System);

        int logged = Enumerable.Range(0, 300).Count(n => Runtime.Failures.Count(metrics.Outbound("web", $"d{n}"), "no_such_service"));

        Assert.Equal(50, logged);
        Assert.True(Runtime.Failures.Count(metrics.Outbound("web", "db"), "connection_refused"));
    }

    [Fact]
    public async Task Requests_are_counted_by_route_target_and_subset_with_their_latency()
    {
        (await AddServiceAsync()).Filter = "v1 in Service.Tags";
        (await AddServiceAsync(Failing)).Filter = "v2 in Service.Tags";
        await AddServiceAsync(name: "backup");
        Apply(
            Http,
            "{'Kind':'service-resolver','Name':'db','DefaultSubset':'v1',"
                + "'Subsets':{'v1':{'Filter':'v1 in Service.Tags'},'v2':{'Filter':'v2 in Service.Tags'}}}",
            "{'Kind':'service-resolver','Name':'gone','Failover':{'*':{'Service':'backup'}}}",
            "{'Kind':'service-router','Name':'db','Routes':[{'Match':{'HTTP':{'PathPrefix':'/new'}},'Destination':{'ServiceSubset':'v2'}},"
                + "{'Match':{'HTTP':{'PathPrefix':'/old'}},'Destination':{'Service':'gone'}}]}");

        foreach (string path in new[] { "/", "/", "/new", "/old" })
        {
            await CallAsync("GET " + path);
        }

        Assert.Equal(["out web>db 0 v2: 0 1 0 0", "out web>db 1 backup: 1 0 0 0", "out web>db v1: 2 0 0 0"], Web.Plane.Traffic());
        Assert.Equal(4, Web.Plane.Jobs.Read().Traffic.Sum(static row => row.Latency.Sum()));
        Assert.Empty(Web.Plane.Failures());

        static Task Failing(HttpContext context)
        {
            context.Response.StatusCode = 500;
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_stranger_s_handshake_is_only_a_minor_failure()
    {
        Sidecar db = await AddServiceAsync();
        Apply();

        Assert.Equal("closed", await CallAsync(db.Port));

        Assert.Equal((JobKinds.Handshake.Name, true), db.Plane.Jobs.Read().Jobs.Select(static job => (job.Name, job.Minor)).Single());
    }

    [Fact]
    public void A_listener_fails_until_its_port_is_free()
    {
        using var occupant = new TcpListener(IPAddress.Loopback, Web.UpstreamPort);
        occupant.Start();
        Apply();
        Assert.StartsWith($"listener [127.0.0.1:{Web.UpstreamPort}] listen", Assert.Single(Web.Plane.Failures()));

        occupant.Stop();
        Time.Advance(TimeSpan.FromSeconds(1));

        Assert.Empty(Web.Plane.Failures());
    }

    private static string Speaking(string protocol) => Http.Replace("http", protocol, StringComparison.Ordinal);
}
