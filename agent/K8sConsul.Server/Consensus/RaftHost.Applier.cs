using System.Threading.Channels;
using K8sConsul.Raft;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Transactions;

namespace K8sConsul.Server.Consensus;

/// <summary>Applying: one task is the only writer of the state.</summary>
public sealed partial class RaftHost
{
    /// <summary>What a run of entries may hold before it is published. Until then, the records that it replaces stay in memory.</summary>
    private const long UnpublishedBytesMax = 8 * 1024 * 1024;

    private readonly Channel<ApplyWork> _applyWork;
    private volatile AppliedPoint _applied = new(new StateStore().Current, default, RaftConfiguration.Empty, default, IsRestoring: false);

    // Only the applier uses these.
    private bool _isApplyingOwnProposal;
    private bool _hasSecondState;

    /// <summary>
    /// The longest time that may have passed since the entry under way was committed. Entries have no time of their own. Only code that the
    /// applier calls may read it.
    /// </summary>
    internal TimeSpan EntryAgeMax => _isApplyingOwnProposal ? TimeSpan.Zero : Freshness.LastContact;

    /// <summary>Called for each key whose holder was invalidated; the leader keeps it from being acquired for a while.</summary>
    public Action<LockDelay>? OnLockDelay { get; set; }

    /// <summary>What readers can see, and where in the log that is.</summary>
    public AppliedPoint Applied => _applied;

    /// <summary>The newest state; it is published just before <see cref="Applied"/>.</summary>
    public StateSnapshot State => _store.Current;

    /// <summary>The index of the last entry that readers can see.</summary>
    public ulong AppliedIndex => _applied.Last.Index.Value;

    LogIndex IRaftShell.AppliedIndex => _applied.Last.Index;

    void IRaftShell.Load(SnapshotMeta snapshot) => _applyWork.Writer.TryWrite(new ApplyWork(snapshot, default, [], _time.GetTimestamp()));

    void IRaftShell.Apply(ReadOnlyMemory<RaftEntry> entries, Proposal?[] proposals)
    {
        long now = _time.GetTimestamp();
        if (proposals.Length > 0)
        {
            _metrics.CommitNumLogs.Set(entries.Length);
        }

        foreach (Proposal? proposal in proposals)
        {
            if (proposal is not null)
            {
                _metrics.CommitTime.Between(proposal.PlacedAt, now);
            }
        }

        _applyWork.Writer.TryWrite(new ApplyWork(null, entries, proposals, now));
    }

    void IRaftShell.Fail(Proposal proposal, ProposalFailure failure)
    {
        ConsensusFailure reported = failure switch
        {
            ProposalFailure.NoLeader => ConsensusFailure.NoLeader,
            ProposalFailure.NotLeader => ConsensusFailure.NotLeader,
            ProposalFailure.Overloaded => ConsensusFailure.Overloaded,
            ProposalFailure.TooLarge => ConsensusFailure.TooLarge,
            ProposalFailure.OutOfSpace => ConsensusFailure.OutOfSpace,
            ProposalFailure.OutOfSpaceAfterProposal => ConsensusFailure.OutOfSpaceAfterProposal,
            ProposalFailure.LeadershipLost => ConsensusFailure.LeadershipLost,
            _ => throw new System.Diagnostics.UnreachableException(),
        };
        ((PendingProposal)proposal).Fail(reported, _storageFailure);
    }

    /// <summary>The loop has ended: nobody waits for ever.</summary>
    private void FailAll()
    {
        _core.End(ConsensusException.Of(ConsensusFailure.Stopping).Message);
        FailBootstrap();
        while (_inputs.Reader.TryRead(out RaftInput input))
        {
            switch (input.Subject)
            {
                case PendingProposal proposal:
                    proposal.Fail(ConsensusFailure.Stopping, _storageFailure);
                    break;
                case PendingCall call:
                    call.Fail(ConsensusFailure.Stopping);
                    break;
                default:
                    break;
            }
        }

        while (_reports.TryDequeue(out PendingCall? report))
        {
            report.Fail(ConsensusFailure.Stopping);
        }

        FailReads();
    }

    private async Task ApplyLoopAsync()
    {
        try
        {
            await foreach (ApplyWork work in _applyWork.Reader.ReadAllAsync().ConfigureAwait(false))
            {
                _metrics.Enqueue.Since(work.Enqueued);
                try
                {
                    if (work.Snapshot is { } snapshot)
                    {
                        await InstallSnapshotAsync(snapshot).ConfigureAwait(false);
                    }
                    else
                    {
                        await MakeRoomAsync(work.Entries.Span).ConfigureAwait(false);
                        Apply(work);
                        NoteSuperseded();
                    }
                }
                catch
                {
                    FailWork(work);
                    throw;
                }

                Wake();
            }
        }
        catch (Exception failure)
        {
            StopApplying(failure);
            await foreach (ApplyWork work in _applyWork.Reader.ReadAllAsync().ConfigureAwait(false))
            {
                FailWork(work);
            }

            throw;
        }
    }

    /// <summary>They are committed, but this server will not see them any more.</summary>
    private void FailWork(in ApplyWork work)
    {
        foreach (Proposal? proposal in work.Proposals)
        {
            ((PendingProposal?)proposal)?.Fail(ConsensusFailure.LeadershipLost, _storageFailure);
        }
    }

    /// <summary>
    /// Applies a run of entries, lets readers see them, and only then answers who proposed them: whoever has an answer can read its own
    /// write. A run is published in parts if it would hold too much memory.
    /// </summary>
    private void Apply(in ApplyWork work)
    {
        ReadOnlySpan<RaftEntry> entries = work.Entries.Span;
        AppliedPoint applied = _applied;
        long bytes = applied.LogBytes;
        int firstUnpublished = 0;
        long unpublishedBytes = 0;
        long costlyBytes = 0;
        var results = work.Proposals.Length == 0 ? [] : new CommandResult?[entries.Length];
        for (int i = 0; i < entries.Length; i++)
        {
            RaftEntry entry = entries[i];
            _entryUnderWay = entry;
            bytes += entry.SizeBytes;
            _isApplyingOwnProposal = i < work.Proposals.Length && work.Proposals[i] is not null;
            CommandResult? result = ApplyOne(entry);
            if (i < results.Length)
            {
                results[i] = result;
            }

            if (CommittedEntry.Configuration(entry) is { } configuration)
            {
                applied = applied with { Configuration = configuration, ConfigurationIndex = entry.Index };
            }

            long entryBytes = result is null ? 0 : _store.LastRelease23Bytes;
            unpublishedBytes += entryBytes;
            costlyBytes += IsCostly(entry, entryBytes) ? entryBytes : 0;
            if (unpublishedBytes > UnpublishedBytesMax || i == entries.Length - 1)
            {
                PublishRun(entries[firstUnpublished]);
                firstUnpublished = i + 1;
                applied = applied with { State = _store.Current, Last = entry.Id, IsRestoring = _store.IsRestoring, LogBytes = bytes };
                _applied = applied;
                unpublishedBytes = 0;
            }
        }

        if (costlyBytes > 0)
        {
            NoteCostlyRun(AppliedIndex, costlyBytes);
        }

        for (int i = 0; i < results.Length; i++)
        {
            var proposal = (PendingProposal?)work.Proposals[i];
            proposal?.Complete(new ApplyOutcome(entries[i].Index.Value, results[i] ?? CommandResult.Done));
        }

        WakeReads(AppliedIndex);
    }

    private CommandResult? ApplyOne(RaftEntry entry)
    {
        ulong index = entry.Index.Value;

        // The leader too applies what it wrote and not what it meant: only then is every replica surely alike.
        if (CommittedEntry.Command(entry) is not { } command)
        {
            if (ClusterId.AssignedBy(entry) is { } cluster)
            {
                History.Adopt(cluster);
            }

            _store.Skip(index);
            OnBarrierApplied(entry.Id);
            return null;
        }

        long started = _time.GetTimestamp();
        CommandResult result = _store.Apply(index, command);
        long ended = _time.GetTimestamp();
        NoteSecondState(_store.IsRestoring);
        _metrics.FsmApply.Between(started, ended);
        _stateMachineMetrics.Of(command)?.Between(started, ended);
        foreach (LockDelay delay in result.LockDelays)
        {
            OnLockDelay?.Invoke(delay);
        }

        return result;
    }

    /// <summary>Subscriptions give way while a restore or the leader's snapshot builds a second state.</summary>
    private void NoteSecondState(bool exists)
    {
        if (exists && !_hasSecondState)
        {
            Memory?.Subscriptions.BeginRestore();
        }
        else if (!exists && _hasSecondState)
        {
            Memory?.Subscriptions.EndRestore();
        }

        _hasSecondState = exists;
    }

    /// <summary>A snapshot to load, or entries to apply with the proposals that wait for them.</summary>
    private readonly record struct ApplyWork(
        SnapshotMeta? Snapshot, ReadOnlyMemory<RaftEntry> Entries, Proposal?[] Proposals, long Enqueued);
}

/// <summary>A version of the state, the entry it ends at and the members in force there: all that a snapshot holds.</summary>
/// <param name="IsRestoring">A restore is under way at this entry, so that no snapshot may end here: it would lack the pieces.</param>
public sealed record AppliedPoint(
    StateSnapshot State, EntryId Last, RaftConfiguration Configuration, LogIndex ConfigurationIndex, bool IsRestoring)
{
    /// <summary>Of all entries that were applied since the start of the process.</summary>
    public long LogBytes { get; init; }
}
