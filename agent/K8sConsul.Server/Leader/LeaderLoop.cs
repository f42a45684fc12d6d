using K8sConsul.Logging;
using K8sConsul.Loops;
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
    IReadOnlyList<LeaderDuty> duties,
    LeaderLoopOptions options,
    LoopOwner loops,
    ILogger<LeaderLoop> logger)
{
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
        await KeepAsync("leader announcement", options.OnElectedAsync, mayFinish: true, cancellationToken).ConfigureAwait(false);

        // Duties start once everything that earlier leaders committed is applied here.
        await KeepAsync("leader barrier", _ => raft.BarrierAsync().AsTask(), mayFinish: true, cancellationToken).ConfigureAwait(false);

        // The reconciler begins anew after a failure or a quarantine, and must not miss a restore in between.
        int restores = raft.State.Restores;
        List<LeaderDuty> all =
        [
            new("orphaned restore", raft.DropOrphanedRestoreAsync) { MayFinish = true, OutlivesRestore = true, RunsInQuarantine = true },
            .. duties,
        ];
        if (options.ReconcilesMembers)
        {
            all.Add(new("member reconciler", token => reconciler.RunAsync(announced, restores, token)) { OutlivesRestore = true });
        }

        await Task.WhenAll(all.Select(duty => KeepAsync(duty.Name, WorkOf(duty), duty.MayFinish, cancellationToken))).ConfigureAwait(false);
    }

    private Func<CancellationToken, Task> WorkOf(LeaderDuty duty)
    {
        Func<CancellationToken, Task> work =
            duty.OutlivesRestore ? duty.RunAsync : Interruptions.RestartingAfterRestore(() => raft.State, duty.RunAsync);
        return duty.RunsInQuarantine ? work : raft.Quarantine.Suspending(work);
    }

    /// <summary>No failure of a duty ends the process, because the next leader would meet the same state and end as well.</summary>
    private Task KeepAsync(string name, Func<CancellationToken, Task> work, bool mayFinish, CancellationToken cancellationToken)
    {
        return loops.RunAsync(new Loop(name, work) { MayFinish = mayFinish, Tolerates = IsRefusalOfLog }, cancellationToken);

        bool IsRefusalOfLog(Exception failure)
        {
            if (failure is ConsensusException refusal && !IsEndOfTerm(refusal, cancellationToken))
            {
                LogDutyFailed(refusal.Message);
            }

            return failure is ConsensusException;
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
}

/// <summary>What the loop tells the agent around it.</summary>
/// <param name="OnLeader">Some server is known to lead.</param>
/// <param name="OnElectedAsync">This one was elected; it tells the others by gossip.</param>
public sealed record LeaderLoopOptions(Action<ConsensusView> OnLeader, Func<CancellationToken, Task> OnElectedAsync)
{
    /// <summary>False for a server without gossip, to which every node would seem to be gone.</summary>
    public bool ReconcilesMembers { get; init; } = true;
}
