using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Simulation.Bugs;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Simulation.World;

/// <summary>Applies what is committed, one batch or snapshot in each event.</summary>
internal sealed partial class SimulatedHost
{
    private readonly Queue<Applying> _applies = new();

    /// <summary>Each start makes a new one.</summary>
    public StateStore Store { get; private set; } = new();

    public StateSnapshot State => Store.Current;

    public AppliedState Applied { get; private set; } = AppliedState.Nothing;

    LogIndex IRaftShell.AppliedIndex => Applied.Last.Index;

    void IRaftShell.Load(SnapshotMeta snapshot)
    {
        _applies.Enqueue(new Applying(snapshot, default, []));
        BeginApply();
    }

    void IRaftShell.Apply(ReadOnlyMemory<RaftEntry> entries, Proposal?[] proposals)
    {
        _applies.Enqueue(new Applying(null, entries, proposals));
        BeginApply();
    }

    private void BeginApply()
    {
        if (_applies.Count > 0 && !_apply.IsUnderWay)
        {
            _apply.Begin(_world.DurationOf(HostWork.Apply));
        }
    }

    /// <summary>The work stays in the queue until it is done, so that its proposals fail if the disk stops the host meanwhile.</summary>
    private void ApplyNext()
    {
        Applying work = _applies.Peek();
        var results = new CommandResult?[work.Entries.Length];
        if (work.Snapshot is { } snapshot)
        {
            Install(snapshot);
        }
        else
        {
            ApplyEntries(work.Entries.Span, results);
        }

        _applies.Dequeue();
        for (int i = 0; i < work.Proposals.Length; i++)
        {
            ((HostProposal?)work.Proposals[i])?.Done(new HostResult(Failure: null, work.Entries.Span[i].Index.Value, results[i]));
        }

        WakeReads();
        _observer.OnPublished();
        BeginApply();
    }

    private void Install(SnapshotMeta snapshot)
    {
        _world.Coverage.Hit("snapshot installed");
        _observer.OnSnapshotReceived(snapshot);
        if (_options.Bug == Bug.SkipLoadingSnapshot)
        {
            Applied = new AppliedState(snapshot.Last, snapshot.Configuration, snapshot.ConfigurationIndex);
        }
        else
        {
            LoadSnapshot(snapshot);
        }
    }

    private void LoadSnapshot(SnapshotMeta meta)
    {
        Store.Replace(SnapshotLoading.Load(_storage!.Snapshots, meta), meta.Last.Index.Value);
        Applied = new AppliedState(meta.Last, meta.Configuration, meta.ConfigurationIndex);
    }

    private void ApplyEntries(ReadOnlySpan<RaftEntry> entries, CommandResult?[] results)
    {
        AppliedState applied = Applied;
        int passes = _options.Bug == Bug.ApplyTwice && _random.Next(20) == 0 ? 2 : 1;
        for (int pass = 0; pass < passes; pass++)
        {
            for (int i = 0; i < entries.Length; i++)
            {
                results[i] = ApplyOne(entries[i]);
                if (CommittedEntry.Configuration(entries[i]) is { } configuration)
                {
                    applied = applied with { Configuration = configuration, ConfigurationIndex = entries[i].Index };
                }
            }
        }

        Store.Publish();
        Applied = applied with { Last = entries[^1].Id };
    }

    private CommandResult? ApplyOne(RaftEntry entry)
    {
        StateCommand? command = CommittedEntry.Command(entry);
        CommandResult? result = null;
        if (command is null)
        {
            Store.Skip(entry.Index.Value);
            Adopt(Raft.ClusterId.AssignedBy(entry));
        }
        else
        {
            result = Store.Apply(entry.Index.Value, command);
        }

        _observer.OnApplied(entry, command, result);
        return result;
    }

    private void AbortApplies()
    {
        while (_applies.TryDequeue(out Applying work))
        {
            foreach (Proposal? proposal in work.Proposals)
            {
                ((HostProposal?)proposal)?.Done(new HostResult(ProposalFailure.LeadershipLost));
            }
        }
    }

    private readonly record struct Applying(SnapshotMeta? Snapshot, ReadOnlyMemory<RaftEntry> Entries, Proposal?[] Proposals);
}
