using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle.Parts;
using K8sConsul.Agent.Tests.Local;
using K8sConsul.Loops;

namespace K8sConsul.Agent.Tests.Lifecycle;

/// <summary>The order in which the parts of an agent start and stop, whatever goes wrong on the way.</summary>
public sealed class PartListTests
{
    private readonly List<string> _calls = [];
    private readonly RecordingLogger _log = new();

    /// <summary>Three parts that are started, if that goes well, and then stopped.</summary>
    [Theory]
    [InlineData("", "", "+a +b +c -c -b -a", "")]
    [InlineData("+b", "b cannot start", "+a +b -b -a", "")]
    [InlineData("-b", "", "+a +b +c -c -b -a", "b")]
    [InlineData("-c -a", "", "+a +b +c -c -b -a", "c a")]
    [InlineData("+b -b", "b cannot start", "+a +b -b -a", "b")]
    public async Task Parts_start_in_order_and_stop_in_reverse(string failing, string startFailure, string calls, string notStopped)
    {
        PartList parts = new([Part("a", failing), null, Part("b", failing), Part("c", failing)], _log);
        string told = string.Empty;
        try
        {
            await parts.StartAsync(CancellationToken.None);
        }
        catch (AgentFailedException failure)
        {
            told = failure.Message;
        }

        await parts.StopAsync();
        Assert.Equal(startFailure, told);
        Assert.Equal(calls, string.Join(' ', _calls));
        Assert.Equal(
            notStopped.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static part => $"[Error] a part of the agent did not end as it should: part={part}"), _log.Lines);
    }

    [Fact]
    public async Task A_part_starts_when_the_one_before_it_works()
    {
        var works = new TaskCompletionSource();
        PartList parts = new([new ScriptedPart("a", _calls, () => works.Task), Part("b")], _log);
        Task starting = parts.StartAsync(CancellationToken.None);
        Assert.Equal(["+a"], _calls);
        works.SetResult();
        await starting;
        Assert.Equal(["+a", "+b"], _calls);
    }

    [Fact]
    public async Task A_start_that_is_cancelled_ends_with_what_has_begun_and_that_is_stopped()
    {
        using var stop = new CancellationTokenSource();
        PartList parts = new([Part("a"), new ScriptedPart("b", _calls, () => Task.Delay(Timeout.InfiniteTimeSpan, stop.Token)), Part("c")], _log);
        Task starting = parts.StartAsync(stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
        await parts.StopAsync();
        Assert.Equal(["+a", "+b", "-b", "-a"], _calls);
    }

    [Fact]
    public async Task Parts_are_stopped_once_and_only_when_they_were_started()
    {
        PartList parts = new([Part("a")], _log);
        await parts.StopAsync();
        Assert.Empty(_calls);
        await parts.StartAsync(CancellationToken.None);
        await parts.StopAsync();
        await parts.StopAsync();
        Assert.Equal(["+a", "-a"], _calls);
    }

    [Fact]
    public async Task A_loop_runs_until_its_stop_cancels_it()
    {
        bool isOver = false;
        var loop = new LoopPart(LoopOwner.Standalone(_log, TimeProvider.System), new Loop("loop", async stop =>
        {
            try
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, stop);
            }
            finally
            {
                isOver = true;
            }
        }));
        await loop.StartAsync(CancellationToken.None);
        Assert.False(isOver);
        await loop.StopAsync();
        Assert.True(isOver);
    }

    /// <param name="failing">Of all parts, such as <c>+a -b</c>: a cannot start, and b cannot stop.</param>
    private ScriptedPart Part(string name, string failing = "") => new(
        name,
        _calls,
        () => failing.Contains("+" + name, StringComparison.Ordinal) ? Task.FromException(new AgentFailedException($"{name} cannot start")) : Task.CompletedTask,
        () => failing.Contains("-" + name, StringComparison.Ordinal) ? Task.FromException(new IOException($"{name} cannot stop")) : Task.CompletedTask);

    /// <summary>Notes when it is started and stopped, and then does what the test wants.</summary>
    private sealed class ScriptedPart(string name, List<string> calls, Func<Task> start, Func<Task>? stop = null) : IAgentPart
    {
        public string Name => name;

        public Task StartAsync(CancellationToken cancellationToken)
        {
            calls.Add("+" + name);
            return start();
        }

        public Task StopAsync()
        {
            calls.Add("-" + name);
            return stop?.Invoke() ?? Task.CompletedTask;
        }
    }
}
