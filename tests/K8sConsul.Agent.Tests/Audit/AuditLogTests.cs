using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Acl;
using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Configuration;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Tests.Audit;

/// <summary>The log with an output and a token lookup that the test holds up or breaks.</summary>
public sealed class AuditLogTests : ITokenResolver, IAuditOutput
{
    private static readonly Authorizer _alice = new([], allowsByDefault: false, new TokenIdentity("id")
    {
        Description = "laptop",
        CreateTime = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000),
    });

    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000));
    private readonly StringBuilder _written = new();
    private readonly CollectingLogger<AuditSink> _logger = new();
    private readonly JobBoard _jobs;
    private readonly AuditSink _sink;
    private readonly AuditLog _log;
    private Task<Authorizer?> _lookup = Task.FromResult<Authorizer?>(_alice);
    private Action _beforeWrite = static () => { };
    private Action _rotate = static () => { };

    public AuditLogTests()
    {
        _jobs = new JobBoard(_time);
        _sink = new AuditSink(new AuditSinkConfig("s", "a.json") { Exclusions = [("GET", "/v1/health/")] }, this, _jobs, _time, _logger);
        _log = new AuditLog([_sink], this, _time);
    }

    [Fact]
    public async Task A_request_gives_the_two_events_of_Consul_Enterprise()
    {
        const string Ending = "\"response\":{\"status\":\"403\"},\"stage\":\"OperationComplete\"";
        AuditEntry entry = Begin();
        _time.Advance(TimeSpan.FromSeconds(1));
        entry.Complete(403);

        JsonNode[] events = await StopAsync();

        string[] ids = [.. events.Select(static one => (string)one["payload"]!["id"]!), (string)events[0]["payload"]!["request_id"]!];
        Assert.Equal(3, ids.Select(Guid.Parse).Distinct().Count());
        Assert.Equal(Expected(0, "\"stage\":\"OperationStart\"") + Expected(1, Ending), _written.ToString());

        string Expected(int second, string ending) => $$$"""
            {"created_at":"2027-01-15T08:00:0{{{second}}}.0000000Z","event_type":"audit","payload":{"id":"{{{ids[second]}}}","version":"1",
            "type":"HTTPEvent","timestamp":"2027-01-15T08:00:0{{{second}}}.0000000Z","request_id":"{{{ids[2]}}}",
            "auth":{"accessor_id":"id","description":"laptop","create_time":"2023-11-14T22:13:20.0000000Z"},
            "request":{"operation":"PUT","endpoint":"/v1/kv/a","remote_addr":"192.0.2.1:5","user_agent":"a\nb","host":""},{{{ending}}} }}
            """.ReplaceLineEndings(string.Empty).Replace(" ", string.Empty) + "\n";
    }

    [Fact]
    public async Task An_exclusion_applies_to_its_method_and_prefix()
    {
        Assert.Null(_log.Begin("GET", "/v1/health/service/web", static () => throw new InvalidOperationException("not needed")));
        Assert.NotNull(Begin("PUT", "/v1/health/service/web"));
        Assert.NotNull(Begin("GET", "/v1/kv/v1/health/"));
        Assert.Equal(2, (await StopAsync()).Length);
    }

    [Fact]
    public async Task A_request_does_not_wait_for_its_token_and_its_events_keep_their_order_and_times()
    {
        var lookup = new TaskCompletionSource<Authorizer?>();
        _lookup = lookup.Task;
        Begin().Complete(200);
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.Empty(Flushed());

        lookup.SetResult(_alice);
        await Eventually.TrueAsync(() => Flushed().Length == 2, "both events are written");

        Assert.Equal(
            ["OperationStart id 2027-01-15T08:00:00.0000000Z", "OperationComplete id 2027-01-15T08:00:00.0000000Z"],
            (await StopAsync()).Select(static one => $"{one["payload"]!["stage"]} {Auth(one)["accessor_id"]} {one["created_at"]}"));
    }

    [Fact]
    public async Task Few_events_wait_for_a_lookup_that_hangs_and_a_stop_writes_them()
    {
        _lookup = new TaskCompletionSource<Authorizer?>().Task;
        for (int i = 0; i < AuditLog.WaitingMax + 3; i++)
        {
            Begin().Complete(200);
        }

        Assert.Equal(2 * 3, Flushed().Length);
        JsonNode[] events = await StopAsync();
        Assert.Equal(2 * (AuditLog.WaitingMax + 3), events.Length);
        Assert.All(events, static one => Assert.Equal("the token could not be looked up", (string?)Auth(one)["error"]));
    }

    [Theory]
    [InlineData(false, "the token does not exist")]
    [InlineData(true, "the token could not be looked up")]
    public async Task An_event_says_why_it_names_no_caller(bool fails, string error)
    {
        _lookup = fails ? Task.FromException<Authorizer?>(ApiRefusedException.Failed("no servers")) : Task.FromResult<Authorizer?>(null);
        Begin();

        Assert.Equal(error, (string?)Auth(Assert.Single(await StopAsync()))["error"]);
    }

    [Fact]
    public async Task An_output_that_hangs_holds_up_no_request_and_the_gap_has_the_number_of_lost_events()
    {
        const int Requests = 6000;
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var released = new ManualResetEventSlim();
        _beforeWrite = () =>
        {
            reached.TrySetResult();
            released.Wait();
        };
        await _log.StartAsync(default);
        await reached.Task.InTimeAsync();

        for (int i = 0; i < Requests; i++)
        {
            Begin().Complete(200);
        }

        Assert.Equal(["audit-loss"], FailingJobs());
        _time.Advance(TimeSpan.FromSeconds(15));
        Assert.Contains("audit", FailingJobs());
        released.Set();
        JsonNode[] events = Flushed();

        Assert.Equal("GapEvent", (string?)events[0]["payload"]!["type"]);
        long lost = (long)events[0]["payload"]!["lost_events"]!;
        Assert.Equal((2L * Requests, lost), (lost + events.Length - 1, _log.LostEvents));
        await StopAsync();
    }

    [Fact]
    public async Task An_output_that_fails_is_reported_until_it_works_again()
    {
        _beforeWrite = static () => throw new UnauthorizedAccessException();
        await _log.StartAsync(default);
        Flushed();
        JobReport report = Assert.Single(_jobs.Read().Jobs);
        Assert.Equal(("audit", "sink \"s\"", "write a.json: permission denied"), (report.Name, report.Subject, report.Error));
        Begin().Complete(200);
        Flushed();

        _beforeWrite = static () => { };
        Begin();
        JsonNode[] events = await StopAsync();

        Assert.Equal(
            ["GapEvent 2", "HTTPEvent "], events.Select(static one => $"{one["payload"]!["type"]} {one["payload"]!["lost_events"]}"));
        Assert.Equal(["audit-loss"], FailingJobs());
    }

    [Fact]
    public async Task An_output_that_fails_gives_one_line_of_the_log_in_ten_seconds()
    {
        _beforeWrite = static () => throw new UnauthorizedAccessException();
        foreach ((int seconds, int lines) in new[] { (0, 1), (9, 1), (2, 2) })
        {
            _time.Advance(TimeSpan.FromSeconds(seconds));
            Begin();
            Flushed();
            Assert.Equal(lines, _logger.Lines.Count);
        }

        Assert.EndsWith("[Warning] audit sink failed: sink=s error=write a.json: permission denied", _logger.Lines.First());
        await StopAsync();
    }

    [Fact]
    public async Task A_rotation_that_fails_is_reported_and_loses_no_event()
    {
        _rotate = static () => throw new UnauthorizedAccessException();
        Begin().Complete(200);

        Assert.Equal(2, (await StopAsync()).Length);
        Assert.Equal("rotate a.json: permission denied", Assert.Single(_jobs.Read().Jobs).Error);
    }

    [Fact]
    public async Task An_agent_without_a_usable_sink_has_no_log_and_reports_why()
    {
        Assert.Null(AuditLog.Create(new AuditConfig([], []), Stream.Null, this, _jobs, _time, _logger));
        Assert.Empty(FailingJobs());

        Assert.Null(AuditLog.Create(new AuditConfig([], ["a mistake"]), Stream.Null, this, _jobs, _time, _logger));
        Assert.Equal("a mistake", Assert.Single(_jobs.Read().Jobs).Error);
        await StopAsync();
    }

    ValueTask<Authorizer?> ITokenResolver.ResolveAsync(string secret, CancellationToken cancellationToken) =>
        new(_lookup.WaitAsync(cancellationToken));

    Task ITokenResolver.WaitForChangeAsync(string secret, Authorizer? known, CancellationToken cancellationToken) =>
        Task.Delay(Timeout.InfiniteTimeSpan, _time, cancellationToken);

    void IAuditOutput.RotateIfDue() => _rotate();

    void IAuditOutput.Write(ReadOnlySpan<byte> lines)
    {
        _beforeWrite();
        lock (_written)
        {
            _written.Append(Encoding.UTF8.GetString(lines));
        }
    }

    void IAuditOutput.Close()
    {
        // The text stays for the test.
    }

    private static JsonNode Auth(JsonNode written) => written["payload"]!["auth"]!;

    private AuditEntry Begin(string method = "PUT", string path = "/v1/kv/a") =>
        _log.Begin(method, path, () => (new AuditedRequest(method, path, string.Empty, "192.0.2.1:5") { UserAgent = "a\nb" }, "s3cret"))!;

    private string[] FailingJobs() => [.. _jobs.Read().Jobs.Select(static job => job.Name)];

    private JsonNode[] Flushed()
    {
        Assert.True(_sink.Flush(Eventually.Timeout));
        lock (_written)
        {
            return [.. _written.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonNode.Parse(line)!)];
        }
    }

    private async Task<JsonNode[]> StopAsync()
    {
        await _log.StopAsync();
        return Flushed();
    }
}
