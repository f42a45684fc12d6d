using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using K8sConsul.Cli.Tests.Transcripts;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Tests.Locks;

/// <summary>
/// <c>consul lock</c> as a process on an agent of ours, alone and beside HashiCorp's. What it prints in the usual cases stands in the chapter
/// <c>lock</c> of the walk-through.
/// </summary>
[CiTier]
public sealed partial class LockCommandTests : IAsyncLifetime
{
    private const string Ours = "ours";
    private const string Real = "real";
    private const string OutOfTime = "Shutdown triggered or timeout during lock acquisition\n";

    private readonly Workplace _place = Workplace.Create();
    private DevAgent? _agent;

    private string Address => _agent!.Address;

    public async ValueTask InitializeAsync()
    {
        _agent = await DevAgent.StartAsync(Program(Ours), _place);
    }

    public async ValueTask DisposeAsync()
    {
        if (_agent is not null)
        {
            await _agent.DisposeAsync();
        }

        _place.Dispose();
    }

    [Theory]
    [FullTier(Part.Integrations)]
    [InlineData(Ours, Real)]
    [InlineData(Real, Ours)]
    public async Task Both_programs_exclude_each_other_from_a_lock(string holder, string contender)
    {
        using LockRun first = LockRun.Start(Program(holder), Address, "-pass-stdin", "turn", LockRun.Holding);
        await first.AwaitLineAsync("held");
        using LockRun late = LockRun.Start(Program(contender), Address, "-timeout=10ms", "turn", "echo never");
        Assert.Equal(("", OutOfTime, 1), await late.EndAsync());

        using LockRun second = LockRun.Start(Program(contender), Address, "-verbose", "-pass-stdin", "turn", LockRun.Holding);
        await second.AwaitLineAsync("Attempting lock acquisition");
        Assert.Equal(("", "", 0), await first.EndAsync());
        await second.AwaitLineAsync("held");
        using LockRun again = LockRun.Start(Program(holder), Address, "-timeout=10ms", "turn", "echo never");
        Assert.Equal(("", OutOfTime, 1), await again.EndAsync());
        Assert.Equal(("Child terminated, releasing lock\nCleanup succeeded\n", "", 0), await second.EndAsync());
        await AssertNothingLeftAsync("turn");
    }

    [Theory]
    [FullTier(Part.Integrations)]
    [InlineData(Ours, Real)]
    [InlineData(Real, Ours)]
    public async Task Both_programs_share_the_seats_of_a_semaphore(string holder, string contender)
    {
        using LockRun first = LockRun.Start(Program(holder), Address, "-n=2", "-pass-stdin", "seats", LockRun.Holding);
        using LockRun second = LockRun.Start(Program(contender), Address, "-n=2", "-pass-stdin", "seats", LockRun.Holding);
        await first.AwaitLineAsync("held");
        await second.AwaitLineAsync("held");
        foreach (string program in new[] { holder, contender })
        {
            using LockRun late = LockRun.Start(Program(program), Address, "-n=2", "-timeout=10ms", "seats", "echo never");
            Assert.Equal(("", OutOfTime, 1), await late.EndAsync());
            using LockRun other = LockRun.Start(Program(program), Address, "-n=3", "seats", "echo never");
            Assert.Equal(("", "Lock acquisition failed: semaphore limit conflict (lock: 2, local: 3)\n", 1), await other.EndAsync());
            using LockRun alone = LockRun.Start(Program(program), Address, "seats", "echo never");
            Assert.Equal(("", "Lock acquisition failed: Existing key does not match lock use\n", 1), await alone.EndAsync());
        }

        Assert.Equal(("", "", 0), await first.EndAsync());
        using LockRun third = LockRun.Start(Program(contender), Address, "-n=2", "-pass-stdin", "seats", LockRun.Holding);
        await third.AwaitLineAsync("held");
        Assert.Equal(("", "", 0), await second.EndAsync());
        Assert.Equal(("", "", 0), await third.EndAsync());
        await AssertNothingLeftAsync("seats/.lock");
    }

    [Theory]
    [InlineData("")]
    [InlineData("-n=2")]
    public async Task A_child_is_ended_when_the_session_is_lost(string kind)
    {
        string[] flags = kind.Length == 0 ? ["-verbose"] : ["-verbose", kind];
        using LockRun run = LockRun.Start(Program(Ours), Address, [.. flags, "lost", "echo held; exec sleep 1000"]);
        await run.AwaitLineAsync("held");
        await EndSessionAsync();
        (string output, string error, int code) = await run.EndAsync();
        Assert.Equal("Lock lost, killing child\nTerminating child pid N\nChild terminated\nCleanup succeeded\n", Number().Replace(output, "pid N"));
        Assert.Equal(("Error running handler: signal: terminated\n", 0), (error, code));
    }

    /// <summary>Every process of the job holds the output pipe, so that the output ends only when all have exited.</summary>
    [Theory]
    [InlineData(0, "(sleep 100 &); setsid sh -c 'echo held; exec sleep 100'; echo survived")]
    [InlineData(0, "(trap '' TERM; echo held; sleep 100); echo survived")]
    [InlineData(Programs.SignalKill, "(sleep 100 &); echo held; sleep 100; echo survived")]
    public async Task No_process_of_a_job_outlives_the_session_or_the_holder(int signal, string job)
    {
        using LockRun run = LockRun.Start(Program(Ours), Address, "job", job);
        await run.AwaitLineAsync("held");
        if (signal == 0)
        {
            await EndSessionAsync();
        }
        else
        {
            await AwaitMonitorAsync();
            run.Signal(signal);
        }

        Assert.Empty((await run.EndAsync()).Output);
    }

    [Fact]
    public async Task A_child_that_does_not_end_when_it_is_asked_to_is_killed()
    {
        using LockRun run = LockRun.Start(Program(Ours), Address, "-verbose", "lost", "trap '' TERM; echo held; exec sleep 1000");
        await run.AwaitLineAsync("held");
        await EndSessionAsync();
        (string output, string error, int code) = await run.EndAsync();
        Assert.Equal(
            "Lock lost, killing child\nTerminating child pid N\nChild did not exit after grace period of 5s\nKilling child pid N\nChild terminated\nCleanup succeeded\n",
            Number().Replace(output, "pid N"));
        Assert.Equal(("Error running handler: signal: killed\n", 0), (error, code));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(Programs.SignalTerminate)]
    public async Task Who_is_stopped_ends_the_child_and_gives_the_lock_back(int signal)
    {
        using LockRun run = LockRun.Start(Program(Ours), Address, "-verbose", "stopped", "echo held; exec sleep 1000");
        await run.AwaitLineAsync("held");
        run.Signal(signal);
        (string output, string error, int code) = await run.EndAsync();
        Assert.Equal("Shutdown triggered, killing child\nTerminating child pid N\nChild terminated\nCleanup succeeded\n", Number().Replace(output, "pid N"));
        Assert.Equal(("Error running handler: signal: terminated\n", 0), (error, code));
        await AssertNothingLeftAsync("stopped");
    }

    [Fact]
    public async Task Who_is_stopped_while_he_waits_leaves_at_once()
    {
        using LockRun first = LockRun.Start(Program(Ours), Address, "-pass-stdin", "turn", LockRun.Holding);
        await first.AwaitLineAsync("held");
        using LockRun second = LockRun.Start(Program(Ours), Address, "-verbose", "turn", "echo never");
        await second.AwaitLineAsync("Attempting lock acquisition");
        second.Signal(Programs.SignalTerminate);
        Assert.Equal(("", OutOfTime, 1), await second.EndAsync());
        Assert.Equal(("", "", 0), await first.EndAsync());
        await AssertNothingLeftAsync("turn");
    }

    [Fact]
    public async Task A_program_that_does_not_exist_gives_the_lock_back()
    {
        using LockRun run = LockRun.Start(Program(Ours), Address, "-shell=false", "-child-exit-code", "none", "no-such-program");
        Assert.Equal(("", "Error starting handler: exec: \"no-such-program\": executable file not found in $PATH\n", 2), await run.EndAsync());
        await AssertNothingLeftAsync("none");
    }

    private static string Program(string whose)
    {
        return whose == Ours ? TestedProgram.Find() : RealConsulProgram.Locate();
    }

    /// <summary>The holder watches its lock once the job and its watchdog are set up.</summary>
    private async Task AwaitMonitorAsync()
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{Address}") };
        await Eventually.TrueAsync("the lock is watched", async () =>
            (await http.GetStringAsync("/v1/agent/metrics")).Contains("rpc.consistentRead", StringComparison.Ordinal));
    }

    /// <summary>That of the only lock there is.</summary>
    private async Task EndSessionAsync()
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{Address}") };
        JsonNode session = JsonNode.Parse(await http.GetStringAsync("/v1/session/list"))!.AsArray().Single(
            session => $"{session!["Name"]}".StartsWith("Consul lock for ", StringComparison.Ordinal))!;
        using HttpResponseMessage answer = await http.PutAsync($"/v1/session/destroy/{session["ID"]}", content: null);
        answer.EnsureSuccessStatusCode();
    }

    /// <param name="prefix">Of the keys. HashiCorp's program ends without waiting for its session's end, which may leave an entry of a contender.</param>
    private async Task AssertNothingLeftAsync(string prefix)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{Address}") };
        using HttpResponseMessage answer = await http.GetAsync($"/v1/kv/{prefix}?keys");
        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
    }

    [GeneratedRegex(@"pid \d+", RegexOptions.None, 60_000)]
    private static partial Regex Number();
}
