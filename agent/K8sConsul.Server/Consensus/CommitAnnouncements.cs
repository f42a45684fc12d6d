using K8sConsul.Raft;

namespace K8sConsul.Server.Consensus;

/// <summary>
/// Dates a server's state. A leader keeps announcing its commit index. Once the server has applied an announced index, its state holds
/// everything that was committed when that announcement arrived. Times are timestamps of the caller's clock. Not thread-safe.
/// </summary>
internal sealed class CommitAnnouncements
{
    /// <summary>Beyond this number, a new announcement replaces the newest one, which can only overstate the age.</summary>
    private const int PendingMax = 256;

    /// <summary>The announcements that are not applied yet. Terms and indexes never fall along the list.</summary>
    private readonly List<Announcement> _pending = [];

    /// <summary>The highest term and the highest index that were announced.</summary>
    private EntryId _highest;
    private EntryId _applied;

    /// <summary>The arrival of the newest announcement that is applied; null before the first.</summary>
    public long? CurrentAt { get; private set; }

    /// <summary>The arrival of the oldest announcement that is not applied; null when all are.</summary>
    public long? PendingSince => _pending.Count > 0 ? _pending[0].FirstArrival : null;

    /// <summary>Takes note of a message from the leader of the current term.</summary>
    /// <param name="lastIndex">The end of this server's log, including entries that are not durable yet.</param>
    public void Receive(RaftMessage message, LogIndex lastIndex, long now)
    {
        switch (message)
        {
            case Heartbeat { LeaderCommit: { } commit }:
                Announce(message.Term, commit, now);
                break;
            case Heartbeat capped:
                // A leader before 2.1 caps the index at what this server has acknowledged. That is the real commit index only while
                // this server has nothing left to write or to apply.
                if (_pending.Count == 0 && capped.Commit >= lastIndex && IsApplied(new EntryId(capped.Term, capped.Commit)))
                {
                    CurrentAt = now;
                }

                break;
            case AppendEntries append:
                Announce(message.Term, append.Commit, now);
                break;
            case CommitNotice notice:
                Announce(message.Term, notice.Commit.Index, now);
                break;
            case ReadIndexReply { IsRefused: false } read:
                Announce(message.Term, read.Index, now);
                break;
            case InstallSnapshot install:
                // The snapshot shows that this server is behind, but not by how much, so it dates nothing.
                Add(new Announcement(new EntryId(message.Term, install.Snapshot.Last.Index), now, CurrentAt: null));
                break;
            default:
                break;
        }
    }

    /// <summary>The leader of <paramref name="term"/> has committed nothing beyond <paramref name="commit"/>.</summary>
    public void Announce(Term term, LogIndex commit, long now) => Add(new Announcement(new EntryId(term, commit), now, now));

    /// <summary>Readers see the state up to <paramref name="last"/>.</summary>
    public void Apply(EntryId last)
    {
        _applied = last;
        int count = 0;
        while (count < _pending.Count && IsApplied(_pending[count].Commit))
        {
            CurrentAt = _pending[count].CurrentAt ?? CurrentAt;
            count++;
        }

        _pending.RemoveRange(0, count);
    }

    private void Add(Announcement announcement)
    {
        // Entries travel on another stream than heartbeats, and can be much later. A lower index in the same term was overtaken.
        EntryId commit = announcement.Commit;
        if (commit.Term == _highest.Term && commit.Index < _highest.Index)
        {
            return;
        }

        _highest = commit with { Index = LogIndex.Max(commit.Index, _highest.Index) };
        announcement = announcement with { Commit = _highest };
        if (_pending.Count == PendingMax || (_pending.Count > 0 && _pending[^1].Commit == _highest))
        {
            _pending[^1] = announcement with { FirstArrival = _pending[^1].FirstArrival };
        }
        else
        {
            _pending.Add(announcement);
        }

        Apply(_applied);
    }

    /// <summary>A new leader may not know all that its predecessors committed, but all of that precedes its own first entry.</summary>
    private bool IsApplied(EntryId commit) => _applied.Term >= commit.Term && _applied.Index >= commit.Index;

    /// <param name="Commit">The leader's term, and its commit index.</param>
    /// <param name="CurrentAt">The time at which a state that has applied <paramref name="Commit"/> was complete, if that is known.</param>
    private readonly record struct Announcement(EntryId Commit, long FirstArrival, long? CurrentAt);
}
