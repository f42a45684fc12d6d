namespace K8sConsul.Raft;

/// <summary>
/// Keeps the messages of other histories away from a <see cref="RaftNode"/>. Between two servers that have a cluster ID, the IDs decide.
/// Otherwise the sender must be a member, so that a cluster can be upgraded from a release without IDs, and rolled back to it.
/// </summary>
/// <param name="identity">What storage holds; null if there is none.</param>
public sealed class PeerGate(ServerId self, ClusterIdentity? identity)
{
    /// <summary>Far more servers than a cluster replaces during an upgrade. Beyond it, the oldest are forgotten.</summary>
    internal const int MembersMax = 256;

    /// <summary>Present and former members, the most recent last. A server that was removed may return with its log.</summary>
    private readonly List<ServerId> _members = [];

    /// <summary>
    /// The log has been in a configuration with this server, or a leader has begun to fill it. No stranger may start it anew.
    /// </summary>
    private bool _hasJoined = identity is not null;

    /// <summary>Changes at most once, from null to a value. The host then stores it.</summary>
    public ClusterIdentity? Identity { get; private set; } = identity;

    /// <summary>The host reports each configuration of the log, before it sends messages to its servers.</summary>
    public void NoteConfiguration(RaftConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        foreach (RaftServer server in configuration.Servers)
        {
            NoteMember(server.Id);
            _hasJoined |= server.Id == self;
        }
    }

    /// <summary>Adds a member that this server's log does not name yet, because another member vouches for it.</summary>
    public void NoteMember(ServerId server)
    {
        _members.Remove(server);
        _members.Add(server);
        if (_members.Count > MembersMax)
        {
            _members.RemoveAt(0);
        }
    }

    public bool IsOrWasMember(ServerId server) => _members.Contains(server);

    /// <summary>Takes an ID that the cluster has agreed on. The first one stays.</summary>
    public void Adopt(ClusterId id) => Identity ??= new ClusterIdentity(id);

    /// <summary>Decides on a message. A server without an ID takes that of the first leader that it admits.</summary>
    /// <param name="logStart">The entry before the first one of this server's log.</param>
    public Admission Admit(RaftMessage message, SenderHistory sender, EntryId logStart)
    {
        ArgumentNullException.ThrowIfNull(message);
        bool isFromLeader = message is AppendEntries or CommitNotice or Heartbeat or InstallSnapshot or ReadIndexReply or TimeoutNow;
        if (Identity is { } own && sender.Cluster is { } theirs)
        {
            if (own.Id != theirs)
            {
                return Admission.OtherCluster;
            }

            bool isIntact = !isFromLeader || own.RecoveredAt != logStart || CanContinue(logStart, sender.LogStart);
            return isIntact ? Admission.Admitted : Admission.OtherRecoveryPoint;
        }

        if (_hasJoined && !IsOrWasMember(message.From))
        {
            return Admission.UnknownSender;
        }

        // A message for another server comes from a cluster that once had this address. A refused read may come from any peer.
        if (message is AppendEntries or Heartbeat or InstallSnapshot && message.To == self)
        {
            _hasJoined = true;
            NoteMember(message.From);
            if (sender.Cluster is { } id)
            {
                Adopt(id);
            }
        }

        return Admission.Admitted;
    }

    /// <summary>
    /// A recovery takes a survivor's whole log as committed, and Raft never replaces committed entries. So the leader must either have
    /// recovered at the same entry, or its log must start after ours ends. Then it sends a snapshot, which replaces all of our state.
    /// </summary>
    private static bool CanContinue(EntryId recoveredAt, EntryId leaderStart) =>
        leaderStart == recoveredAt || leaderStart.Index > recoveredAt.Index;
}
