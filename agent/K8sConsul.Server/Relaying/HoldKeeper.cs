using K8sConsul.Api;
using K8sConsul.Clustering.Switching;
using K8sConsul.Mesh;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Writes;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Relaying;

/// <summary>The shell of <see cref="WriteHold"/>: it has the lock, the clock, the waits and the log.</summary>
/// <remarks>A wait at the leader ends with <see cref="ConsensusFailure.NotLeader"/> when its term does.</remarks>
internal sealed partial class HoldKeeper(
    RaftHost raft, FormatGate formats, ConsistencyGate gate, DataLocation location, TimeProvider time, ILogger<HoldKeeper> logger)
{
    private readonly long _started = time.GetTimestamp();
    private readonly Lock _lock = new();
    private readonly WriteHold _core = new();

    /// <summary>Set when the stage or <see cref="_core"/> has changed so that a wait may end.</summary>
    private readonly ChangeSignal _changed = new();

    /// <summary>Never disposed: it has no timer, and requests take its token at any time.</summary>
    private volatile CancellationTokenSource _moved = new();

    /// <summary>Cancelled when the data next moves to the other side. Take it before the stage.</summary>
    public CancellationToken Moved => _moved.Token;

    private static ApiRefusedException NotInForce => new(409, "the hold has ended, by -hold-timeout or with a change of the leader");

    /// <summary>The loop of every server, which passes changes of the stage on.</summary>
    public async Task FollowAsync(Action onMoved, CancellationToken cancellationToken)
    {
        MigrationStage? known = null;
        while (true)
        {
            MigrationStage next = await location.WaitAsync(stage => stage != known, cancellationToken).ConfigureAwait(false);
            _changed.Set();
            if (next.UsesSource != known?.UsesSource)
            {
                onMoved();
                await Interlocked.Exchange(ref _moved, new CancellationTokenSource()).CancelAsync().ConfigureAwait(false);
            }

            known = next;
        }
    }

    /// <summary>The leader's duty, which proposes what the core plans.</summary>
    public async Task LeadAsync(CancellationToken cancellationToken)
    {
        if (location.Stage == MigrationStage.None)
        {
            LogHasData();
        }

        while (true)
        {
            MigrationCommand? command = null;
            await UntilAsync(moment => (command = _core.Plan(moment)) is not null, cancellationToken).ConfigureAwait(false);
            await ProposeAsync(command!, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// The duty of a leader without <c>migration.source</c>. It releases a hold that it has inherited. In a cluster that relays, or that
    /// its other servers take for one, it can only refuse requests, so it gives way.
    /// </summary>
    /// <param name="prepared">A live voter that has the setting, or null.</param>
    public async Task LeadWithoutSourceAsync(ServerId? prepared, CancellationToken cancellationToken)
    {
        bool isNew = prepared is not null && location.Stage == MigrationStage.None && !raft.State.HasHadData();
        MigrationCommand? command = isNew ? new MigrationCommand(After: 0, MigrationMode.Relaying, SourceIndex: 0) : Decide(_core.Plan);
        if (command is not null)
        {
            await ProposeAsync(command, cancellationToken).ConfigureAwait(false);
        }

        if (location.UsesSource
            && prepared is { } target
            && await raft.TransferLeadershipAsync(target, cancellationToken).ConfigureAwait(false) is { } refusal)
        {
            // The duty starts again after a pause.
            throw ApiRefusedException.Failed($"this leader has no migration.source, and cannot hand over: {refusal}");
        }
    }

    /// <summary>Waits while writes are held. <see cref="EndWrite"/> must follow.</summary>
    public async Task<MigrationStage> AdmitWriteAsync(CancellationToken cancellationToken)
    {
        // A first mode that cannot be stored has no timeout, so the write fails instead of waiting for it.
        if (location.UsesSource)
        {
            await formats.RequireReadersAsync(FormatVersion.Release24, cancellationToken).ConfigureAwait(false);
        }

        return (await UntilAsync(_core.TryAdmitWrite, cancellationToken).ConfigureAwait(false)).Stage;
    }

    public void EndWrite()
    {
        if (Decide(_core.End))
        {
            _changed.Set();
        }
    }

    /// <returns>The number of the hold, once it is in force.</returns>
    public async Task<ulong> HoldAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        await formats.RequireReadersAsync(FormatVersion.Release24, cancellationToken).ConfigureAwait(false);
        await gate.BecomeFreshAsync(cancellationToken).ConfigureAwait(false);
        ulong hold = Decide(moment => _core.TryBegin(timeout, moment)) ?? throw new ApiRefusedException(409, "writes are already held");
        _changed.Set();
        await UntilAsync(moment => _core.IsInForce(hold, moment) || _core.IsOver(hold, moment), cancellationToken).ConfigureAwait(false);
        return Decide(moment => _core.IsInForce(hold, moment)) ? hold : throw NotInForce;
    }

    /// <summary>Returns when the hold can no longer be committed. A commit that was proposed earlier may have won.</summary>
    public Task ReleaseAsync(ulong hold, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            _core.Cancel(hold);
        }

        _changed.Set();
        return UntilAsync(moment => !moment.Stage.HoldsWrites || moment.Stage.Number != hold, cancellationToken);
    }

    /// <summary>Runs the restore of the source's data, and cancels it if another leader completes a switch meanwhile.</summary>
    public async Task<ApiResponse> CopyAsync(ulong hold, ApiHandler restore, ApiRequest request, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Moved);
        if (!Decide(moment => _core.TryAdmitCopy(hold, moment)))
        {
            throw NotInForce;
        }

        ApiResponse? response = null;
        try
        {
            response = await restore(request, stop.Token).ConfigureAwait(false);
            return response;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw NotInForce;
        }
        finally
        {
            lock (_lock)
            {
                _core.EndCopy(hold, isComplete: response?.Status == 200);
            }

            _changed.Set();
        }
    }

    /// <summary>Runs a change of the restored copy. No commit can overtake it.</summary>
    public async Task AmendCopyAsync(ulong hold, Func<Task> amend)
    {
        if (!Decide(moment => _core.TryAdmitCopy(hold, moment)))
        {
            throw NotInForce;
        }

        try
        {
            await amend().ConfigureAwait(false);
        }
        finally
        {
            EndWrite();
        }
    }

    public async Task CommitAsync(ulong hold, ulong sourceIndex, CancellationToken cancellationToken)
    {
        if (Decide(moment => _core.Commit(hold, sourceIndex, moment)) is not { } command)
        {
            throw Decide(moment => _core.IsOver(hold, moment)) ? NotInForce : new ApiRefusedException(409, "the state was not copied");
        }

        if (!await ProposeAsync(command, cancellationToken).ConfigureAwait(false))
        {
            throw NotInForce;
        }
    }

    /// <summary>The command bypasses the memory budget, because a hold must end also when that is full.</summary>
    private async Task<bool> ProposeAsync(MigrationCommand command, CancellationToken cancellationToken)
    {
        await formats.RequireReadersAsync(command.RequiredVersion(), cancellationToken).ConfigureAwait(false);
        bool hasChanged = (await raft.ApplyAsync(command).ConfigureAwait(false)).Result.Succeeded;
        if (hasChanged)
        {
            LogChanged(MigrationStatus.NameOf(command.Mode), command.After + 1);
        }

        return hasChanged;
    }

    /// <param name="isDone">Runs under the lock.</param>
    private async Task<LeaderMoment> UntilAsync(Func<LeaderMoment, bool> isDone, CancellationToken cancellationToken)
    {
        ulong term = raft.View.Term;
        await gate.BecomeFreshAsync(cancellationToken).ConfigureAwait(false);
        while (true)
        {
            Task[] changes = [_changed.Next, raft.NextViewAsync()];
            TimeSpan timeout;
            lock (_lock)
            {
                LeaderMoment moment = Observe();
                if (!raft.View.IsLeader || moment.Term != term)
                {
                    throw ConsensusException.Of(ConsensusFailure.NotLeader);
                }

                if (isDone(moment))
                {
                    return moment;
                }

                timeout = _core.TimeLeft(moment) ?? Timeout.InfiniteTimeSpan;
            }

            await FirstTask.WaitAsync(changes, timeout, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private T Decide<T>(Func<LeaderMoment, T> decide)
    {
        lock (_lock)
        {
            return decide(Observe());
        }
    }

    private LeaderMoment Observe() => new(location.Stage, raft.View.Term, time.GetElapsedTime(_started));

    [LoggerMessage(1494, LogLevel.Information, "the mode of the migration has changed: mode={Mode} stage={Stage}")]
    private partial void LogChanged(string mode, ulong stage);

    [LoggerMessage(1495, LogLevel.Warning, "this cluster has data of its own, so it does not relay to migration.source")]
    private partial void LogHasData();
}
