namespace K8sConsul.Raft;

/// <summary>Requests to a leader. Each ends exactly once, at the latest when the leadership does.</summary>
public sealed partial class RaftLoop
{
    private readonly Queue<Proposal> _placed = new();
    private readonly List<(EntryId Place, Action<bool> Ended)> _changes = [];
    private Action<string?>? _transferEnded;

    /// <summary>The proposals that are in the log and not handed to the state machine yet, in their order.</summary>
    public IReadOnlyCollection<Proposal> Placed => _placed;

    /// <summary>The proposal goes either to <see cref="IRaftShell.Apply"/> or to <see cref="IRaftShell.Fail"/>.</summary>
    public void Propose(Proposal proposal)
    {
        ArgumentNullException.ThrowIfNull(proposal);
        if (_isOutOfSpace)
        {
            shell.Fail(proposal, _node.Role == RaftRole.Leader ? ProposalFailure.OutOfSpace : ProposalFailure.NotLeader);
            return;
        }

        ProposeResult placed = _node.Propose(proposal.Data);
        if (placed.IsAccepted)
        {
            proposal.Place = placed.First;
            proposal.PlacedAt = shell.Now;
            _placed.Enqueue(proposal);
            return;
        }

        shell.Fail(proposal, placed.Refusal switch
        {
            Refusal.NotLeader or Refusal.Transferring => ProposalFailure.NotLeader,
            Refusal.NoLeader => ProposalFailure.NoLeader,
            Refusal.TooLarge => ProposalFailure.TooLarge,
            _ => ProposalFailure.Overloaded,
        });
    }

    /// <summary>See <see cref="RaftNode.ProposeConfiguration"/>.</summary>
    /// <param name="change">Of one server.</param>
    /// <param name="ended">Called if the change is accepted: with true when it is committed, or false when the leadership is lost.</param>
    public ProposeResult ProposeConfiguration(ConfigurationChange change, Action<bool> ended)
    {
        ArgumentNullException.ThrowIfNull(ended);
        ProposeResult result = _node.ProposeConfiguration(change);
        if (!result.IsAccepted)
        {
            return result;
        }

        // A change that changes nothing stands at an old entry, which will not be handed out again.
        if (result.First.Index <= _node.CommitIndex)
        {
            ended(true);
        }
        else
        {
            _changes.Add((result.First, ended));
        }

        return result;
    }

    /// <summary>See <see cref="RaftNode.TransferLeadership"/>.</summary>
    /// <param name="target">None for the most advanced voter.</param>
    /// <param name="ended">Called if the transfer is accepted: with the reason why it failed, or null.</param>
    public ProposeResult TransferLeadership(ServerId target, Action<string?> ended)
    {
        ProposeResult result = _node.TransferLeadership(target);
        if (result.IsAccepted)
        {
            EndTransfer("another transfer was asked for");
            _transferEnded = ended;
        }

        return result;
    }

    /// <summary>Takes the proposals that stand at the committed entries, in their order. The other places stay null.</summary>
    private Proposal?[] TakePlaced(ReadOnlySpan<RaftEntry> committed)
    {
        if (_placed.Count == 0)
        {
            return [];
        }

        var proposals = new Proposal?[committed.Length];
        for (int i = 0; i < committed.Length && _placed.Count > 0; i++)
        {
            if (_node.Rules.IsEntryOf(place: _placed.Peek().Place, committed: committed[i].Id))
            {
                proposals[i] = _placed.Dequeue();
            }
        }

        return proposals;
    }

    private void CompleteChanges(ReadOnlySpan<RaftEntry> committed)
    {
        // The changes of earlier reigns have failed, so these entries cannot have been replaced.
        while (_changes.Count > 0 && _changes[0].Place.Index <= committed[^1].Index)
        {
            Action<bool> ended = _changes[0].Ended;
            _changes.RemoveAt(0);
            ended(true);
        }
    }

    private void FailRequestsIfDeposed(IReadOnlyList<StateChange> changes)
    {
        for (int i = 0; i < changes.Count; i++)
        {
            if (_node.Rules.FailsRequests(changes[i]))
            {
                FailPlaced(ProposalFailure.LeadershipLost);
                FailChanges();
            }
        }
    }

    private void FailPlaced(ProposalFailure failure)
    {
        while (_placed.TryDequeue(out Proposal? proposal))
        {
            shell.Fail(proposal, failure);
        }
    }

    private void FailChanges()
    {
        foreach ((_, Action<bool> ended) in _changes)
        {
            ended(false);
        }

        _changes.Clear();
    }

    private void EndTransfer(string? failure)
    {
        _transferEnded?.Invoke(failure);
        _transferEnded = null;
    }
}
