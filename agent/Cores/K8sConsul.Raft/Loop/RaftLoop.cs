namespace K8sConsul.Raft;

/// <summary>
/// The order of steps around a <see cref="RaftNode"/>, for real and simulated servers alike. The host runs a round whenever an input waits,
/// a save or an apply has ended, or the time that <see cref="PlanWakeUp"/> named has come.
/// </summary>
/// <remarks>One thread at a time may use it, except for the members that allow any thread.</remarks>
/// <param name="shell">Carries out the effects.</param>
/// <param name="tickLength">In the unit of <see cref="IRaftShell.Now"/>.</param>
public sealed partial class RaftLoop(IRaftShell shell, long tickLength)
{
    private RaftNode _node = null!;
    private long _started;
    private LogIndex _appliedTold;

    /// <summary>The tick for which the host has set its timer.</summary>
    private long _wakeTick;

    /// <summary>For queries and reports, once <see cref="Start"/> was called.</summary>
    public RaftNode Node => _node;

    /// <summary>Ticks since <see cref="Start"/>, as of the last round.</summary>
    public long Ticks { get; private set; }

    /// <summary>Whether the log may be bootstrapped. A vote on its way to the disk makes a term, and must not be forgotten.</summary>
    public bool IsPristine => _node.LastEntry.Index == default && _node.Term == default;

    /// <summary>Takes over a node. A node reads its log only when it is made, so a pristine one is replaced after a bootstrap.</summary>
    public void Start(RaftNode node)
    {
        ArgumentNullException.ThrowIfNull(node);
        Invariant.Require(_node is null || IsPristine, "a node with a term or a log cannot be replaced");
        _node = node;
        _started = shell.Now;
        _appliedTold = shell.AppliedIndex;
        _wakeTick = 0;
        _diskProgress = default;
        Ticks = 0;
        ElectAtOnceWhenAlone();
    }

    /// <summary>Delivers what waits, and has the shell carry out all that follows from it.</summary>
    /// <exception cref="RaftInvariantException">The host must stop, and save nothing more.</exception>
    public void RunRound()
    {
        // The ticks that were slept through come first: a follower's promise not to vote counts from a message's arrival.
        DeliverTicks(upTo: Math.Max(Ticks, _wakeTick - 1));
        shell.DeliverInputs();
        DeliverProgress();
        shell.DeliverReports();

        // Every read of this round arrived before this look at the clock. So it is answered under a lease only if that lease still ran
        // when the read was asked for.
        DeliverTicks(upTo: long.MaxValue);
        shell.OnTicksDelivered();
        WatchDisk();

        // A lease that a transfer has ended must be withdrawn before the target hears of the transfer.
        PublishLease();
        while (_node.TryTakeReady(out Ready? ready))
        {
            CarryOut(ready);
        }
    }

    /// <summary>The time of the next tick at which the node has work. Wake-ups are most of what an idle server costs.</summary>
    /// <param name="needsEveryTick">The host has a reason of its own to run a round at each tick.</param>
    public long PlanWakeUp(bool needsEveryTick)
    {
        long longest = needsEveryTick || _isOutOfSpace ? 1 : Math.Max(1, _node.Options.HeartbeatTimeoutTicks / 4);
        _wakeTick = Ticks + Math.Min(_node.TicksUntilDue, longest);
        return TimeOf(_wakeTick);
    }

    /// <inheritdoc cref="RaftNode.Step"/>
    public Rejection? Receive(RaftMessage message) => MustDrop(message) ? null : _node.Step(message);

    /// <summary>No round will follow. Withdraws the lease, and fails everything that waits here.</summary>
    /// <param name="reason">What the caller of an unfinished transfer is told.</param>
    public void End(string reason)
    {
        Volatile.Write(ref _leaseEnd, NoLease);
        FailPlaced(ProposalFailure.LeadershipLost);
        FailChanges();
        EndTransfer(reason);
    }

    private long TimeOf(long tick) => _started + (tick * tickLength);

    /// <summary>The only voter need not wait for anybody's heartbeat: logical time runs ahead until it is elected.</summary>
    private void ElectAtOnceWhenAlone()
    {
        if (_node.Configuration.VoterCount != 1 || !_node.Configuration.IsVoter(_node.Self))
        {
            return;
        }

        for (int i = 0; i < 4 * _node.Options.ElectionTimeoutTicks && _node.Role == RaftRole.Follower; i++)
        {
            _node.Tick();
        }
    }

    /// <summary>
    /// Logical time follows the clock and not the number of rounds. A leader that was paused counts all of the pause, because its lease
    /// depends on that. A follower counts less, because it should first hear the messages that waited for it.
    /// </summary>
    private void DeliverTicks(long upTo)
    {
        long due = Math.Min((shell.Now - _started) / tickLength, upTo) - Ticks;
        Ticks += due;
        for (long i = 0; i < due && (_node.Role == RaftRole.Leader || i < _node.Options.HeartbeatTimeoutTicks / 2); i++)
        {
            _node.Tick();
        }
    }

    private void DeliverProgress()
    {
        ulong saved = Volatile.Read(ref _saved);
        if (saved > _savedTold)
        {
            _savedTold = saved;
            _node.Saved(saved);
        }

        LogIndex applied = shell.AppliedIndex;
        if (applied > _appliedTold)
        {
            _appliedTold = applied;
            _node.Applied(applied);
        }
    }

    private void CarryOut(Ready ready)
    {
        Volatile.Write(ref _committed, _node.CommitIndex.Value);
        if (ready.StateChanges.Count > 0)
        {
            PublishLease();
        }

        if (ready.Configuration is { } configuration)
        {
            shell.NoteConfiguration(configuration);
        }

        if (ready.NeedsSave)
        {
            Save(ready);
        }

        if (ready.Messages.Count > 0)
        {
            shell.Send(ready.Messages);
        }

        // A caller whose request fails must already find the new role.
        shell.Publish(ready);
        FailRequestsIfDeposed(ready.StateChanges);
        if (ready.Snapshot is { } snapshot)
        {
            shell.Load(snapshot);
        }

        if (ready.Transfer is { } transfer)
        {
            EndTransfer(transfer.Failure);
        }

        if (!ready.Committed.IsEmpty)
        {
            CompleteChanges(ready.Committed.Span);
            shell.Apply(ready.Committed, TakePlaced(ready.Committed.Span));
        }

        for (int i = 0; i < ready.ReadStates.Count; i++)
        {
            shell.Answer(ready.ReadStates[i]);
        }

        shell.TransferSnapshots(ready);
    }
}
