using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Members;

/// <summary>Whether a machine may be removed from the cluster on request.</summary>
public static class RemovalRule
{
    /// <summary>The Raft peer of the node with this name; null for a client.</summary>
    public static RaftServer? FindPeer(string name, ReconcileView view) =>
        PeerRules.FindPeer(view.Members.Find(name)?.Tag(ConsulTags.Identity) ?? view.State.Node(name)?.Id ?? string.Empty, view);

    /// <returns>Why the remaining servers could not go on, or null.</returns>
    public static string? FindObstacle(string name, ReconcileView view)
    {
        if (FindPeer(name, view) is not { IsVoter: true } leaving)
        {
            return null;
        }

        HashSet<string> liveIds =
        [
            .. view.Members.All
                .Where(static member => member.Status == MemberStatus.Alive && ServerParts.TryParse(member, out _))
                .Select(static member => member.Tag(ConsulTags.Identity)),
        ];
        int alive = view.Peers.Servers.Count(peer => peer.IsVoter && peer.Id != leaving.Id && liveIds.Contains(peer.Id.ToString()));
        if (view.Peers.VoterCount == 1)
        {
            return "it is the only voter";
        }

        // The server has its vote until it has stopped, and the others must then agree on its removal.
        return 2 * alive > view.Peers.VoterCount
            ? null
            : $"without it, only {alive} of {view.Peers.VoterCount} voters are alive, which is no quorum. "
                + "Repair or remove the failed servers first, or run \"consul leave\" on this one";
    }
}
