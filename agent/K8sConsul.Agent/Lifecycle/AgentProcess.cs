using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Logging;
using K8sConsul.Loops;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>
/// A running agent, as the <c>agent</c> command drives it: start, reloads, at most one leave, shutdown. All calls come one
/// after another, except that a reload or a shutdown may overlap with a leave.
/// </summary>
public interface IAgentProcess
{
    /// <summary>Known before the start: the banner shows it.</summary>
    string NodeId { get; }

    /// <summary>
    /// Ends when the agent is to stop for a reason of its own: it left on a request through the API
    /// (<see cref="AgentEnd.Left"/>), or it gave up (<see cref="AgentEnd.Failed"/>, after having logged why).
    /// It never fails.
    /// </summary>
    Task<AgentEnd> Completed { get; }

    /// <summary>Also runs the loops that the command adds, such as the watch of the configuration files.</summary>
    LoopOwner Loops { get; }

    /// <summary>Frees memory when the heap fills up, until it is cancelled. The command runs it, because a process has one heap.</summary>
    Task WatchMemoryAsync(CancellationToken cancellationToken);

    /// <summary>Gives memory back to the system after each load, until it is cancelled.</summary>
    Task TrimHeapAsync(CancellationToken cancellationToken);

    /// <summary>Ends when everything listens. A cancelled start leaves nothing listening.</summary>
    /// <exception cref="AgentFailedException">The reason in Consul's words; the log shows it.</exception>
    Task StartAsync(CancellationToken stop);

    /// <summary>Takes over what may change while running.</summary>
    /// <exception cref="AgentFailedException">The old configuration stays.</exception>
    Task ReloadAsync(ReloadPlan plan, CancellationToken stop);

    /// <summary>Tells the cluster good-bye, and ends when it has heard.</summary>
    /// <exception cref="AgentFailedException">The cluster may take this agent for failed.</exception>
    Task LeaveAsync();

    /// <summary>Whether the environment asks for a graceful shutdown on SIGTERM.</summary>
    bool DrainsOnTerminate { get; }

    /// <summary>That shutdown, including the leave if one is configured. Fails like <see cref="LeaveAsync"/>.</summary>
    Task DrainAsync();

    /// <summary>Stops everything, started or not, and ends when nothing runs any more.</summary>
    Task ShutdownAsync();

    /// <summary>The metrics of the last interval as text, for SIGUSR1.</summary>
    string DescribeMetrics();
}

/// <summary>Makes agents: what an agent consists of is not the command line's business.</summary>
public interface IAgentProcessFactory
{
    /// <summary>Builds an agent that does nothing yet, but has its node ID.</summary>
    /// <param name="setup">What it is to run with.</param>
    /// <param name="process">Null when refused.</param>
    /// <param name="error">In Consul's words, such as <c>failed to setup node ID: …</c>; empty when accepted.</param>
    bool TryCreate(AgentSetup setup, out IAgentProcess? process, out string error);
}

/// <summary>What an agent is made with.</summary>
/// <remarks>The reload serves <c>PUT /v1/agent/reload</c>: it does the same as SIGHUP, and gives null or what is wrong.</remarks>
public sealed record AgentSetup(
    PreparedSettings Settings, LogHub Log, TimeProvider Time, Func<CancellationToken, Task<string?>> RequestReload)
{
    /// <summary>The standard output, for an audit log there. Its writes must not mix with those of the agent's log.</summary>
    public Stream Output { get; init; } = Stream.Null;

    /// <summary>What the last successful reload did not apply.</summary>
    public Func<IReadOnlyList<string>> ReloadWarnings { get; init; } = static () => [];

    /// <summary>Where the <see cref="Settings"/> are from; null if they cannot be read again.</summary>
    public ConfigSources? Sources { get; init; }
}
