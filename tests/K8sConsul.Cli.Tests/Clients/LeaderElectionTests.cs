using System.Text.Json.Nodes;
using System.Threading.Channels;
using K8sConsul.Extensions.Leadership;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Clients.Tests;

[CiTier]
public class LeaderElectionTests : AgentScenario
{
    private const string Key = "app/leader";

    private readonly Channel<Term> _terms = Channel.CreateUnbounded<Term>();
    private readonly CollectingLogger<LeaderElection> _log = new();

    [Fact]
    public async Task The_lock_passes_on_only_after_the_task_has_ended()
    {
        await using WebApplication first = await StartAsync("first");
        Term one = await NextTermAsync();
        await using WebApplication second = await StartAsync("second");
        await UntilAsync("both have a session", async () => (await GetAsync("session/list")).AsArray().Count == 2);

        Task stopping = first.StopAsync();
        await one.Cancelled.InTimeAsync();
        Assert.Equal("first", await Agent.Http.GetStringAsync($"/v1/kv/{Key}?raw"));
        one.End.SetResult();
        await stopping.InTimeAsync();

        Term two = await NextTermAsync();
        Assert.True(two.FencingToken > one.FencingToken);
        Assert.Equal("second", await Agent.Http.GetStringAsync($"/v1/kv/{Key}?raw"));
        two.End.SetResult();
        await UntilAsync("a finished task leaves no session", async () => (await GetAsync("session/list")).AsArray().Count == 0);
    }

    [Theory]
    [InlineData("session")]
    [InlineData("key")]
    [InlineData("agent")]
    public async Task The_task_is_cancelled_when_the_lock_may_be_lost_and_runs_again_later(string lost)
    {
        await using WebApplication application = await StartAsync("only");
        Term one = await NextTermAsync();
        string session = (string)(await GetAsync("kv/" + Key))[0]!["Session"]!;
        await (lost switch
        {
            "session" => Agent.PutAsync("session/destroy/" + session, ""),
            "key" => Agent.Http.DeleteAsync("/v1/kv/" + Key),
            _ => Agent.KillAsync(),
        });
        await one.Cancelled.InTimeAsync();
        one.End.SetResult();
        if (lost == "agent")
        {
            await StartAgentAsync();
        }

        Term two = await NextTermAsync();
        Assert.True(two.FencingToken > one.FencingToken);
        two.End.SetResult();
    }

    /// <summary>The session outlives the test, so the lock is free only if the instance releases it.</summary>
    [Fact]
    public async Task After_a_restart_of_the_agent_an_instance_does_not_wait_behind_its_own_lock()
    {
        await using WebApplication application = await StartAsync("only", sessionTtl: TimeSpan.FromHours(1));
        Term one = await NextTermAsync();
        await Agent.KillAsync();
        await one.Cancelled.InTimeAsync();
        one.End.SetResult();
        await Eventually.TrueAsync(() => _log.Lines.Any(line => line.Contains("Cannot release")), "the first release fails");

        await StartAgentAsync();

        Term two = await NextTermAsync();
        Assert.Single((await GetAsync("session/list")).AsArray());
        two.End.SetResult();
    }

    [Fact]
    public async Task A_blocked_logger_does_not_delay_the_cancellation()
    {
        var unblocked = new TaskCompletionSource();
        await using WebApplication application = await StartAsync("only", new BlockingLogger(unblocked.Task));
        Term one = await NextTermAsync();
        try
        {
            await Agent.KillAsync();
            await one.Cancelled.InTimeAsync();
        }
        finally
        {
            unblocked.SetResult();
            one.End.SetResult();
        }
    }

    [Fact]
    public async Task A_key_with_data_is_not_overwritten()
    {
        await Agent.PutKeyAsync(Key, "data");
        await using WebApplication application = await StartAsync("only");
        await Eventually.TrueAsync(() => _log.Lines.Any(line => line.Contains("is not a lock")), "the key is reported");
        await application.StopAsync();
        Assert.Equal("data", await Agent.Http.GetStringAsync($"/v1/kv/{Key}?raw"));
        Assert.Equal(0, _terms.Reader.Count);
    }

    private Task<Term> NextTermAsync() => _terms.Reader.ReadAsync().InTimeAsync();

    private async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await Agent.Http.GetStringAsync("/v1/" + path))!;

    private async Task<WebApplication> StartAsync(string identity, ILogger<LeaderElection>? logger = null, TimeSpan? sessionTtl = null)
    {
        WebApplicationBuilder builder = NewBuilder();
        builder.Services.AddSingleton(_terms.Writer).AddSingleton<ILogger<LeaderElection>>(logger ?? _log);
        builder.Services.AddConsulLeaderElection<ReportingTask>(Key, options =>
        {
            options.Identity = identity;
            options.SessionTtl = sessionTtl ?? options.SessionTtl;
            options.LockDelay = TimeSpan.FromSeconds(1);
        });
        WebApplication application = builder.Build();
        await application.StartAsync();
        return application;
    }

    private sealed record Term(ulong FencingToken, Task Cancelled, TaskCompletionSource End);

    /// <summary>Holds the thread that logs a warning.</summary>
    private sealed class BlockingLogger(Task unblocked) : ILogger<LeaderElection>
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            unblocked.Wait(CancellationToken.None);
    }

    /// <summary>Hands each term to the test, which decides when the task ends.</summary>
    private sealed class ReportingTask(ChannelWriter<Term> terms) : ILeaderTask
    {
        public async Task RunAsync(LeaderTerm term, CancellationToken cancellationToken)
        {
            var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await using CancellationTokenRegistration registration = cancellationToken.Register(cancelled.SetResult);
            terms.TryWrite(new Term(term.FencingToken, cancelled.Task, end));
            await end.Task;
        }
    }
}

[FullTier(Part.Packages)]
public sealed class LeaderElectionWithRealConsulTests : LeaderElectionTests
{
    protected override string Program => Testbed.Program("consul-real");
}
