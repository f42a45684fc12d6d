using System.Collections.Concurrent;
using System.Text;
using K8sConsul.Cli.Commands.Locks;
using K8sConsul.Cli.Tests.Transcripts;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Tests.Locks;

/// <summary>A contender talks to a scripted agent. Each test lists the requests that it expects, in order, with their responses.</summary>
public sealed class StandbyTests : IAsyncDisposable
{
    private const string Create = "PUT /v1/session/create";
    private const string Read = "GET /v1/kv/job";
    private const string Write = "PUT /v1/kv/job";
    private const string Recovered = "recovered";

    private static readonly PeerAnswer _true = Json("true");
    private static readonly PeerAnswer _free = new(404, [], []);
    private static readonly PeerAnswer _noLeader = new(500, [], "No cluster leader"u8.ToArray());

    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<(string Request, PeerAnswer Answer)> _script = new();
    private readonly ConcurrentQueue<string> _unexpected = new();
    private readonly ConcurrentQueue<string> _retries = new();
    private readonly HttpPeer _agent;
    private readonly ConsulClient _client;

    /// <summary>The machine is suspended for this long while the lock's key is written.</summary>
    private TimeSpan _pauseAtWrite;

    public StandbyTests()
    {
        _agent = new HttpPeer(request => Task.FromResult(Answer(request)));
        _client = ConsulClient.TryCreate(new ConsulClientOptions { Address = _agent.Address }, out _)!;
        Time = new PausingTime(_time);
    }

    private PausingTime Time { get; }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _agent.DisposeAsync();
    }

    [Theory]
    [InlineData(500)]
    [InlineData(429)]
    [InlineData(503)]
    public async Task A_standby_outlasts_errors_and_takes_over(int status)
    {
        var error = new PeerAnswer(status, [], []);
        Expect((Create, Id("a")), (Read, HeldBy("other")), (Read, error), (Renew("a"), error), (Renew("a"), error));
        Expect(Renewed("a"), (Read, HeldBy("other")), (Read, _free), (Write, _true));

        Assert.True(await AcquireAsync(Mutex()));
        Assert.Collection(
            _retries,
            static line => Assert.StartsWith("failed to read lock", line, StringComparison.Ordinal),
            static line => Assert.StartsWith("failed to renew session", line, StringComparison.Ordinal),
            static line => Assert.Equal(Recovered, line));
    }

    [Fact]
    public async Task A_standby_whose_session_has_ended_opens_another()
    {
        Expect((Create, Id("a")), (Read, HeldBy("other")), (Read, _noLeader), (Renew("a"), _free), Destroyed("a"), (Create, _noLeader));
        Expect((Create, Id("b")), (Read, _free), (Write + "?acquire=b", _true));

        Assert.True(await AcquireAsync(Mutex()));
    }

    [Fact]
    public async Task A_write_with_an_unknown_outcome_is_settled_by_a_read()
    {
        Expect((Create, Id("a")), (Read, HeldBy("other")), (Read, _free), (Write, _noLeader), Renewed("a"), (Read, HeldBy("a")));

        Assert.True(await AcquireAsync(Mutex()));
        Assert.Equal(Recovered, _retries.Last());
    }

    [Fact]
    public async Task A_lock_does_not_count_as_held_if_its_session_ended_during_a_pause()
    {
        _pauseAtWrite = TimeSpan.FromMinutes(1);
        Expect((Create, Id("a")), (Read, _free), (Write, _true), (Renew("a"), _free), Destroyed("a"));
        Expect((Create, Id("b")), (Read, _free), (Write, _true), Renewed("b"));

        Assert.True(await AcquireAsync(Mutex()));
    }

    [Fact]
    public async Task A_slot_is_not_taken_with_a_session_that_has_ended()
    {
        PeerAnswer entered = Json($$"""[{"Key":"job/b","Flags":{{SemaphoreRule.Flags}},"Session":"b"}]""");
        Expect((Create, Id("a")), (Write + "/a", _true), (Read, _free), Destroyed("a"));
        Expect((Create, Id("b")), (Write + "/b", _true), (Read, entered), (Write + "/.lock", _true));

        Assert.True(await AcquireAsync(new SemaphoreLock("job/.lock", limit: 2, new PatientClient(_client, Time), Settings(null), Time)));
    }

    [Fact]
    public async Task The_timeout_also_ends_the_retries()
    {
        Expect((Create, Id("a")), (Read, HeldBy("other")), (Read, _noLeader), (Renew("a"), _noLeader), Destroyed("a"));

        Assert.False(await AcquireAsync(Mutex(timeout: TimeSpan.FromSeconds(1))));
    }

    [Fact]
    public async Task A_denial_ends_a_standby()
    {
        Expect((Create, Id("a")), (Read, HeldBy("other")), (Read, new PeerAnswer(403, [], [])), Destroyed("a"));

        await Assert.ThrowsAsync<LockException>(() => AcquireAsync(Mutex()));
    }

    [Fact]
    public async Task An_error_before_the_lock_was_read_is_not_retried()
    {
        Expect((Create, Id("a")), (Read, _noLeader), Destroyed("a"));

        await Assert.ThrowsAsync<LockException>(() => AcquireAsync(Mutex()));
    }

    [Fact]
    public async Task An_error_of_the_first_write_to_a_free_lock_is_not_retried()
    {
        Expect((Create, Id("a")), (Read, _free), (Write, _noLeader), Destroyed("a"));

        await Assert.ThrowsAsync<LockException>(() => AcquireAsync(Mutex()));
    }

    [Fact]
    public async Task A_held_lock_outlasts_a_refused_read()
    {
        MutexLock held = Mutex();
        Expect((Create, Id("a")), (Read, _free), (Write, _true));
        Assert.True(await AcquireAsync(held));
        Expect((Read, new PeerAnswer(429, [], [])), (Read, HeldBy("other")));

        Task<string> loss = held.AwaitLossAsync(TestContext.Current.CancellationToken);
        await _time.AdvanceThroughTimersAsync(TimeSpan.FromSeconds(1), loss);

        Assert.Equal(string.Empty, await loss);
        Assert.Empty(_script);
    }

    private static PeerAnswer Json(string text) => new(200, [], Encoding.UTF8.GetBytes(text));

    private static PeerAnswer Id(string session) => Json($$"""{"ID":"{{session}}"}""");

    private static PeerAnswer HeldBy(string session) => Json($$"""[{"Key":"job","Flags":{{MutexRule.Flags}},"Session":"{{session}}"}]""");

    private static string Renew(string session) => "PUT /v1/session/renew/" + session;

    private static (string, PeerAnswer) Renewed(string session) => (Renew(session), Json($$"""[{"ID":"{{session}}"}]"""));

    private static (string, PeerAnswer) Destroyed(string session) => ("PUT /v1/session/destroy/" + session, _true);

    private void Expect(params (string Request, PeerAnswer Answer)[] steps) => Array.ForEach(steps, _script.Enqueue);

    private LockSettings Settings(TimeSpan? timeout) => new("job", timeout, MonitorRetries: 3)
    {
        OnRetry = _retries.Enqueue,
        OnRecovery = () => _retries.Enqueue(Recovered),
    };

    private MutexLock Mutex(TimeSpan? timeout = null) => new("job", new PatientClient(_client, Time), Settings(timeout), Time);

    private PeerAnswer Answer(PeerRequest request)
    {
        string line = $"{request.Method} {request.Target}";
        if (!_script.TryDequeue(out (string Request, PeerAnswer Answer) step) || !line.StartsWith(step.Request, StringComparison.Ordinal))
        {
            _unexpected.Enqueue(line);
            return new PeerAnswer(400, [], []);
        }

        Time.Pause(step.Request == Write ? _pauseAtWrite : TimeSpan.Zero);
        return step.Answer;
    }

    /// <summary>Lets each pause between two attempts pass. The tests end before a periodic renewal is due.</summary>
    private async Task<bool> AcquireAsync(ConsulLock wanted)
    {
        Task<bool> acquiring = wanted.AcquireAsync(TestContext.Current.CancellationToken);
        await _time.AdvanceThroughTimersAsync(TimeSpan.FromSeconds(1), Task.WhenAny(acquiring));
        Assert.Empty(_unexpected);
        Assert.Empty(_script);
        return await acquiring;
    }

    /// <summary>A clock that can jump without running its timers, as for a process that has only just resumed.</summary>
    private sealed class PausingTime(ManualTime timers) : TimeProvider
    {
        private long _pausedTicks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public void Pause(TimeSpan duration) => Interlocked.Add(ref _pausedTicks, duration.Ticks);

        public override long GetTimestamp() => timers.GetTimestamp() + Interlocked.Read(ref _pausedTicks);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            timers.CreateTimer(callback, state, dueTime, period);
    }
}
