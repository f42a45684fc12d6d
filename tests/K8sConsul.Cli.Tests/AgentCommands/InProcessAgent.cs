using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Cli.Commands.Agent;

namespace K8sConsul.Cli.Tests.AgentCommands;

/// <summary>Runs <c>consul agent</c> in this process, where its code is compiled only once for all agents.</summary>
internal sealed class InProcessAgent : IBackgroundProgram
{
    /// <summary>The first start compiles the agent. That takes seconds of CPU, and minutes if many tests share one processor.</summary>
    public static readonly TimeSpan StartTimeout = 5 * Eventually.Timeout;

    private readonly ObservedOutput _output = new();
    private readonly FakeSignals _signals = new();
    private readonly Task<int> _run;

    /// <param name="flags">Those of a server, which SIGTERM ends without a leave.</param>
    /// <param name="environment">Null for none.</param>
    public InProcessAgent(IReadOnlyList<string> flags, Func<string, string?>? environment = null)
    {
        var terminal = new Terminal(_output, _output, () => Stream.Null, environment ?? (_ => null), TimeProvider.System);
        var command = new AgentCommand(terminal, new ConsulAgentFactory(), ConfigHost.System(), () => _signals);

        // The command blocks its thread until the agent ends.
        _run = Task.Factory.StartNew(
            () => command.Run(flags), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public string Log => _output.Content;

    /// <summary>Ends with the exit code, or with the exception that the program would print with its stack.</summary>
    public Task<int> Exited => _run;

    public Task WaitUntilAsync(string what, Func<Task<bool>> condition) => Eventually.TrueAsync(
        what,
        () => _run.IsCompleted ? throw new InvalidOperationException($"{what}: the agent exited\n{Log}", _run.Exception) : condition(),
        () => Log,
        StartTimeout);

    public async ValueTask DisposeAsync()
    {
        _signals.Send(AgentSignal.Terminated);
        await _run.WaitAsync(Eventually.Timeout);
        await _output.DisposeAsync();
        _signals.Dispose();
    }
}
