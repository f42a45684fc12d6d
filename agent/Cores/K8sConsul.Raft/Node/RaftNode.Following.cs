namespace K8sConsul.Raft;

public sealed partial class RaftNode
{
    private void OnHeartbeat(Heartbeat heartbeat)
    {
        // Only an empty log gets here with a commit beyond its end. A leader that counts on what was acknowledged would never send it again.
        if (heartbeat.Commit > _log.Last.Index)
        {
            Send(new AppendEntriesReply(_self, heartbeat.From, _hard.Term, IsSuccess: false, default, default));
        }

        CommitAsFollower(LogIndex.Min(heartbeat.Commit, _log.Last.Index));
        ConfirmLog();
        Send(new HeartbeatReply(_self, heartbeat.From, _hard.Term, heartbeat.Round, heartbeat.SentTick));
    }

    private void OnCommitNotice(CommitNotice notice)
    {
        if (_log.Contains(notice.Commit))
        {
            CommitAsFollower(notice.Commit.Index);
        }
    }

    private void OnAppendEntries(AppendEntries append)
    {
        ReadOnlySpan<RaftEntry> entries = append.Entries.Span;

        // What is committed matches (leader completeness, §5.4.3), and the entries before it may be compacted here.
        if (append.Previous.Index < _log.Committed)
        {
            ulong known = Math.Min(_log.Committed - append.Previous.Index, (ulong)entries.Length);
            if (known == (ulong)entries.Length)
            {
                Acknowledge(append, _log.Committed);
                return;
            }

            entries = entries[(int)known..];
        }
        else if (!_rules.AcceptsAppend(_log.Contains(append.Previous)))
        {
            // The hint: our newest entry that could still be the leader's, for beyond it our terms are all later ones.
            EntryId hint = _log.FindByTerm(append.Previous.Index, append.Previous.Term);
            Send(new AppendEntriesReply(_self, append.From, _hard.Term, IsSuccess: false, append.Previous.Index, hint));
            return;
        }

        LogIndex lastNew = append.Previous.Index + (ulong)append.Entries.Length;
        AppendMissing(entries);
        CommitAsFollower(LogIndex.Min(append.Commit, lastNew));
        Acknowledge(append, lastNew);
    }

    /// <summary>Entries that are there already stay; from the first conflicting one on ours give way (Raft paper §5.3).</summary>
    private void AppendMissing(ReadOnlySpan<RaftEntry> entries)
    {
        int missing = 0;
        while (missing < entries.Length && _log.Contains(entries[missing].Id))
        {
            missing++;
        }

        if (missing == entries.Length)
        {
            return;
        }

        bool isMoved = false;
        LogIndex first = entries[missing].Index;
        if (first <= _log.Last.Index)
        {
            Trace(TraceLevel.Information, $"entries {first}..{_log.Last.Index} give way to those of the leader");
            TruncateSaves(first);
            isMoved = _configurations.TruncateFrom(first);
            _log.TruncateFrom(first);
        }

        foreach (RaftEntry entry in entries[missing..])
        {
            _log.Append(entry);
            if (entry.Type == EntryType.Configuration)
            {
                RaftConfiguration.TryDecode(entry.Data, out RaftConfiguration? configuration, out _);
                _configurations.Add(entry.Index, configuration!);
                isMoved = true;
            }
        }

        if (isMoved)
        {
            OnConfigurationMoved();
        }
    }

    private void CommitAsFollower(LogIndex index)
    {
        if (index > _log.Committed)
        {
            _log.CommitTo(index);
        }
    }

    private void Acknowledge(AppendEntries append, LogIndex match)
    {
        _isLogConfirmed = true;
        SendAfterSave(new AppendEntriesReply(_self, append.From, _hard.Term, IsSuccess: true, match, default));
    }
}
