namespace K8sConsul.Raft;

/// <summary>
/// A server that has lost entries which it acknowledged must not count as a copy of them: its vote could elect a leader without them.
/// </summary>
public sealed partial class RaftNode
{
    /// <summary>The log was empty at the start; or since then this peer has led, or a leader's message has agreed with its log.</summary>
    private bool _isLogConfirmed;

    /// <summary>This peer may have lost entries. It neither votes nor campaigns until it has caught up with a leader.</summary>
    private bool _isLogDisputed;

    /// <summary>When a member first said that the unconfirmed log lacks entries which this peer has acknowledged.</summary>
    private long? _lossClaimedTick;

    /// <summary>
    /// Either the heartbeat is false, or this server was put back to an earlier state. Two facts decide. A disk is replaced only
    /// between two runs, so a confirmed log speaks against the message; and so does a sender that is no member. A log that has just
    /// been opened gets one heartbeat timeout, in which the real leader would confirm it. So no single message stops a server.
    /// </summary>
    /// <exception cref="RaftInvariantException">Neither fact speaks against it, and the claim has lasted for that time.</exception>
    private void OnUnacknowledgedCommit(Heartbeat heartbeat)
    {
        bool isMember = _configurations.Latest.Find(heartbeat.From) is not null;
        if (isMember && !_isLogConfirmed)
        {
            _lossClaimedTick ??= _now;
            if (_now - _lossClaimedTick >= _options.HeartbeatTimeoutTicks)
            {
                throw new RaftInvariantException(
                    $"{heartbeat.From} has our word for entry {heartbeat.Commit}, and our log ends with {_log.Last}: "
                    + "the data directory was put back to an earlier state. Remove this server from the cluster and let it join again "
                    + "with an empty directory, and without node_id and disable_host_node_id in its configuration, "
                    + "which gives it a new node id");
            }
        }

        // One fact alone leaves a doubt: a virtual machine can be put back with its memory, and an old log does not know newer members.
        // A leader and an only voter hear no heartbeat that could end the doubt. A leader that is wrong steps down, and is told again.
        bool isDoubtful = isMember || !_isLogConfirmed;
        if (isDoubtful && _role != RaftRole.Leader && !IsAlone)
        {
            _isLogDisputed = true;
        }
    }

    /// <summary>Everything that earlier leaders committed precedes the first entry of this leader's term.</summary>
    private void ConfirmLog()
    {
        _isLogConfirmed = true;
        if (_isLogDisputed && _log.LastCommitted.Term == _hard.Term)
        {
            _isLogDisputed = false;
        }
    }

    /// <summary>
    /// On a leader: a follower has refused to append at index 0, which means that its log is empty. Releases up to 2.1 also reply so to a
    /// message of an older term, which we may have sent before this reign. An empty append at a known entry tells the two apart.
    /// </summary>
    private void AskWhetherLogIsLost(PeerProgress peer)
    {
        if (peer.Match == default)
        {
            return;
        }

        peer.MayHaveLostLog = true;
        EntryId known = _log.TryTermAt(peer.Match, out Term term) ? new EntryId(term, peer.Match) : _log.Start;
        Send(new AppendEntries(_self, peer.Id, _hard.Term, known, _log.Committed, ReadOnlyMemory<RaftEntry>.Empty));
    }

    /// <summary>Only an empty log has no entry to offer as a hint.</summary>
    private static bool ProvesLostLog(PeerProgress peer, AppendEntriesReply refusal) =>
        peer.MayHaveLostLog && refusal.Index >= peer.Match && refusal.Hint == default;
}
