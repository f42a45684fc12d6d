using K8sConsul.Clustering.Sync;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Local;

/// <summary>Stops anti-entropy for the time of a larger change.</summary>
public interface ISyncGate
{
    void Pause();

    void Resume();
}

/// <summary>
/// Keeps the catalog in step with the agent. One loop owns the timing (<see cref="AgentSync"/>) and all requests to the
/// catalog; everybody else only wakes it.
/// </summary>
public sealed partial class AntiEntropy : ISyncGate, IAsyncDisposable
{
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    private readonly LocalState _state;
    private readonly ICatalogSync _catalog;
    private readonly ISyncTokens _tokens;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly SyncLog _log;
    private readonly WakeSignal _wake = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly long _start;

    // Guards _sync: triggers come from everywhere.
    private readonly Lock _lock = new();
    private readonly AgentSync _sync;
    private readonly TaskCompletionSource _firstFullSync = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _loop = Task.CompletedTask;

    // Completed by the next sync that starts; null while nobody waits for one.
    private TaskCompletionSource? _flushed;

    public AntiEntropy(LocalState state, ICatalogSync catalog, ISyncTokens tokens, Stagger stagger, TimeProvider time, ILogger logger)
    {
        _state = state;
        _catalog = catalog;
        _tokens = tokens;
        _time = time;
        _logger = logger;
        _log = new SyncLog(logger);
        _start = time.GetTimestamp();
        _sync = new AgentSync(state, tokens, stagger);
        Loops = LoopOwner.Standalone(logger, time);
        state.OnSyncNeeded(TriggerChanges);
    }

    public LoopOwner Loops { get; init; }

    /// <summary>Completes once the servers have responded to all of a full sync, also if ACLs denied it.</summary>
    public Task FirstFullSync => _firstFullSync.Task;

    /// <summary>Whether ACLs denied a request since the last full sync that succeeded entirely.</summary>
    public bool IsDenied => _sync.Denial is not null;

    /// <summary>Counts the outcome of each sync.</summary>
    public Job Job { get; init; } = JobBoard.Unread().Job(JobKinds.Sync);

    /// <summary>Begins with a full sync. Call once; <see cref="DisposeAsync"/> ends it.</summary>
    public void Start() => _loop = Loops.RunAsync(new Loop("anti-entropy", RunAsync), _stop.Token);

    /// <summary>Something local has changed.</summary>
    public void TriggerChanges() => Tell(static sync => sync.TriggerChanges());

    /// <summary>A server has joined: soon there may be somebody to sync with.</summary>
    public void ServerJoined() => Tell(sync => sync.ServerJoined(Now));

    /// <summary>Compares with the catalog now: it may have been restored from a snapshot.</summary>
    public void Resync() => Tell(sync => sync.Resync(Now));

    /// <summary>
    /// Waits until the loop has tried to send every change made before the call, for two seconds at most. Does not wait while syncs
    /// fail or are held. The loop logs and retries failures.
    /// </summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        Task flushed;
        lock (_lock)
        {
            if (_sync.IsHeld || _sync.IsFailing || _loop.IsCompleted)
            {
                return;
            }

            _sync.TriggerChanges();
            flushed = (_flushed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }

        _wake.Wake();
        await flushed.WaitAsync(FlushTimeout, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <inheritdoc cref="AgentSync.Hold"/>
    public void Hold() => Tell(static sync => sync.Hold());

    /// <inheritdoc cref="AgentSync.Release"/>
    public void Release() => Tell(static sync => sync.Release());

    /// <summary>Starts no sync until <see cref="EndSuspension"/>, and waits for the running one as <see cref="FlushAsync"/> does.</summary>
    public Task SuspendAsync(CancellationToken cancellationToken)
    {
        Tell(static sync => sync.IsSuspended = true);
        return FlushAsync(cancellationToken);
    }

    public void EndSuspension() => Tell(static sync => sync.IsSuspended = false);

    /// <summary>How many members the LAN pool has.</summary>
    public void SetClusterSize(int members) => Tell(sync => sync.SetClusterSize(members));

    public void Pause() => Tell(static sync => sync.Pause());

    public void Resume() => Tell(static sync => sync.Resume());

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>The loop has seen every trigger and waits for its time: for tests.</summary>
    internal bool IsIdle
    {
        get
        {
            lock (_lock)
            {
                return _wake.IsIdle;
            }
        }
    }

    private TimeSpan Now => _time.GetElapsedTime(_start);

    private async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            SyncStep step;
            TimeSpan? until;
            TaskCompletionSource? flushed = null;
            lock (_lock)
            {
                step = _sync.Next(Now, out until);
                if (step != SyncStep.Wait || _sync.IsFailing || _sync.IsSuspended)
                {
                    (flushed, _flushed) = (_flushed, null);
                }
            }

            if (step == SyncStep.Wait)
            {
                flushed?.SetResult();
                await _wake.WaitAsync(until - Now, _time, stop).ConfigureAwait(false);
            }
            else
            {
                await SyncAsync(step, stop).ConfigureAwait(false);
                flushed?.SetResult();
            }
        }
    }

    private async Task SyncAsync(SyncStep step, CancellationToken stop)
    {
        var run = new SyncRun(_state, _catalog, _tokens, _log);
        SyncOutcome outcome = SyncOutcome.Failed;
        using JobWork work = Job.Begin();
        try
        {
            outcome = await run.RunAsync(step, stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException || !stop.IsCancellationRequested)
        {
            // The loop's top: a seam that throws where it should answer must not end the syncing of this agent.
            LogSyncBroken(_logger, e);
        }

        string error = run.Error ?? "the sync broke off; the log says why";
        string? lasting;
        bool hasSynced;
        lock (_lock)
        {
            _sync.Ended(step, outcome, error, Now);
            lasting = _sync.Refusal ?? _sync.Denial;
            hasSynced = _sync.HasSynced;
        }

        Job.Record(outcome == SyncOutcome.Failed ? error : lasting);
        if (hasSynced)
        {
            _firstFullSync.TrySetResult();
        }
    }

    private void Tell(Action<AgentSync> what)
    {
        lock (_lock)
        {
            what(_sync);
        }

        _wake.Wake();
    }
}
