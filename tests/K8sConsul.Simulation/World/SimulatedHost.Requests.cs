using K8sConsul.Raft;
using K8sConsul.State.Commands;

namespace K8sConsul.Simulation.World;

/// <summary>Requests. Each callback is called exactly once, also if the host stops, and maybe before the method returns.</summary>
internal sealed partial class SimulatedHost
{
    private readonly SortedDictionary<ulong, Action<LogIndex?>> _reads = [];
    private readonly List<(LogIndex Index, Action<bool> Done)> _waitsForIndex = [];
    private ulong _nextRead;

    public void Propose(StateCommand command, Action<HostResult> done) => Take(new HostProposal(command.Encode(), done));

    /// <summary>Succeeds when everything that was proposed before is applied here.</summary>
    public void Barrier(Action<HostResult> done) => Take(new HostProposal(default, done));

    /// <summary>Waits for an earlier change, as the real host does. The callback gets null after the commit, or why it failed.</summary>
    public void ChangeConfiguration(ConfigurationChange change, Action<string?> done)
    {
        Call(Begin, () => done("the server is down"));

        void Begin(RaftLoop loop)
        {
            ProposeResult result = loop.ProposeConfiguration(change, isCommitted => done(isCommitted ? null : "leadership was lost"));
            if (result.Refusal == Refusal.ChangePending)
            {
                Barrier(Retry);
            }
            else if (!result.IsAccepted)
            {
                done(result.Detail ?? result.Refusal.ToString());
            }
        }

        void Retry(HostResult barrier)
        {
            if (barrier.IsApplied)
            {
                ChangeConfiguration(change, done);
            }
            else
            {
                done(barrier.Failure.ToString());
            }
        }
    }

    /// <summary>Hands over to the target, or to the most advanced voter if it is none. The callback gets null, or why it failed.</summary>
    public void TransferLeadership(ServerId target, Action<string?> done)
    {
        Call(Begin, () => done("the server is down"));

        void Begin(RaftLoop loop)
        {
            ProposeResult result = loop.TransferLeadership(target, done);
            if (!result.IsAccepted)
            {
                done(result.Detail ?? result.Refusal.ToString());
            }
        }
    }

    /// <summary>See <see cref="RaftLoop.HoldsLease"/>.</summary>
    public bool HoldsLease(out LogIndex index)
    {
        index = default;
        return _loop is not null && _loop.HoldsLease(Applied.Last.Term, out index);
    }

    /// <summary>The callback gets the index that a linearizable read must wait for, or null if no leader gave one.</summary>
    public void RequestReadIndex(ReadMode mode, Action<LogIndex?> done)
    {
        Call(Begin, () => done(null));

        void Begin(RaftLoop loop)
        {
            if (loop.Node.RequestReadIndex(++_nextRead, mode) == Refusal.None)
            {
                _reads.Add(_nextRead, done);
            }
            else
            {
                done(null);
            }
        }
    }

    /// <summary>The callback gets true when readers here see the entry, or false if the host stops first.</summary>
    public void WaitApplied(LogIndex index, Action<bool> done)
    {
        if (IsUp && Applied.Last.Index < index)
        {
            _waitsForIndex.Add((index, done));
        }
        else
        {
            done(IsUp);
        }
    }

    void IRaftShell.Fail(Proposal proposal, ProposalFailure failure) => ((HostProposal)proposal).Done(new HostResult(failure));

    void IRaftShell.Answer(in ReadState read)
    {
        Action<LogIndex?> done = _reads[read.Context];
        _reads.Remove(read.Context);
        if (read.Refusal == Refusal.None)
        {
            done(read.Index);
        }
        else
        {
            _world.Coverage.Hit("read refused: leadership moved");
            done(null);
        }
    }

    private void WakeReads()
    {
        for (int i = 0; i < _waitsForIndex.Count; i++)
        {
            (LogIndex index, Action<bool> done) = _waitsForIndex[i];
            if (index <= Applied.Last.Index)
            {
                _waitsForIndex.RemoveAt(i--);
                done(true);
            }
        }
    }

    private void AbortReads()
    {
        foreach (Action<LogIndex?> done in _reads.Values)
        {
            done(null);
        }

        _reads.Clear();
        _waitsForIndex.ForEach(static wait => wait.Done(false));
        _waitsForIndex.Clear();
    }

    private sealed class HostProposal(ReadOnlyMemory<byte> data, Action<HostResult> done) : Proposal(data)
    {
        public void Done(HostResult result) => done(result);
    }
}
