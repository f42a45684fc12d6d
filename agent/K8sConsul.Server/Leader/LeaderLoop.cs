using K8sConsul.Logging;
using K8sConsul.Server.Consensus;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Leader;

/// <summary>
/// What a server does while it leads: first catch up with the log, then run every duty until leadership ends. Each term of
/// leadership starts all duties anew.
/// </summary>
public sealed partial class LeaderLoop(
    RaftHost raft,
    MemberReconciler reconciler,
    IReadOnlyList<Func<CancellationToken, Task>> duties,
    LeaderLoopOptions options,
    TimeProvider time,
    ILogger<LeaderLoop> logger)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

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
        // Agents of every release respond to the announcement with a full sync. The reconciler repeats it after a restore.
        int announced = raft.State.Restores;
        await KeepAsync(options.OnElectedAsync, cancellationToken).ConfigureAwait(false);

        // Duties start once everything that earlier leaders committed is applied here.
        await KeepAsync(_ => raft.BarrierAsync().AsTask(), cancellationToken).ConfigureAwait(false);
        if (!cancellationToken.IsCancellationRequested)
        {
            // The reconciler begins anew after a failure or a quarantine, and must not miss a restore in between.
            int restores = raft.State.Restores;
            Func<CancellationToken, Task> reconcile = raft.Quarantine.Suspending(token => reconciler.RunAsync(announced, restores, token));
            Func<CancellationToken, Task>[] all = [raft.DropOrphanedRestoreAsync, .. duties, reconcile];
            await Task.WhenAll(all.Select(duty => KeepAsync(duty, cancellationToken))).ConfigureAwait(false);
        }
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
/// <param name="OnElectedAsync">This one was elected; it tells the others by gossip.</param>
public sealed record LeaderLoopOptions(Action<ConsensusView> OnLeader, Func<CancellationToken, Task> OnElectedAsync);
