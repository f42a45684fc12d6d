using System.Collections.Concurrent;
using K8sConsul.Extensions;
using K8sConsul.Extensions.Agent;
using K8sConsul.Extensions.Leadership;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Clients.Tests;

/// <summary>An election against a mock of an agent whose sessions never expire, on a clock that the test moves.</summary>
public sealed class LeaderFailureTests : IAsyncLifetime
{
    private readonly WebApplication _agent = TestApplication.Builder().Build();
    private readonly ManualTime _time = new();
    private readonly CollectingLogger<LeaderElection> _log = new();
    private readonly ConcurrentQueue<string> _writes = new();
    private AgentConnection _connection = null!;
    private volatile string? _holder;
    private int _sessions;
    private int _releasesToRefuse;
    private int _refusal;

    public async ValueTask InitializeAsync()
    {
        _agent.MapPut("/v1/session/create", () => $$"""{"ID": "s{{Interlocked.Increment(ref _sessions)}}"}""");
        _agent.MapPut("/v1/session/destroy/{id}", (string id) => Write("destroy " + id, holder: null));
        _agent.MapPut("/v1/kv/lock", (string? acquire, string? release) => acquire is null ? Release(release) : Acquire(acquire));
        _agent.MapGet("/v1/kv/lock", async (string? index, CancellationToken aborted) =>
        {
            await Task.Delay(index is null ? 0 : Timeout.Infinite, aborted);
            return $$"""[{"Key": "lock", "Flags": 3304740253564472344, "Session": "{{_holder}}"}]""";
        });
        await _agent.StartAsync();
        _connection = new AgentConnection(new ConsulOptions { Address = _agent.Urls.Single() }, _time);
    }

    public ValueTask DisposeAsync()
    {
        Environment.ExitCode = 0;
        _connection.Dispose();
        return _agent.DisposeAsync();
    }

    /// <summary>A timeout of the task's own, such as that of an <see cref="HttpClient"/>, is a cancellation.</summary>
    [Theory]
    [InlineData(typeof(TimeoutException))]
    [InlineData(typeof(TaskCanceledException))]
    public async Task A_failed_task_releases_the_lock_and_sets_the_exit_code(Type type)
    {
        using LeaderElection election = await StartAsync(new(), () => throw (Exception)Activator.CreateInstance(type)!);

        await Eventually.TrueAsync(() => election.ExecuteTask!.IsCompleted, "the election ends");

        await Assert.ThrowsAsync(type, () => election.ExecuteTask!);
        Assert.Equal(1, Environment.ExitCode);
        Assert.Equal(["acquire s1", "release s1", "destroy s1"], _writes);
    }

    [Fact]
    public async Task An_exit_code_that_the_application_has_set_stays()
    {
        Environment.ExitCode = 75;
        using LeaderElection election = await StartAsync(new(), () => throw new TimeoutException());

        await Eventually.TrueAsync(() => election.ExecuteTask!.IsFaulted, "the election fails");

        Assert.Equal(75, Environment.ExitCode);
    }

    [Fact]
    public async Task With_retries_a_failed_task_resigns_and_runs_again_after_growing_pauses()
    {
        int runs = 0;
        using LeaderElection election = await StartAsync(
            new() { RetryOnFailure = true }, () => ++runs <= 3 ? throw new TimeoutException() : Task.CompletedTask);

        foreach ((int session, double seconds) in new[] { (1, 1.0), (2, 2.0), (3, 4.0) })
        {
            TimeSpan pause = await PauseAfterAsync($"destroy s{session}");
            Assert.Null(_holder);
            Assert.InRange(pause.TotalSeconds, seconds / 2, seconds);
            _time.Advance(pause);
        }

        await election.ExecuteTask!.InTimeAsync();
        Assert.Equal(3, _log.Lines.Count(line => line.Contains("[Error] The leader's task has failed")));
        Assert.Equal(0, Environment.ExitCode);
    }

    [Fact]
    public async Task A_release_that_failed_is_repeated_before_the_session_is_destroyed_or_another_is_created()
    {
        _releasesToRefuse = 1;
        _refusal = 500;
        using LeaderElection election = await StartAsync(new() { RetryOnFailure = true }, () => throw new TimeoutException());

        _time.Advance(await PauseAfterAsync("refuse s1"));
        await PauseAfterAsync("destroy s1");
        await election.StopAsync(CancellationToken.None).InTimeAsync();

        Assert.Equal(["acquire s1", "refuse s1", "release s1", "destroy s1"], _writes);
        Assert.Equal(0, Environment.ExitCode);
    }

    [Fact]
    public async Task A_token_that_may_no_longer_release_the_lock_destroys_the_session()
    {
        _releasesToRefuse = 1;
        _refusal = 403;
        using LeaderElection election = await StartAsync(new(), () => Task.CompletedTask);

        await election.ExecuteTask!.InTimeAsync();

        Assert.Equal(["acquire s1", "refuse s1", "destroy s1"], _writes);
    }

    /// <summary>Shorter than the timeout of a request, which is the only other timer between two attempts.</summary>
    private async Task<TimeSpan> PauseAfterAsync(string write)
    {
        await Eventually.TrueAsync(() => _writes.Contains(write) && _time.NextDue < TimeSpan.FromSeconds(5), $"a pause follows {write}");
        return _time.NextDue!.Value;
    }

    private async Task<LeaderElection> StartAsync(LeaderElectionOptions options, Func<Task> task)
    {
        var election = new LeaderElection("lock", options, (_, _) => task(), _connection, _log);
        await election.StartAsync(CancellationToken.None);
        return election;
    }

    private IResult Acquire(string session) => Write("acquire " + session, session);

    private IResult Release(string? session)
    {
        if (Interlocked.Decrement(ref _releasesToRefuse) < 0)
        {
            return Write("release " + session, holder: null);
        }

        _writes.Enqueue("refuse " + session);
        return Results.StatusCode(_refusal);
    }

    private IResult Write(string write, string? holder)
    {
        _holder = holder;
        _writes.Enqueue(write);
        return Results.Text("true");
    }
}
