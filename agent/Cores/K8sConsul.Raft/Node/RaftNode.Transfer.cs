namespace K8sConsul.Raft;

public sealed partial class RaftNode
{
    /// <summary>While set, proposals are refused so that the target can catch up (thesis §3.10).</summary>
    private PendingTransfer? _transfer;
    private TransferOutcome? _transferOutcome;

    /// <summary>
    /// Hands leadership to <paramref name="target"/>, or to the most caught-up voter. The end comes as a <see cref="TransferOutcome"/>, at the latest
    /// after <see cref="RaftOptions.ElectionTimeoutTicks"/>.
    /// </summary>
    public ProposeResult TransferLeadership(ServerId target = default)
    {
        if (_role != RaftRole.Leader)
        {
            return Refuse(_leader.IsNone ? Refusal.NoLeader : Refusal.NotLeader);
        }

        if (_transfer is not null)
        {
            return Refuse(Refusal.Transferring);
        }

        PeerProgress? peer = target.IsNone ? MostCaughtUpVoter() : FindPeer(target);
        if (peer is not { Server.IsVoter: true })
        {
            // The first two are the texts of Consul's API.
            string detail = target.IsNone ? "cannot find peer"
                : target == _self ? "cannot transfer leadership to itself"
                : $"{target} is not another voter";
            return ProposeResult.Refused(Refusal.InvalidTarget, _leader, detail);
        }

        BeginTransfer(peer.Id, isGivingWay: false);
        return new ProposeResult(_log.Last, Refusal.None, peer.Id);
    }

    private void BeginTransfer(ServerId target, bool isGivingWay)
    {
        Trace(TraceLevel.Information, $"transferring leadership to {target}");
        _transfer = new PendingTransfer(target, _now + _options.ElectionTimeoutTicks) { IsGivingWay = isGivingWay };
        MaybeHandOver();
    }

    private PeerProgress? MostCaughtUpVoter() =>
        _peers.Where(peer => peer.Server.IsVoter).MaxBy(peer => (peer.Match, peer.ContactTick));

    /// <summary>Once the target has everything it may start; nothing was accepted meanwhile.</summary>
    private void MaybeHandOver()
    {
        if (_transfer is { IsSent: false } transfer && FindPeer(transfer.Target) is { } peer && peer.Match == _log.Last.Index)
        {
            transfer.IsSent = true;
            // From here on another leader may exist at any moment, however long the message takes.
            _isLeaseForfeited = true;
            Send(new TimeoutNow(_self, transfer.Target, _hard.Term));
        }
    }

    private void TickTransfer()
    {
        if (_transfer is { } transfer && _now >= transfer.Deadline)
        {
            EndTransfer($"{transfer.Target} did not take over within {_options.ElectionTimeoutTicks} ticks");
            if (transfer.IsGivingWay)
            {
                StepDownAfterFailedTransfer();
            }
        }
    }

    private void EndTransfer(string? failure)
    {
        if (_transfer is { } transfer)
        {
            Trace(TraceLevel.Information, $"leadership transfer to {transfer.Target} ended: {failure ?? "no longer leading"}");
            _transferOutcome = new TransferOutcome(transfer.Target, failure);
            _transfer = null;
        }
    }

    private sealed class PendingTransfer(ServerId target, long deadline)
    {
        public ServerId Target { get; } = target;

        public long Deadline { get; } = deadline;

        /// <summary>The leader has begun it because of a fault of its own.</summary>
        public bool IsGivingWay { get; init; }

        public bool IsSent { get; set; }
    }
}
