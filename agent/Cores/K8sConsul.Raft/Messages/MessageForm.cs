namespace K8sConsul.Raft;

/// <summary>The rules that a message must satisfy by itself, whatever its receiver knows.</summary>
internal static class MessageForm
{
    /// <summary>
    /// The largest term and the largest index. No cluster reaches it, and a peer that accepts it can still count on without an overflow.
    /// </summary>
    public const ulong NumberMax = 1UL << 62;

    /// <summary>Whether only the leader of its term sends this message.</summary>
    public static bool IsFromLeader(RaftMessage message) =>
        message is AppendEntries or CommitNotice or Heartbeat or InstallSnapshot or TimeoutNow or ReadIndexReply { IsRefused: false };

    /// <returns>What is wrong with the message, or null.</returns>
    public static string? Problem(RaftMessage message)
    {
        if (message.Term.Value > NumberMax)
        {
            return $"term {message.Term} is out of range";
        }

        if (message.Term == default && (message is RequestVote || IsFromLeader(message)))
        {
            return "term 0 has no election and no leader";
        }

        return message switch
        {
            AppendEntries append => OfEntry(append.Previous, append.Term) ?? OfIndex(append.Commit) ?? OfEntries(append),
            CommitNotice notice => OfEntry(notice.Commit, notice.Term),
            Heartbeat heartbeat => OfIndex(heartbeat.Commit) ?? OfIndex(heartbeat.LeaderCommit ?? default),
            InstallSnapshot install => OfEntry(install.Snapshot.Last, install.Term) ?? OfSnapshot(install),
            InstallSnapshotReply { NextOffset: < 0 } => "the offset is negative",
            RequestVote request => OfEntry(request.LastEntry, request.Term),
            ReadIndexReply read => OfIndex(read.Index),
            _ => null,
        };
    }

    private static string? OfIndex(LogIndex index) => index.Value > NumberMax ? $"index {index} is out of range" : null;

    /// <summary>Only the position before the log has term 0, and no log has an entry of a later term than its peer.</summary>
    private static string? OfEntry(EntryId entry, Term senderTerm)
    {
        if (entry.Term > senderTerm || (entry.Term == default && entry.Index != default))
        {
            return $"entry {entry} cannot exist in term {senderTerm}";
        }

        return OfIndex(entry.Index);
    }

    private static string? OfEntries(AppendEntries append)
    {
        EntryId before = append.Previous;
        foreach (RaftEntry entry in append.Entries.Span)
        {
            if (entry.Index != before.Index.Next || entry.Term < before.Term)
            {
                return $"entry {entry.Id} does not follow {before}";
            }

            if ((OfEntry(entry.Id, append.Term) ?? OfContent(entry)) is { } problem)
            {
                return problem;
            }

            before = entry.Id;
        }

        return null;
    }

    private static string? OfContent(RaftEntry entry)
    {
        if (entry.Type != EntryType.Configuration)
        {
            return null;
        }

        if (!RaftConfiguration.TryDecode(entry.Data, out RaftConfiguration? configuration, out string? problem))
        {
            return $"the configuration in entry {entry.Id} cannot be read: {problem}";
        }

        return configuration.VoterCount == 0 ? $"the configuration in entry {entry.Id} has no voter" : null;
    }

    private static string? OfSnapshot(InstallSnapshot install)
    {
        SnapshotMeta snapshot = install.Snapshot;
        if (snapshot.ConfigurationIndex > snapshot.Last.Index)
        {
            return $"{snapshot} has the configuration of the later entry {snapshot.ConfigurationIndex}";
        }

        if (snapshot.Configuration.VoterCount == 0)
        {
            return $"the configuration of {snapshot} has no voter";
        }

        bool isInside = install.Offset >= 0
            && install.Offset <= snapshot.SizeBytes
            && install.Data.Length <= snapshot.SizeBytes - install.Offset;
        return isInside ? null : $"the chunk lies outside of {snapshot}";
    }
}
