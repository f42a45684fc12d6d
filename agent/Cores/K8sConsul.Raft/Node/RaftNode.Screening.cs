namespace K8sConsul.Raft;

/// <summary>
/// Finds impossible messages before they change anything. What passes here cannot break an <see cref="Invariant"/>, so a broken
/// invariant always means that this peer's own state is wrong.
/// </summary>
public sealed partial class RaftNode
{
    /// <summary>
    /// How many elections a peer can have missed: one each second for over a century. Without this bound, one message could use up
    /// all terms, and no leader could be elected again.
    /// </summary>
    private const ulong TermsMissedMax = 1UL << 32;

    /// <summary>Changes nothing.</summary>
    private Rejection? Screen(RaftMessage message)
    {
        if (message.To != _self || message.From == _self || message.From.IsNone)
        {
            return new Rejection(RejectionKind.Misaddressed, $"it is from {message.From} to {message.To}, and this server is {_self}");
        }

        // What follows holds only for the present term and later ones. An older message gets at most a refusal.
        if (message.Term < _hard.Term)
        {
            return null;
        }

        if (MessageForm.Problem(message) is { } problem)
        {
            return new Rejection(RejectionKind.Malformed, problem);
        }

        // A new server has missed all terms, however many there were.
        if (message.Term.Value - _hard.Term.Value > TermsMissedMax && _log.Last != default)
        {
            return new Rejection(RejectionKind.Malformed, $"term {message.Term} is too far ahead of term {_hard.Term}");
        }

        if (MessageForm.IsFromLeader(message))
        {
            return ScreenLeader(message);
        }

        return _role == RaftRole.Leader && message.Term == _hard.Term ? ScreenReply(message) : null;
    }

    private Rejection? ScreenLeader(RaftMessage message)
    {
        // Raft paper §5.2, election safety.
        if (message.Term == _hard.Term && !_leader.IsNone && _leader != message.From)
        {
            return new Rejection(RejectionKind.SecondLeader, $"term {message.Term} is led by {_leader}");
        }

        return message switch
        {
            AppendEntries append => ScreenAppend(append),
            CommitNotice notice => ScreenEntry(notice.Commit, SharedWithLeaderOf(notice.Term)),
            InstallSnapshot install => ScreenEntry(install.Snapshot.Last, SharedWithLeaderOf(install.Term)),
            Heartbeat heartbeat => ScreenHeartbeat(heartbeat),
            _ => null,
        };
    }

    private Rejection? ScreenAppend(AppendEntries append)
    {
        EntryId shared = SharedWithLeaderOf(append.Term);
        Rejection? rejection = ScreenEntry(append.Previous, shared);
        foreach (RaftEntry entry in append.Entries.Span)
        {
            rejection ??= ScreenEntry(entry.Id, shared);
        }

        return rejection;
    }

    /// <summary>
    /// The last of our entries that the leader of a term, which is not below ours, must have. It has all committed entries (Raft paper
    /// §5.4.3), and never replaces an entry of its own (§5.3).
    /// </summary>
    private EntryId SharedWithLeaderOf(Term term) => _log.Last.Term == term ? _log.Last : _log.LastCommitted;

    private Rejection? ScreenEntry(EntryId entry, EntryId shared) =>
        _log.CanShareLog(entry, shared)
            ? null
            : new Rejection(RejectionKind.ConflictingLog, $"its entry {entry} contradicts the log here, which is final up to {shared}");

    /// <summary>
    /// A heartbeat commits only what we have acknowledged in its term, and we save entries and term before we acknowledge. An empty log
    /// is exempt: a server whose log was removed on purpose keeps its ID, and gets the log anew.
    /// </summary>
    private Rejection? ScreenHeartbeat(Heartbeat heartbeat)
    {
        LogIndex acknowledgedMax = heartbeat.Term == _hard.Term ? _log.Last.Index : _log.Committed;
        if (heartbeat.Commit <= acknowledgedMax || _log.Last == default)
        {
            return null;
        }

        return new Rejection(
            RejectionKind.NeverAcknowledged,
            $"it says that this server acknowledged entry {heartbeat.Commit} in term {heartbeat.Term}, "
            + $"but this server is in term {_hard.Term} and its log ends with {_log.Last}");
    }

    /// <summary>A leader's log only grows, and so do its clock and its read rounds.</summary>
    private Rejection? ScreenReply(RaftMessage message)
    {
        string? subject = message switch
        {
            AppendEntriesReply reply when reply.Index > _log.Last.Index => $"entry {reply.Index}",
            InstallSnapshotReply { IsInstalled: true } reply when !IsOrWasInLog(reply.Snapshot) => $"snapshot {reply.Snapshot}",
            HeartbeatReply reply when reply.Round > _readRound || reply.SentTick > _now => "a heartbeat",
            _ => null,
        };
        return subject is null
            ? null
            : new Rejection(RejectionKind.NeverSent, $"it replies to {subject} that was never sent; the log here ends with {_log.Last}");
    }

    private bool IsOrWasInLog(EntryId entry) => entry.Index <= _log.Last.Index && _log.CanShareLog(entry, _log.Last);
}
