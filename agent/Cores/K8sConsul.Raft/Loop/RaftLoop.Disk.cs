namespace K8sConsul.Raft;

/// <summary>Saves, and a disk that is full or stalled. Nothing is acknowledged before it is durable.</summary>
public sealed partial class RaftLoop
{
    /// <summary>A disk is stalled when it has finished none of its waiting saves for so many election timeouts.</summary>
    private const int StallTimeouts = 2;

    /// <summary>The number of the newest Ready whose save is durable, and the newest that the node was told.</summary>
    private ulong _saved;
    private ulong _savedTold;

    /// <summary>The number of the newest Ready whose save did not complete at once.</summary>
    private ulong _awaitedSave;

    /// <summary>The last tick at which the disk was idle or had finished a save, and the newest finished save at that tick.</summary>
    private (long Tick, ulong Saved) _diskProgress;
    private volatile bool _isOutOfSpace;
    private volatile bool _isDiskStalled;

    /// <summary>The log waits for room on its disk, and proposals are refused. Any thread may read it.</summary>
    public bool IsOutOfSpace => _isOutOfSpace;

    /// <summary>The disk has finished none of the waiting saves for longer than an election takes. Any thread may read it.</summary>
    public bool IsDiskStalled => _isDiskStalled;

    /// <summary>For how long saves have waited without one of them finishing.</summary>
    public long DiskWaitTicks => Ticks - _diskProgress.Tick;

    /// <summary>Whether the node waits for a save.</summary>
    public bool IsSaving => _savedTold < _awaitedSave;

    private bool CannotAppend => _isOutOfSpace || _isDiskStalled;

    /// <summary>
    /// The save of a <see cref="Ready"/> is durable, and so are all earlier ones. Any thread may call it, in any order of the saves,
    /// so that an acknowledgement does not wait for a round. The host then runs one.
    /// </summary>
    public void OnDurable(Ready ready)
    {
        ArgumentNullException.ThrowIfNull(ready);
        SendAfterSave(ready);
        ulong seen = Volatile.Read(ref _saved);
        while (seen < ready.Number)
        {
            ulong before = Interlocked.CompareExchange(ref _saved, ready.Number, seen);
            seen = before == seen ? ready.Number : before;
        }
    }

    private void Save(Ready ready)
    {
        if (shell.Save(ready))
        {
            SendAfterSave(ready);
            _node.Saved(ready.Number);
        }
        else
        {
            _awaitedSave = ready.Number;
        }
    }

    private void SendAfterSave(Ready ready)
    {
        if (ready.MessagesAfterSave.Count > 0)
        {
            shell.Send(ready.MessagesAfterSave);
        }
    }

    /// <summary>
    /// The acknowledgement of each append would wait in memory for the disk, without a bound. The leader repeats what is lost.
    /// </summary>
    private bool MustDrop(RaftMessage message) =>
        CannotAppend && message is AppendEntries && message.From == _node.Leader && message.Term == _node.Term;

    private void WatchDisk()
    {
        bool wasOutOfSpace = _isOutOfSpace;
        _isOutOfSpace = shell.IsOutOfSpace;
        _node.IsOutOfSpace = _isOutOfSpace;
        if (_isOutOfSpace && !wasOutOfSpace)
        {
            FailPlaced(ProposalFailure.OutOfSpaceAfterProposal);
        }

        if (!IsSaving || _savedTold != _diskProgress.Saved || _isOutOfSpace)
        {
            _diskProgress = (Ticks, _savedTold);
        }

        _isDiskStalled = DiskWaitTicks > StallTimeouts * _node.Options.ElectionTimeoutTicks;
    }
}
