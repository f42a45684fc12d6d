using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Members;

/// <summary>
/// The nodes that once came from gossip, and that the leader's gossip does not know. Gossip does not tell a server that has started about
/// the members that failed or left before, so such a node has failed as far as anybody knows.
/// </summary>
public static class UnknownNodes
{
    /// <summary>
    /// The steps of a force-leave, in their order. They remove an unknown node, or a client that has left and would stay for its grace.
    /// </summary>
    public static IReadOnlyList<ReconcileStep> PlanRemoval(string name, ReconcileView view)
    {
        if (view.Members.Find(name) is { Status: MemberStatus.Left or MemberStatus.Failed } member
            && member.Tag("role") == ConsulTags.ClientRole
            && MemberRecords.ForGone(member.Name, NodeChange.Left, view.State) is { } removal)
        {
            return [removal];
        }

        if (Find(name, view) is not { } node)
        {
            return [];
        }

        ReconcileStep deregistration = MemberRecords.ForGone(node.Node, NodeChange.Left, view.State)!;
        return PeerRules.FindPeerToRemove(node.Id, wasAskedFor: true, view, node.Node) is RaftServer peer
            ? [PeerRules.Remove(node.Node, PeerChange.Removed, peer.Id), deregistration]
            : [deregistration];
    }

    internal static IEnumerable<string> Names(ReconcileView view) =>
        view.State.NodeList().Nodes.Where(node => IsUnknown(node, view)).Select(static node => node.Node);

    internal static NodeRecord? Find(string name, ReconcileView view) =>
        view.State.Node(name) is { } node && IsUnknown(node, view) ? node : null;

    /// <summary>A node that was registered from outside has no serfHealth.</summary>
    private static bool IsUnknown(NodeRecord node, ReconcileView view) =>
        view.Members.Find(node.Node) is null
        && view.State.Check(node.Node, CheckRecord.SerfHealthId) is not null
        && !view.IsMember(node.Node);
}
