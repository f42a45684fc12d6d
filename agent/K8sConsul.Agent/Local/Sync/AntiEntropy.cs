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
/// Keeps the catalog in step with the agent. One loop owns the timing (<see cref="SyncMachine"/>) and all requests to the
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
    private readonly WakeSignal _wake = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly long _start;

    // Guards the machine: triggers come from everywhere.
    private readonly Lock _lock = new();
    private readonly SyncMachine _machine;
    private readonly TaskCompletionSource _firstFullSync = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _loop = Task.CompletedTask;

    // Completed by the next sync that starts; null while nobody waits for one.
    private TaskCompletionSource? _flushed;
    private bool _isHeld;
    private bool _wasHeld;
    private bool _isSuspended;

    // Why ACLs denied a write, until a full sync has shown that they no longer do.
    private volatile string? _denial;

    public AntiEntropy(LocalState state, ICatalogSync catalog, ISyncTokens tokens, Stagger stagger, TimeProvider time, ILogger logger)
    {
        _state = state;
        _catalog = catalog;
        _tokens = tokens;
        _time = time;
        _logger = logger;
        _start = time.GetTimestamp();
        _machine = new SyncMachine(stagger, TimeSpan.Zero);
        state.OnSyncNeeded(TriggerChanges);
    }

    /// <summary>Completes once the servers have responded to all of a full sync, also if ACLs denied it.</summary>
    public Task FirstFullSync => _firstFullSync.Task;

    /// <summary>Whether ACLs denied a request since the last full sync that succeeded entirely.</summary>
    public bool IsDenied => _denial is not null;

    /// <summary>Counts the outcome of each sync.</summary>
    public Job Job { get; init; } = JobBoard.Unread().Job(JobKinds.Sync);

    /// <summary>Begins with a full sync. Call once; <see cref="DisposeAsync"/> ends it.</summary>
    public void Start() => _loop = RunAsync(_stop.Token);

    /// <summary>Something local has changed.</summary>
    public void TriggerChanges() => Tell(static machine => machine.TriggerChanges());

    /// <summary>A server has joined: soon there may be somebody to sync with.</summary>
    public void ServerJoined()
    {
        lock (_lock)
        {
            _machine.ServerJoined(Now);
        }

        _wake.Wake();
    }

    /// <summary>Compares with the catalog now: it may have been restored from a snapshot.</summary>
    public void Resync() => Tell(machine => machine.Resync(Now));

    /// <summary>
    /// Waits until the loop has tried to send every change made before the call, for two seconds at most. Does not wait while syncs
    /// fail or are held. The loop logs and retries failures.
    /// </summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        Task flushed;
        lock (_lock)
        {
            if (_isHeld || _machine.IsFailing || _loop.IsCompleted)
            {
                return;
            }

            _machine.TriggerChanges();
            flushed = (_flushed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }

        _wake.Wake();
        await flushed.WaitAsync(FlushTimeout, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>
    /// Leaves the catalog alone until <see cref="Release"/>, because the services of the previous run are still being registered again.
    /// Call once, before <see cref="Start"/>.
    /// </summary>
    public void Hold() => Tell(machine =>
    {
        _isHeld = _wasHeld = true;
        machine.Pause();
    });

    /// <summary>Ends <see cref="Hold"/>. Call once.</summary>
    public void Release() => Tell(machine =>
    {
        _isHeld = false;
        machine.Resume();
    });

    /// <summary>Starts no sync until <see cref="EndSuspension"/>, and waits for the running one as <see cref="FlushAsync"/> does.</summary>
    public Task SuspendAsync(CancellationToken cancellationToken)
    {
        Tell(_ => _isSuspended = true);
        return FlushAsync(cancellationToken);
    }

    public void EndSuspension() => Tell(_ => _isSuspended = false);

    /// <summary>How many members the LAN pool has.</summary>
    public void SetClusterSize(int members) => Tell(machine => machine.Members = Math.Max(1, members));

    public void Pause() => Tell(static machine => machine.Pause());

    public void Resume() => Tell(static machine => machine.Resume());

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

    private (string, string, string) Tokens => (_tokens.Agent, _tokens.Default, _tokens.ConfigFileRegistration);

    private async Task RunAsync(CancellationToken stop)
    {
        (string, string, string) lastTokens = Tokens;
        while (!stop.IsCancellationRequested)
        {
            SyncStep step;
            TimeSpan? until = null;
            TaskCompletionSource? flushed = null;
            (string, string, string) tokens = Tokens;
            lock (_lock)
            {
                if (tokens != lastTokens)
                {
                    lastTokens = tokens;
                    _machine.Resync(Now);
                }

                step = _isSuspended ? SyncStep.Wait : _machine.Next(Now, out until);
                if (step != SyncStep.Wait || _machine.IsFailing || _isSuspended)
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
        var run = new SyncRun(_state, _catalog, _tokens, _logger) { InheritsResults = _wasHeld && !FirstFullSync.IsCompleted };
        SyncOutcome outcome = SyncOutcome.Failed;
        using JobWork work = Job.Begin();
        try
        {
            outcome = await (step == SyncStep.Full ? run.FullAsync(stop) : run.ChangesAsync(stop)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException || !stop.IsCancellationRequested)
        {
            // The loop's top: a seam that throws where it should answer must not end the syncing of this agent.
            LogSyncBroken(_logger, e);
        }

        lock (_lock)
        {
            if (step == SyncStep.Full)
            {
                _machine.FullSyncEnded(outcome, Now);
            }
            else
            {
                _machine.PartialSyncEnded(outcome, Now);
            }
        }

        string error = run.Error ?? "the sync broke off; the log says why";
        if (outcome is SyncOutcome.Denied or SyncOutcome.ReadDenied)
        {
            _denial = error;
        }
        else if (step == SyncStep.Full && outcome == SyncOutcome.Done)
        {
            _denial = null;
        }

        Job.Record(outcome == SyncOutcome.Failed ? error : _denial);
        if (step == SyncStep.Full && outcome != SyncOutcome.Failed)
        {
            _firstFullSync.TrySetResult();
        }
    }

    private void Tell(Action<SyncMachine> what)
    {
        lock (_lock)
        {
            what(_machine);
        }

        _wake.Wake();
    }
}
