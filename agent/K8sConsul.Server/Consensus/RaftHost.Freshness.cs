using K8sConsul.Clustering.Serving;
using K8sConsul.Raft;

namespace K8sConsul.Server.Consensus;

/// <summary>The age of the state. The loop computes it with <see cref="CommitAnnouncements"/>, and any thread reads it.</summary>
public sealed partial class RaftHost
{
    private const long Never = long.MinValue;

    /// <summary>A follower is behind when a commit index that was announced this long ago is still not applied.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(5);

    /// <summary>A leader that has been silent for this long may be gone, so reads are not sent to it in place of the local state.</summary>
    private static readonly TimeSpan LeaderSilenceMax = TimeSpan.FromSeconds(1);

    /// <summary>Longer than an election. A server whose state is older may be cut off from a cluster that goes on without it.</summary>
    private static readonly TimeSpan OutdatedAge = TimeSpan.FromSeconds(15);

    /// <summary>
    /// How long a restarted server waits for a leader before it serves its stored state. Less than the default <c>rpc_hold_timeout</c>, so
    /// that a read which arrives at the start succeeds.
    /// </summary>
    private static readonly TimeSpan LeaderWaitAtStart = TimeSpan.FromSeconds(5);

    private readonly CommitAnnouncements _announcements = new();
    private long _leaderHeardAt = Never;
    private long _outdatedAt = Never;

    /// <summary>The commit index that the disk held at the start.</summary>
    private ulong _storedCommit;
    private volatile StateOrigin _origin = StateOrigin.NotLoaded;

    /// <summary>The published <see cref="CommitAnnouncements.CurrentAt"/>. It is written before <see cref="_origin"/>.</summary>
    private long _currentAt = Never;
    private volatile StateFault _lag;

    /// <summary>Never disposed: it has no timer, and readers take its token at any time.</summary>
    private volatile CancellationTokenSource _outdated = new();

    /// <summary>How old the state is. Read it before the state, which may become newer in between but never older.</summary>
    public ReadFreshness Freshness
    {
        get
        {
            StateOrigin origin = _origin;
            TimeSpan age = origin switch
            {
                StateOrigin.Log => _time.GetElapsedTime(Volatile.Read(ref _currentAt)),
                StateOrigin.Disk => ReadFreshness.StoredAge,
                _ => ReadFreshness.UnknownAge,
            };

            // A leader reports zero, as in Consul, unless its own disk or applier is more than a tick behind its commits.
            if (HoldsLease(out ulong committed) && (AppliedIndex >= committed || age < _options.Tick))
            {
                origin = StateOrigin.Log;
                age = TimeSpan.Zero;
            }

            return new ReadFreshness(!_view.Leader.IsNone, age) { Origin = origin, Fault = Fault };
        }
    }

    /// <summary>The input of <see cref="ServingRule"/>, with the lease as it is at this moment.</summary>
    public ServerCondition Condition
    {
        get
        {
            ConsensusView view = _view;
            bool holdsLease = HoldsLease(out ulong committed);
            ulong applied = AppliedIndex;

            // The applier may be ahead of what the loop has published.
            StateOrigin origin = holdsLease && applied >= committed ? StateOrigin.Log : _origin;
            return new ServerCondition(view.IsLeader, !view.Leader.IsNone, new Term(view.Term), origin, Fault)
            {
                HoldsLease = holdsLease,
                Committed = new LogIndex(committed),
                Applied = new LogIndex(applied),
            };
        }
    }

    /// <summary>The part of <see cref="Condition"/> that needs no clock.</summary>
    public StateFault Fault
    {
        get
        {
            if (_isUnloaded)
            {
                return StateFault.Unloaded;
            }

            return Quarantine.IsActive ? StateFault.Quarantined : _lag;
        }
    }

    /// <summary>
    /// Cancelled the next time that this server falls behind its leader, and at intervals while its state is very old. A wait for a change
    /// of the local state may never end after that. Take the token before checking <see cref="Fault"/>.
    /// </summary>
    public CancellationToken Outdated => _outdated.Token;

    private void NoteAnnouncement(RaftMessage message, long arrived)
    {
        if (message.From == Node.Leader && message.Term == Node.Term)
        {
            _leaderHeardAt = arrived;
            _announcements.Receive(message, Node.LastEntry.Index, arrived);
        }
    }

    /// <summary>
    /// A leader dates its state as a follower does, because the followers can commit entries that its own disk has not written. Call this
    /// after the ticks, which end the reign of a leader without a quorum, and before a newer commit index leaves this server.
    /// </summary>
    private void AnnounceToSelf()
    {
        if (Node.Role == RaftRole.Leader)
        {
            _announcements.Announce(Node.Term, _core.Committed, _time.GetTimestamp());
        }
    }

    private void PublishFreshness()
    {
        _announcements.Apply(_applied.Last);
        long currentAt = _announcements.CurrentAt ?? Never;
        bool hearsLeader = Node.Role != RaftRole.Leader && !Node.Leader.IsNone && !IsOlder(_leaderHeardAt, LeaderSilenceMax);
        bool isBehind = hearsLeader && (IsOutOfSpace || (_announcements.PendingSince is { } since && IsOlder(since, LagMax)));
        bool fallsBehind = isBehind && _lag == StateFault.None;
        StateOrigin origin = currentAt == Never ? OriginBeforeCurrent() : StateOrigin.Log;
        bool isOld = origin == StateOrigin.Disk || (origin == StateOrigin.Log && IsOlder(currentAt, OutdatedAge));
        bool becomesReady = origin != _origin && origin != StateOrigin.NotLoaded;

        // Blocking queries keep arriving at a server that is cut off, so the signal is repeated.
        bool becomesOutdated = HasQuarantineBegun() || fallsBehind || (isOld && IsOlder(_outdatedAt, OutdatedAge));
        if (fallsBehind)
        {
            LogBehind(AppliedIndex);
        }

        Volatile.Write(ref _currentAt, currentAt);
        _lag = isBehind ? StateFault.Behind : StateFault.None;
        _origin = origin;
        if (becomesOutdated)
        {
            _outdatedAt = _time.GetTimestamp();

            // The waiting reads continue on other threads, not in this loop.
            CancellationTokenSource outdated = _outdated;
            _outdated = new CancellationTokenSource();
            _background.Add(outdated.CancelAsync());
        }

        if (becomesReady || becomesOutdated)
        {
            _viewChanged.Set();
        }
    }

    /// <summary>Without a quorum, the stored state is the best that there is. The first entry only names the servers.</summary>
    private StateOrigin OriginBeforeCurrent()
    {
        bool hasStoredState = _storedCommit > 1 && AppliedIndex >= _storedCommit;
        bool findsNoLeader = IsOlder(_started, LeaderWaitAtStart) && IsOlder(_leaderHeardAt, LeaderWaitAtStart);
        return hasStoredState && findsNoLeader ? StateOrigin.Disk : StateOrigin.NotLoaded;
    }

    private bool IsOlder(long timestamp, TimeSpan age) => timestamp == Never || _time.GetElapsedTime(timestamp) > age;
}
