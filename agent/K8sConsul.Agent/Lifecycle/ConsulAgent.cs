using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Loops;
using K8sConsul.Server;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>An agent as the command line runs it. What it consists of, and in which order it starts, is in <see cref="AgentParts"/>.</summary>
public sealed partial class ConsulAgent : IAgentProcess, IAsyncDisposable
{
    private readonly PreparedSettings _started;
    private readonly AgentContext _agent;
    private readonly AgentRequests _requests;
    private readonly TaskCompletionSource<AgentEnd> _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Null until the start: a server's parts need its log, which is opened then.</summary>
    private AgentParts? _parts;

    /// <exception cref="AgentFailedException">The node has no ID and cannot get one, or its kept tokens cannot be used.</exception>
    public ConsulAgent(AgentSetup setup)
    {
        _started = setup.Settings;
        _agent = new AgentContext(setup, () => _completed.TrySetResult(AgentEnd.Failed));
        _requests = new AgentRequests(end => _completed.TrySetResult(end), setup.RequestReload, setup.ReloadWarnings);
    }

    public string NodeId => _agent.NodeId;

    public Task<AgentEnd> Completed => _completed.Task;

    public LoopOwner Loops => _agent.Loops;

    /// <summary>Null on clients.</summary>
    internal ConsulServer? Server => (Parts.Role as ServerAgentParts)?.Server;

    private AgentParts Parts => _parts ?? throw new InvalidOperationException("the agent has not been started");

    /// <summary>Binds every port and begins to work. What cannot be had ends the start with a text for the operator.</summary>
    /// <exception cref="AgentFailedException">With Consul's text.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        _parts = await AgentParts.MakeAsync(_agent, _requests).ConfigureAwait(false);
        await _parts.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task ReloadAsync(ReloadPlan plan, CancellationToken stop)
    {
        AgentFailedException? failure = TryReload(plan);
        _parts?.Reloads.Note(plan, failure?.Message);
        return failure is null ? Task.CompletedTask : Task.FromException(failure);
    }

    public Task WatchMemoryAsync(CancellationToken cancellationToken) => _agent.Memory.Pressure.RunAsync(cancellationToken);

    public Task TrimHeapAsync(CancellationToken cancellationToken) => _agent.Memory.TrimHeapAsync(cancellationToken);

    public Task LeaveAsync() => Parts.Role.Departure.LeaveAsync();

    public bool DrainsOnTerminate => _agent.Restart.Drains;

    public Task DrainAsync() => Parts.Role.Departure.DrainAsync();

    public Task ShutdownAsync() => _parts?.StopAsync() ?? Task.CompletedTask;

    public async ValueTask DisposeAsync() => await ShutdownAsync().ConfigureAwait(false);

    public string DescribeMetrics() => MetricsDump.Describe(_agent.Telemetry.Registry);

    /// <returns>Null if the whole configuration was taken.</returns>
    private AgentFailedException? TryReload(ReloadPlan plan)
    {
        PreparedSettings settings;
        try
        {
            // Before all else, so that a mistake in a setting or a certificate changes nothing.
            settings = Preparation.ForReload(_started, plan);
        }
        catch (AgentFailedException refused)
        {
            return refused;
        }

        foreach (string warning in _agent.Tls.Reload(settings.Tls, _agent.Time.GetUtcNow()))
        {
            LogTrustChange(_agent.Logger, warning);
        }

        _agent.Logs.Level = settings.LogLevel;
        AgentFailedException? failure = Parts.Reload(settings) is { } refusal ? new("Failed reloading services: " + refusal) : null;
        _agent.Reloads.Set();
        return failure;
    }

    [LoggerMessage(3055, LogLevel.Warning, "{Warning}")]
    private static partial void LogTrustChange(ILogger logger, string warning);
}
