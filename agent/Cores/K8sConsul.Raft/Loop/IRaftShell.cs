namespace K8sConsul.Raft;

/// <summary>
/// What a <see cref="RaftLoop"/> needs from its host: the clock, the disk, the network and the state machine. No method may block.
/// The loop calls them within a round, unless their description says otherwise.
/// </summary>
public interface IRaftShell
{
    /// <summary>A monotonic clock, in any unit. Any thread may read it.</summary>
    long Now { get; }

    /// <summary>The last entry that readers of the state machine can see.</summary>
    LogIndex AppliedIndex { get; }

    /// <summary>Whether a save waits for room on the disk.</summary>
    bool IsOutOfSpace { get; }

    /// <summary>Gives the loop a bounded number of the messages, proposals and calls that wait.</summary>
    void DeliverInputs();

    /// <summary>Gives the node the answers to its own requests, such as pieces of snapshots. None may be lost.</summary>
    void DeliverReports();

    /// <summary>The node has all inputs and ticks of this round, and none of their effects has left the server.</summary>
    void OnTicksDelivered();

    /// <summary>The log has a new configuration. Nothing was sent to its servers yet.</summary>
    void NoteConfiguration(RaftConfiguration configuration);

    /// <summary>Begins the save and the compaction of a <see cref="Ready"/>.</summary>
    /// <returns>True if the save is durable already. Otherwise the host calls <see cref="RaftLoop.OnDurable"/> once it is.</returns>
    bool Save(Ready ready);

    /// <summary>Messages may be lost. <see cref="RaftLoop.OnDurable"/> calls this too, on the thread of its caller.</summary>
    void Send(IReadOnlyList<RaftMessage> messages);

    /// <summary>Shows the changes of role and configuration of a <see cref="Ready"/> to the rest of the server.</summary>
    void Publish(Ready ready);

    /// <summary>Has the state machine load a snapshot, in order with <see cref="Apply"/>.</summary>
    void Load(SnapshotMeta snapshot);

    /// <summary>Has the state machine apply entries, and then complete their proposals.</summary>
    /// <param name="entries">Committed, and durable here.</param>
    /// <param name="proposals">Empty, or one element for each entry: the proposal that waits for it, or null.</param>
    void Apply(ReadOnlyMemory<RaftEntry> entries, Proposal?[] proposals);

    /// <summary>Lets a read proceed once its index is applied, or fails it.</summary>
    void Answer(in ReadState read);

    /// <summary>Begins to read and to write the pieces of snapshots that a <see cref="Ready"/> asks for.</summary>
    void TransferSnapshots(Ready ready);

    void Fail(Proposal proposal, ProposalFailure failure);
}
