using K8sConsul.Clustering.Autopilot;
using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Members;

/// <summary>The next change of the Raft configuration for one server. None costs a vote or the quorum as a side effect.</summary>
internal static class PeerRules
{
    /// <summary>A new server gets the log first, without a vote. <see cref="AutopilotRules"/> promotes it.</summary>
    public static ChangePeer? ForAlive(ServerParts server, string? ownRefusal, ReconcileView view, List<ReconcileNotice> notices)
    {
        RaftConfiguration peers = view.Peers;
        if (server.NonVoter && FindPeer(server.Id, view) is { IsVoter: true })
        {
            notices.Add(new ReconcileNotice(server.Name, NoticeKind.ReplicaVotes));
        }

        if (!NeedsChange(server, view))
        {
            return null;
        }

        if (FindBootstrapRival(server, view) is { } rival)
        {
            notices.Add(new ReconcileNotice(server.Name, NoticeKind.BothBootstrap, rival.Name));
            return null;
        }

        if (ownRefusal is not null)
        {
            notices.Add(new ReconcileNotice(server.Name, NoticeKind.NotAdded, ownRefusal));
            return null;
        }

        string address = server.RpcAddress.ToString();
        RaftServer? holder = peers.Servers.FirstOrDefault(peer => string.Equals(peer.Address, address, StringComparison.Ordinal));
        if (holder is null)
        {
            return SetAddress(server.Name, PeerChange.Added, new ServerId(server.Id), server.RpcAddress);
        }

        if (holder.IsVoter && (FindPeer(server.Id, view) is not null || HasMoved(holder, view)))
        {
            return PassAddress(server, holder, view);
        }

        // A new server at the address of a silent voter is its replacement, as after a wiped data directory.
        if (holder.IsVoter && peers.VoterCount - peers.QuorumSize < 1)
        {
            notices.Add(new ReconcileNotice(server.Name, NoticeKind.VoterNeeded, holder.Id.ToString()));
            return null;
        }

        return Remove(server.Name, PeerChange.Displaced, holder.Id);
    }

    public static bool NeedsChange(ServerParts server, ReconcileView view) =>
        server.Id.Length > 0 && !string.Equals(FindPeer(server.Id, view)?.Address, server.RpcAddress.ToString(), StringComparison.Ordinal);

    /// <summary>The peer that must go with a server that is gone; null if there is none.</summary>
    /// <param name="wasAskedFor">False at the end of the reconnect timeout, which is no request to lower the number of voters.</param>
    public static RaftServer? FindPeerToRemove(string id, bool wasAskedFor, ReconcileView view, string name)
    {
        // A server that came back under another name is the same peer.
        if (FindPeer(id, view) is not { } peer
            || ServersWithId(peer.Id, view).Any(server => server.Status == MemberStatus.Alive && server.Name != name))
        {
            return null;
        }

        bool keepsVote = !wasAskedFor
            && peer.IsVoter
            && !AutopilotRules.LeavesEnoughVoters(view.Peers.VoterCount - 1, view.State.Autopilot);
        return keepsVote ? null : peer;
    }

    /// <summary>
    /// Whether the dead voters must be removed before one that leaves. Autopilot keeps a dead voter of three, and the third and the dead
    /// one could never commit again. Removing it needs the vote of the leaving server, which keeps responding for some seconds.
    /// </summary>
    public static bool WouldCostQuorum(RaftServer leaving, ReconcileView view) =>
        leaving.IsVoter
        && view.State.Autopilot is { CleanupDeadServers: true, MinQuorum: 0 }
        && DeadVoters(leaving, view) is { Count: > 0 } dead
        && 2 * dead.Count >= view.Peers.VoterCount - 1;

    /// <summary>The other voters that gossip has declared failed, or does not know.</summary>
    public static List<RaftServer> DeadVoters(RaftServer leaving, ReconcileView view) =>
    [
        .. view.Peers.Servers.Where(peer =>
            peer.IsVoter
            && peer.Id != leaving.Id
            && ServersWithId(peer.Id, view).All(static server => server.Status == MemberStatus.Failed)),
    ];

    public static RaftServer? FindPeer(string id, ReconcileView view) => id.Length == 0 ? null : view.Peers.Find(new ServerId(id));

    public static ChangePeer Remove(string name, PeerChange reason, ServerId id) =>
        new(name, reason, new ConfigurationChange(ConfigurationChangeKind.Remove, id));

    /// <summary>
    /// Frees the address of a voter that has only moved or stopped, as when two pods restart. No two peers may have one address, so the
    /// voter has port 0 until gossip knows where it is.
    /// </summary>
    /// <returns>Null while gossip has both servers alive at that address.</returns>
    private static ChangePeer? PassAddress(ServerParts server, RaftServer holder, ReconcileView view) =>
        FindAlive(holder.Id, view) is not null && !HasMoved(holder, view)
            ? null
            : SetAddress(server.Name, PeerChange.AddressPassed, holder.Id, server.RpcAddress with { Port = 0 });

    /// <summary>A voter keeps its vote, and an unknown server is added without one.</summary>
    private static ChangePeer SetAddress(string name, PeerChange reason, ServerId id, MemberAddress address) =>
        new(name, reason, new ConfigurationChange(ConfigurationChangeKind.AddNonvoter, id, address.ToString()));

    /// <summary>Two servers that were each told to form a cluster would bring two logs together.</summary>
    private static ServerParts? FindBootstrapRival(ServerParts server, ReconcileView view)
    {
        // A server of 2.2 or later can have the tag while it is empty, or a member. Its examination has shown whose log it has.
        if (!server.Bootstrap || server.Cluster.Length > 0)
        {
            return null;
        }

        return Servers(view).FirstOrDefault(other => other.Bootstrap && other.Name != server.Name);
    }

    private static bool HasMoved(RaftServer peer, ReconcileView view) =>
        FindAlive(peer.Id, view) is { } server && !string.Equals(server.RpcAddress.ToString(), peer.Address, StringComparison.Ordinal);

    private static ServerParts? FindAlive(ServerId id, ReconcileView view) =>
        ServersWithId(id, view).FirstOrDefault(static server => server.Status == MemberStatus.Alive);

    private static IEnumerable<ServerParts> ServersWithId(ServerId id, ReconcileView view) =>
        Servers(view).Where(server => string.Equals(server.Id, id.Value, StringComparison.Ordinal));

    private static IEnumerable<ServerParts> Servers(ReconcileView view)
    {
        foreach (Member member in view.Members.All)
        {
            if (ServerParts.TryParse(member, out ServerParts server))
            {
                yield return server;
            }
        }
    }
}
