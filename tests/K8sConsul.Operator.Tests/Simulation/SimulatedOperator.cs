using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Controllers.Tests.Support;
using K8sConsul.Operator.Execution;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>Runs the real <see cref="ClusterController"/>, and kills it between two writes. Its log goes into the history.</summary>
internal sealed class SimulatedOperator(World world) : ILogger<ClusterController>, IAsyncDisposable
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(10);

    private readonly KubeApi _api = world.Api.Connect();
    private ClusterController? _controller;
    private DateTime _startsAt;
    private DateTime _lastRun;
    private long _seenVersion;
    private int? _writesLeft;

    /// <summary>False: each reconcile lists the agents' pods. Set it before the first step.</summary>
    public bool WatchesAgents { get; set; } = true;

    /// <summary>The watch of the agents' pods shows only what had happened at the end of the last reconcile.</summary>
    public bool HasLateWatch { get; set; }

    public void KillAfter(int writes) => _writesLeft = writes;

    /// <returns>Whether it has reconciled the cluster to the end, and so has written the status.</returns>
    public async Task<bool> StepAsync()
    {
        if (world.Now < _startsAt || (_seenVersion == world.Api.Version && world.Now - _lastRun < _pollInterval))
        {
            return false;
        }

        _seenVersion = world.Api.Version;
        _lastRun = world.Now;
        _controller ??= Start();
        if (!HasLateWatch)
        {
            await world.Api.DeliverChangesAsync();
        }

        using var life = new CancellationTokenSource();
        world.Api.OnWrite = () =>
        {
            if (--_writesLeft == 0)
            {
                life.Cancel();
            }
        };
        try
        {
            await _controller.ReconcileAsync(world.Cluster, life.Token);
            world.Nodes.ForEach(static node => node.IsSeenUnreachable |= node.IsUnreachable && node.SilentSince is not null);
        }
        catch (Exception failure) when (failure is ReportedFailureException || life.IsCancellationRequested)
        {
            // The controller has logged its failure, and the kill is logged below.
        }

        await world.Api.DeliverChangesAsync();
        if (life.IsCancellationRequested)
        {
            world.Log("the operator is killed");
            world.OperatorKilledAt = world.Now;
            await StopAsync();
            _writesLeft = null;
            _startsAt = world.Now + TimeSpan.FromSeconds(world.Random.Next(30));
        }

        return _controller is not null;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _api.Dispose();
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        world.Log("operator: " + formatter(state, exception).Replace("default/consul: ", "", StringComparison.Ordinal));

    private ClusterController Start()
    {
        var events = new EventRecorder(_api, "consul-operator", world.Time, this);
        var notes = new NoteWriter(static () => [], static (_, _, _) => Task.CompletedTask, world.Time);
        return new ClusterController(_api, new SimulatedGateway(world), events, notes, "v0", world.Time, this)
        {
            AgentWatches = WatchesAgents ? new AgentWatches(_api, TestLoops.Owner(), world.Time, this) : null,
        };
    }

    private async Task StopAsync()
    {
        if (_controller?.AgentWatches is { } watches)
        {
            await watches.DisposeAsync();
        }

        _controller = null;
    }
}
