using System.Collections.Concurrent;
using System.Diagnostics;
using K8sConsul.Clustering.Identity;
using K8sConsul.Clustering.Members;
using K8sConsul.Gossip;
using K8sConsul.Loops;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Telemetry;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Leader;

/// <summary>The leader's duty that drives a <see cref="MemberReconciliation"/>, and carries out its steps.</summary>
/// <remarks>
/// Its writes bypass the check of format versions. They only write back what is already stored, and the check would wait for the very
/// server whose failure is to be recorded.
/// </remarks>
public sealed partial class MemberReconciler(
    ReconcilerOptions options,
    RaftHost raft,
    ServerGossip gossip,
    TimeProvider time,
    ILogger<MemberReconciler> logger,
    LeaderMetrics metrics)
{
    private readonly long _start = time.GetTimestamp();
    private readonly RestartTracker _restarts = new();
    private readonly ConcurrentQueue<Member> _forgotten = new();
    private readonly ChangeSignal _hasForgotten = new();
    private readonly ItemGuard _members = new(logger, "member", ConsensusException.EndsDuty);

    /// <summary>Tells the core, on its own loop, how a step has ended.</summary>
    private delegate void Report(MemberReconciliation core);

    /// <summary>Called when a server has been added to Raft.</summary>
    public Action? OnServerAdded { get; init; }

    /// <summary>Whether a server responds on its RPC port now.</summary>
    public required Func<ServerParts, CancellationToken, Task<bool>> RespondsAsync { get; init; }

    /// <summary>Why a server that is no Raft peer may not become one, or null.</summary>
    public required Func<ServerParts, CancellationToken, Task<JoinObstacle?>> FindObstacleAsync { get; init; }

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>See <see cref="MemberReconciliation.NoteForgotten"/>. Only a leader takes note.</summary>
    public void NoteForgotten(Member member)
    {
        if (raft.View.IsLeader)
        {
            _forgotten.Enqueue(member);
            _hasForgotten.Set();
        }
    }

    /// <summary>Runs until it is cancelled, or the log refuses a step because the term has ended.</summary>
    /// <param name="announcedRestores">The state's count of restores when this leader announced its election.</param>
    /// <param name="restoresAtStart">See <see cref="MemberReconciliation.RestoresAtStart"/>.</param>
    public async Task RunAsync(int announcedRestores, int restoresAtStart, CancellationToken cancellationToken)
    {
        var core = new MemberReconciliation(options, _restarts, announcedRestores) { RestoresAtStart = restoresAtStart };
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Task<Report>> running = [];
        try
        {
            await DriveAsync(core, running, ended.Token).ConfigureAwait(false);
        }
        finally
        {
            // The exception that has ended the loop is the one to report.
            await ended.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(running.Cast<Task>()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task DriveAsync(MemberReconciliation core, List<Task<Report>> running, CancellationToken cancellationToken)
    {
        long? roundStarted = null;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (core.IsRoundDue(Now))
            {
                long started = time.GetTimestamp();
                await raft.BarrierAsync().ConfigureAwait(false);
                metrics.Barrier.Since(started);
                roundStarted = time.GetTimestamp();
            }

            // The signals are taken before the view, so that no change is missed.
            using var restore = new WatchSet();
            raft.State.WatchRestore(restore);
            Task[] changes = [gossip.NextMembersAsync(), raft.NextViewAsync(), restore.Signalled, _hasForgotten.Next];
            TimeSpan due = Begin(core, running, cancellationToken);
            if (core.IsSettled && roundStarted is { } round)
            {
                metrics.Reconcile.Since(round);
                roundStarted = null;
            }

            var timeout = TimeSpan.FromTicks(Math.Max(0, (due - Now).Ticks));
            await FirstTask.WaitAsync([.. changes, .. running], timeout, time, cancellationToken).ConfigureAwait(false);
            foreach (Task<Report> step in running.FindAll(static step => step.IsCompleted))
            {
                running.Remove(step);
                Report report = await step.ConfigureAwait(false);
                report(core);
            }
        }
    }

    /// <returns>When the next plan is due.</returns>
    private TimeSpan Begin(MemberReconciliation core, List<Task<Report>> running, CancellationToken cancellationToken)
    {
        // Gossip publishes its list before its events, so a member that the list still has after this has come back.
        while (_forgotten.TryDequeue(out Member? member))
        {
            core.NoteForgotten(member);
        }

        var view = new ReconcileView(gossip.Lan(), raft.State, raft.View.Configuration) { HasForeignServers = gossip.HasForeignServers() };
        ReconcilePlan plan = core.Plan(view, Now);
        foreach (ReconcileNotice notice in plan.Notices)
        {
            Log(notice);
        }

        running.AddRange(plan.Steps.Select(step => RunStepAsync(step, cancellationToken)));
        return plan.Due;
    }

    private async Task<Report> RunStepAsync(ReconcileStep step, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        try
        {
            switch (step)
            {
                case ExamineServer examine:
                    ServerVerdict verdict = await ExamineAsync(examine, cancellationToken).ConfigureAwait(false);
                    return core => core.Examined(examine, verdict);
                case ProbeServer probe:
                    bool responds = await RespondsAsync(probe.Server, cancellationToken).ConfigureAwait(false);
                    return core => core.Probed(probe, responds);
                case AnnounceLeader:
                    await gossip.AnnounceLeadershipAsync(cancellationToken).ConfigureAwait(false);
                    break;
                case WriteNode write:
                    await WriteAsync(write).ConfigureAwait(false);
                    break;
                case ChangePeer change:
                    await ChangeAsync(change, cancellationToken).ConfigureAwait(false);
                    break;
                default:
                    throw new UnreachableException();
            }

            return core => core.Finished(step);
        }
        catch (ConsensusException failure) when (failure.IsLackOfResources)
        {
            LogRefused(step.Name, failure.Message);
            return core => core.Refused(step, Now);
        }
        catch (Exception failure) when (step is not AnnounceLeader && _members.Confines(failure, cancellationToken))
        {
            // A server whose examination has failed gets no verdict, and so is not added.
            _members.Report(step.Name, failure);
            return core => core.Refused(step, Now);
        }
        finally
        {
            metrics.ReconcileMember.Since(started);
        }
    }

    private async Task<ServerVerdict> ExamineAsync(ExamineServer step, CancellationToken cancellationToken)
    {
        if (!step.IsVoter
            && gossip.IsForeignAsync is { } isForeignAsync
            && await isForeignAsync(step.Member).WaitAsync(cancellationToken).ConfigureAwait(false))
        {
            return new ServerVerdict { IsForeign = true };
        }

        if (await FindObstacleAsync(step.Server, cancellationToken).ConfigureAwait(false) is { } obstacle)
        {
            return new ServerVerdict { Obstacle = obstacle.Reason, RetryAfter = obstacle.RetryAfter };
        }

        return step.NeedsChange && gossip.FindOwnRefusalAsync is { } findRefusalAsync
            ? new ServerVerdict { OwnRefusal = await findRefusalAsync(cancellationToken).ConfigureAwait(false) }
            : new ServerVerdict();
    }

    private async Task WriteAsync(WriteNode step)
    {
        Log(step);
        CommandResult result = (await raft.ApplyAsync(step.Command).ConfigureAwait(false)).Result;
        if ((result.Refused ?? (result.Errors.Count > 0 ? result.Errors[0].What : null)) is { } refusal && !WasOvertaken(step))
        {
            LogRefused(step.Name, refusal);
        }
    }

    /// <summary>
    /// Whether another write has removed or changed the node since the step was planned, as an agent does that returns at a new address.
    /// That is no failure, because the core plans the member again.
    /// </summary>
    private bool WasOvertaken(WriteNode step)
    {
        NodeRecord? node = raft.State.Node(step.Name);
        return step.Command is TxnCommand { Operations: [TxnNodeOperation { Verb: CatalogVerb.Cas } conditional, ..] }
            ? node?.ModifyIndex != conditional.Node.ModifyIndex
            : node is null && step.Reason is NodeChange.Failed or NodeChange.Replaced;
    }

    private async Task ChangeAsync(ChangePeer step, CancellationToken cancellationToken)
    {
        Log(step);
        await raft.ChangeAsync(step.Change, cancellationToken).ConfigureAwait(false);
        if (step.Reason == PeerChange.Added)
        {
            OnServerAdded?.Invoke();
        }
    }
}
