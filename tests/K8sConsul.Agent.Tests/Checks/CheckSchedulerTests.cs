using K8sConsul.Agent.Checks;
using K8sConsul.Agent.Checks.Probes;
using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Checks;

public sealed class CheckSchedulerTests : IAsyncDisposable
{
    private static readonly CheckDefinitionRecord Tcp = new() { Tcp = "x", Interval = TimeSpan.FromSeconds(10) };

    private readonly ManualTime _time = new();
    private readonly FakeProbe _probe = new();
    private readonly System.Threading.Channels.Channel<(string Id, string Status, string Output)> _results =
        System.Threading.Channels.Channel.CreateUnbounded<(string, string, string)>();

    private readonly CheckScheduler _scheduler;

    public CheckSchedulerTests()
    {
        _scheduler = Create(new CheckSchedulerOptions());
        _scheduler.Start();
    }

    [Fact]
    public async Task The_first_run_waits_for_its_random_part_and_the_next_for_the_interval_after_the_end()
    {
        _scheduler.Start("c", Tcp, token: "");
        await Settled();
        Assert.Equal(TimeSpan.FromSeconds(4), _time.NextDue);
        _time.Advance(TimeSpan.FromSeconds(4));
        FakeRun first = await _probe.NextRun();
        _time.Advance(TimeSpan.FromSeconds(3));
        first.End(CheckResult.Passing("well"));
        Assert.Equal(("c", CheckStatus.Passing, "well"), await NextResult());
        await Settled();
        Assert.Equal(TimeSpan.FromSeconds(10), _time.NextDue);
        _time.Advance(TimeSpan.FromSeconds(10));
        (await _probe.NextRun()).End(CheckResult.Critical("ill"));
        Assert.Equal(("c", CheckStatus.Critical, "ill"), await NextResult());
    }

    [Fact]
    public async Task A_veto_replaces_the_result_of_a_probe()
    {
        _scheduler.Veto = id => id == "c" ? "not ready" : null;
        _scheduler.Start("c", Tcp, token: "");
        _scheduler.RunNow("c");
        (await _probe.NextRun()).End(CheckResult.Passing("well"));
        Assert.Equal(("c", CheckStatus.Critical, "not ready"), await NextResult());
    }

    [Fact]
    public async Task A_check_whose_result_cannot_be_judged_is_critical_delays_no_other_and_runs_again()
    {
        _scheduler.Veto = id => id == "bad" ? throw new InvalidDataException() : null;
        _scheduler.Start("bad", Tcp, token: "");
        _scheduler.RunNow("bad");
        (await _probe.NextRun()).End(CheckResult.Passing("well"));
        (string checkId, string status, _) = await NextResult();
        Assert.Equal(("bad", CheckStatus.Critical), (checkId, status));
        await Eventually.TrueAsync(() => _time.NextDue == Tcp.Interval, "its next run is planned");

        _scheduler.Start("good", Tcp, token: "");
        _scheduler.RunNow("good");
        (await _probe.NextRun()).End(CheckResult.Passing("well"));
        Assert.Equal(("good", CheckStatus.Passing, "well"), await NextResult());
    }

    [Fact]
    public async Task A_remote_alias_whose_watch_breaks_becomes_critical()
    {
        _scheduler.Start("c", new CheckDefinitionRecord { AliasNode = "n2" }, token: "");
        Assert.Equal(("c", CheckStatus.Passing, "well"), await NextResult());
        Assert.Equal(("c", CheckStatus.Critical, "broken"), await NextResult());
    }

    [Fact]
    public async Task A_stopped_check_gives_no_result_any_more()
    {
        _scheduler.Start("c", Tcp, token: "");
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(4));
        FakeRun run = await _probe.NextRun();
        _scheduler.Stop("c");
        await run.Cancelled;
        _scheduler.Start("d", Tcp, token: "");
        await Settled();

        // The end of a run wakes the loop, and the clock must stand still until that has armed its timer again.
        long armed = _time.TimesArmed;
        run.End(CheckResult.Passing("too late"));
        await Eventually.TrueAsync(() => _time.TimesArmed > armed, "the loop has seen the end of the run");
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(4));
        (await _probe.NextRun()).End(CheckResult.Passing("in time"));
        Assert.Equal(("d", CheckStatus.Passing, "in time"), await NextResult());
    }

    [Fact]
    public async Task The_same_check_registered_again_keeps_its_turn_and_another_begins_anew()
    {
        _scheduler.Start("c", Tcp, token: "");
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(3));
        _scheduler.Start("c", Tcp with { ScriptArgs = [] }, token: "");
        await Settled();
        Assert.Equal(TimeSpan.FromSeconds(1), _time.NextDue);
        _scheduler.Start("c", Tcp with { Tcp = "y" }, token: "");
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(4));
        Assert.Equal("y", (await _probe.NextRun()).Check.Tcp);
    }

    [Fact]
    public async Task A_TTL_of_years_does_not_stop_the_scheduler()
    {
        _scheduler.Start("ttl", new CheckDefinitionRecord { Ttl = TimeSpan.FromDays(3650) }, token: "");
        await Settled();
        Assert.Equal(TimeSpan.FromDays(1), _time.NextDue);
        _scheduler.Start("c", Tcp, token: "");
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(4));
        (await _probe.NextRun()).End(CheckResult.Passing("well"));
        Assert.Equal(("c", CheckStatus.Passing, "well"), await NextResult());
    }

    [Fact]
    public async Task A_TTL_registered_again_begins_anew()
    {
        CheckDefinitionRecord ttl = new() { Ttl = TimeSpan.FromSeconds(30) };
        _scheduler.Start("ttl", ttl, token: "");
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(20));
        _scheduler.Start("ttl", ttl, token: "");
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(29));
        await Settled();
        Assert.False(_results.Reader.TryRead(out _));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(("ttl", CheckStatus.Critical, "TTL expired"), await NextResult());
    }

    [Fact]
    public async Task Thresholds_damp_what_is_published()
    {
        _scheduler.Start("c", Tcp with { FailuresBeforeCritical = 2 }, token: "");
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(4));
        foreach (CheckResult result in new[] { CheckResult.Passing("1"), CheckResult.Critical("2"), CheckResult.Critical("3") })
        {
            (await _probe.NextRun()).End(result);
            await Settled();
            _time.Advance(TimeSpan.FromSeconds(10));
        }

        Assert.Equal(("c", CheckStatus.Passing, "1"), await NextResult());
        Assert.Equal(("c", CheckStatus.Critical, "3"), await NextResult());
    }

    [Fact]
    public async Task A_probe_that_throws_is_a_critical_result()
    {
        _scheduler.Start("c", Tcp, token: "");
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(4));
        (await _probe.NextRun()).Fail(new InvalidOperationException("no such thing"));
        Assert.Equal(("c", CheckStatus.Critical, "no such thing"), await NextResult());
    }

    [Fact]
    public async Task No_more_run_at_once_than_the_lane_allows_and_the_others_follow_in_order()
    {
        await using CheckScheduler narrow = Create(new CheckSchedulerOptions { NetworkRunsMax = 2 });
        narrow.Start();
        for (int i = 0; i < 5; i++)
        {
            narrow.Start($"c{i}", Tcp with { Tcp = $"c{i}" }, token: "");
        }

        await Settled(narrow);
        _time.Advance(TimeSpan.FromSeconds(4));
        List<string> order = [];
        FakeRun running = await _probe.NextRun();
        FakeRun other = await _probe.NextRun();
        for (int i = 0; i < 5; i++)
        {
            Assert.True(_probe.Running <= 2, $"{_probe.Running} run at once");
            order.Add(running.Check.Tcp);
            running.End(CheckResult.Passing(""));
            running = other;
            other = i < 3 ? await _probe.NextRun() : other;
        }

        Assert.Equal(["c2", "c3", "c4"], order.Skip(2));
    }

    [Fact]
    public async Task A_TTL_that_is_not_reported_in_time_expires_once()
    {
        _scheduler.Start("ttl", new CheckDefinitionRecord { Ttl = TimeSpan.FromSeconds(30) }, token: "");
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(("ttl", CheckStatus.Critical, "TTL expired"), await NextResult());
        await Idle();
        _time.Advance(TimeSpan.FromHours(1));
        Assert.False(_results.Reader.TryRead(out _));
    }

    [Fact]
    public async Task A_report_begins_the_TTL_anew_and_is_quoted_when_it_expires()
    {
        _scheduler.Start("ttl", new CheckDefinitionRecord { Ttl = TimeSpan.FromSeconds(30), OutputMaxSize = 5 }, token: "");
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(20));
        Assert.Equal("hello ... (captured 5 of 6 bytes)", _scheduler.ReportTtl("ttl", CheckStatus.Warning, "hello!"));
        Assert.Equal(("ttl", CheckStatus.Warning, "hello ... (captured 5 of 6 bytes)"), await NextResult());
        await Settled();

        // The loop wakes at the former deadline, and the clock must stand still until it has armed its timer for the new one.
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(10));
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(19));
        await Settled();
        Assert.False(_results.Reader.TryRead(out _), "it expired too early");
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(("ttl", CheckStatus.Critical, "TTL expired (last output before timeout follows): hello ... (captured 5 of 6 bytes)"), await NextResult());
        Assert.NotNull(_scheduler.ReportTtl("ttl", CheckStatus.Passing, ""));
        Assert.Equal(CheckStatus.Passing, (await NextResult()).Status);
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(("ttl", CheckStatus.Critical, "TTL expired"), await NextResult());
    }

    [Fact]
    public void Only_TTL_checks_take_reports()
    {
        _scheduler.Start("c", Tcp, token: "");
        Assert.Null(_scheduler.ReportTtl("c", CheckStatus.Passing, ""));
        Assert.Null(_scheduler.ReportTtl("nope", CheckStatus.Passing, ""));
    }

    [Fact]
    public async Task Stopping_the_scheduler_waits_for_the_runs_under_way()
    {
        CheckScheduler scheduler = Create(new CheckSchedulerOptions());
        scheduler.Start();
        scheduler.Start("c", Tcp, token: "");
        await Settled(scheduler);
        _time.Advance(TimeSpan.FromSeconds(4));
        FakeRun run = await _probe.NextRun();
        Task stopped = scheduler.DisposeAsync().AsTask();
        await run.Cancelled;
        Assert.False(stopped.IsCompleted, "it did not wait for the run");
        run.End(CheckResult.Passing(""));
        await stopped.WaitAsync(Eventually.Timeout);
        Assert.False(_results.Reader.TryRead(out _));
    }

    public ValueTask DisposeAsync()
    {
        _probe.EndAll();
        return _scheduler.DisposeAsync();
    }

    private CheckScheduler Create(CheckSchedulerOptions options) => new(
        "n1",
        options,
        new Dictionary<CheckKind, IProbe> { [CheckKind.Tcp] = _probe },
        (id, status, output) => _results.Writer.TryWrite((id, status, output)),
        new BrokenAliases(),
        static max => max * 0.4,
        _time,
        NullLogger.Instance);

    private Task<(string Id, string Status, string Output)> NextResult() => _results.Reader.ReadAsync().InTimeAsync();

    /// <summary>The loop has seen everything and has armed its timer again.</summary>
    private Task Settled(CheckScheduler? scheduler = null) =>
        Eventually.TrueAsync(() => _time.Armed > 0 && (scheduler ?? _scheduler).IsIdle, "the loop waits for its timer");

    private Task Idle() => Eventually.TrueAsync(() => _scheduler.IsIdle, "the loop waits");
}

/// <summary>A probe whose runs are ended by the test.</summary>
internal sealed class FakeProbe : IProbe
{
    private readonly System.Threading.Channels.Channel<FakeRun> _runs = System.Threading.Channels.Channel.CreateUnbounded<FakeRun>();
    private readonly List<FakeRun> _all = [];
    private int _running;

    public int Running => Volatile.Read(ref _running);

    public async Task<CheckResult> RunAsync(CheckDefinitionRecord check, int outputMax, CancellationToken stop)
    {
        Interlocked.Increment(ref _running);
        FakeRun run = new(check, stop);
        lock (_all)
        {
            _all.Add(run);
        }

        _runs.Writer.TryWrite(run);
        try
        {
            return await run.Result;
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    public Task<FakeRun> NextRun() => _runs.Reader.ReadAsync().InTimeAsync();

    public void EndAll()
    {
        lock (_all)
        {
            _all.ForEach(static run => run.End(CheckResult.Passing("")));
        }
    }
}

internal sealed class FakeRun
{
    private readonly TaskCompletionSource<CheckResult> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _cancelled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public FakeRun(CheckDefinitionRecord check, CancellationToken stop)
    {
        Check = check;
        stop.Register(() => _cancelled.TrySetResult());
    }

    public CheckDefinitionRecord Check { get; }

    public Task<CheckResult> Result => _result.Task;

    public Task Cancelled => _cancelled.Task.WaitAsync(Eventually.Timeout);

    public void End(CheckResult result) => _result.TrySetResult(result);

    public void Fail(Exception error) => _result.TrySetException(error);
}

/// <summary>Reports once, and then fails in a way that a runner does not expect.</summary>
internal sealed class BrokenAliases : IRemoteAliasRunner
{
    public Task WatchAsync(CheckDefinitionRecord alias, string token, Action<CheckResult> report, CancellationToken stop)
    {
        report(CheckResult.Passing("well"));
        return Task.FromException(new InvalidOperationException("broken"));
    }
}
