using System.Threading.Channels;
using K8sConsul.Gossip;
using K8sConsul.Logging;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Telemetry;
using K8sConsul.State;
using K8sConsul.State.Watching;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Leader;

/// <summary>A member that changed, to be reconciled by the leader.</summary>
public readonly record struct MemberChange(Member Member, bool IsGone);

/// <summary>
/// What a server does while it leads: first catch up with the log, then run every duty until leadership ends. Each term of
/// leadership starts all duties anew.
/// </summary>
public sealed partial class LeaderLoop(RaftHost raft, MemberReconciler reconciler, IReadOnlyList<Func<CancellationToken, Task>> duties, LeaderLoopOptions options, TimeProvider time, ILogger<LeaderLoop> logger, LeaderMetrics metrics)
{
    /// <summary>Changes that wait; what overflows is healed by the periodic reconcile.</summary>
    private const int ChangesMax = 256;

    private static readonly TimeSpan ReconcileInterval = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly Channel<MemberChange> _changes = Channel.CreateBounded<MemberChange>(
        new BoundedChannelOptions(ChangesMax) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary><see cref="StateSnapshot.Restores"/> at the last announcement.</summary>
    private int _announcedRestores;

    /// <summary>Tells the leader that a member changed; ignored on other servers, whose successor looks at all members.</summary>
    public void Notify(MemberChange change)
    {
        if (raft.View.IsLeader)
        {
            _changes.Writer.TryWrite(change);
        }
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        Task leading = Task.CompletedTask;
        CancellationTokenSource? term = null;
        ulong ledTerm = 0;
        try
        {
            await foreach (ConsensusView view in raft.Changes.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                if (!view.Leader.IsNone)
                {
                    options.OnLeader(view);
                }

                bool isSame = view.IsLeader && term is not null && view.Term == ledTerm;
                if (isSame)
                {
                    continue;
                }

                if (term is not null)
                {
                    LogLost();
                    await EndAsync(term, leading).ConfigureAwait(false);
                    term = null;
                }

                if (view.IsLeader)
                {
                    LogAcquired();
                    ledTerm = view.Term;
                    term = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
                    leading = LeadAsync(term.Token);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Stopping was asked for.
        }
        finally
        {
            if (term is not null)
            {
                await EndAsync(term, leading).ConfigureAwait(false);
            }
        }
    }

    private static async Task EndAsync(CancellationTokenSource term, Task leading)
    {
        await term.CancelAsync().ConfigureAwait(false);
        await leading.ConfigureAwait(false);
        term.Dispose();
    }

    private async Task LeadAsync(CancellationToken cancellationToken)
    {
        await KeepAsync(AnnounceAsync, cancellationToken).ConfigureAwait(false);

        // Duties start once everything that earlier leaders committed is applied here.
        await KeepAsync(_ => raft.BarrierAsync().AsTask(), cancellationToken).ConfigureAwait(false);
        if (!cancellationToken.IsCancellationRequested)
        {
            Func<CancellationToken, Task>[] all = [raft.DropOrphanedRestoreAsync, .. duties, ReconcileAsync];
            await Task.WhenAll(all.Select(duty => KeepAsync(duty, cancellationToken))).ConfigureAwait(false);
        }
    }

    /// <summary>Agents of every release respond to the announcement with a full sync.</summary>
    private async Task AnnounceAsync(CancellationToken cancellationToken)
    {
        int restores = raft.State.Restores;
        await options.OnElectedAsync(cancellationToken).ConfigureAwait(false);
        _announcedRestores = restores;
    }

    /// <summary>
    /// A duty that fails is begun again after a while, as long as leadership lasts. Whatever the failure: were the server to
    /// end for it, its successor would meet the same state and end as well.
    /// </summary>
    private async Task KeepAsync(Func<CancellationToken, Task> duty, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await duty(cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (ConsensusException failure)
            {
                if (!IsEndOfTerm(failure, cancellationToken))
                {
                    LogDutyFailed(failure.Message);
                }
            }
            catch (Exception failure)
            {
                LogDutyBroken(failure);
            }

            try
            {
                await Task.Delay(RetryInterval, time, cancellationToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Whether the duty failed because nobody leads here any more, which is told elsewhere. Raft says so before the token does: the view comes
    /// through a channel, and a server that stops fails what waits before its loop has ended.
    /// </summary>
    private bool IsEndOfTerm(ConsensusException failure, CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested || failure.Failure == ConsensusFailure.Stopping || !raft.View.IsLeader;

    /// <summary>Returns only the count: a state that is kept until the next round would keep deleted data in memory.</summary>
    private int WatchRestores(WatchSet watches)
    {
        StateSnapshot state = raft.State;
        state.WatchRestore(watches);
        return state.Restores;
    }

    private async Task ReconcileAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            using var restore = new WatchSet();
            int restores = WatchRestores(restore);
            long started = time.GetTimestamp();
            await raft.BarrierAsync().ConfigureAwait(false);
            metrics.Barrier.Since(started);
            started = time.GetTimestamp();
            await reconciler.ReconcileAllAsync(cancellationToken).ConfigureAwait(false);
            metrics.Reconcile.Since(started);
            if (restores != _announcedRestores)
            {
                // After the reconcile, which frees the names that the snapshot has under former node IDs.
                await AnnounceAsync(cancellationToken).ConfigureAwait(false);
            }

            using var round = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            Task following = FollowChangesAsync(round, cancellationToken);
            await FirstTask.WaitAsync([following, restore.Signalled], CancellationToken.None).ConfigureAwait(false);
            await round.CancelAsync().ConfigureAwait(false);
            await following.ConfigureAwait(false);
        }
    }

    /// <summary>Reconciles single members until the round ends: after a minute, or with the grace of a restart.</summary>
    private async Task FollowChangesAsync(CancellationTokenSource round, CancellationToken cancellationToken)
    {
        await using ITimer periodic = time.CreateTimer(EndRound, round, ReconcileInterval, Timeout.InfiniteTimeSpan);
        await using ITimer grace = time.CreateTimer(EndRound, round, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        try
        {
            while (true)
            {
                if (reconciler.UntilGraceEnds is { } left)
                {
                    grace.Change(left > TimeSpan.Zero ? left : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
                }

                MemberChange change = await _changes.Reader.ReadAsync(round.Token).ConfigureAwait(false);
                await reconciler.ReconcileAsync(change, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The caller reconciles all members next.
        }

        static void EndRound(object? round) => ((CancellationTokenSource)round!).Cancel();
    }

    [LoggerMessage(1231, LogLevel.Information, "cluster leadership acquired")]
    private partial void LogAcquired();

    [LoggerMessage(1232, LogLevel.Information, "cluster leadership lost")]
    private partial void LogLost();

    [LoggerMessage(LogEvents.LeaderDutyFailed, LogLevel.Error, "leader duty failed: error={Error}")]
    private partial void LogDutyFailed(string error);

    [LoggerMessage(LogEvents.LeaderDutyBroken, LogLevel.Error, "leader duty broke and is begun again")]
    private partial void LogDutyBroken(Exception error);
}

/// <summary>What the loop tells the agent around it.</summary>
/// <param name="OnLeader">Some server is known to lead.</param>
/// <param name="OnElectedAsync">This one was elected, or has restored a snapshot; it tells the others by gossip.</param>
public sealed record LeaderLoopOptions(Action<ConsensusView> OnLeader, Func<CancellationToken, Task> OnElectedAsync);
