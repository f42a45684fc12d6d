using Grpc.Core;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Identity;

/// <summary>Decides whether the leader may add a server: its log must be empty, or have the history of the leader's.</summary>
/// <param name="directory">With the servers of other clusters.</param>
public sealed class ServerAdmission(LogHistory history, GossipServerDirectory directory, PeerQuery ask)
{
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(10);

    /// <returns>Null if the server may be added, or is a member.</returns>
    public async Task<JoinObstacle?> FindObstacleAsync(ServerParts server, CancellationToken cancellationToken)
    {
        ClusterId? own = history.Id;
        if (own is not null && ClusterId.Parse(server.Cluster) is { } theirs)
        {
            return own == theirs
                ? null
                : new JoinObstacle($"it belongs to cluster {theirs}, and this server to cluster {own}. {StrangerAdvice.TwoClusters}");
        }

        if (history.IsOrWasMember(new ServerId(server.Id)))
        {
            return null;
        }

        PeersReply peers;
        try
        {
            peers = await ask(server, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException failure)
        {
            return new JoinObstacle($"it cannot be asked whether its log is empty: {failure.Status.Detail}", _retryInterval);
        }

        if (peers.Founding || (peers.Addresses.Count == 1 && !peers.Forming.IsEmpty))
        {
            return new JoinObstacle($"it is founding a cluster of its own. {StrangerAdvice.TwoClusters}", _retryInterval);
        }

        // A log with only the first configuration has no data. Its server lost a race to form the cluster.
        if (peers.Addresses.Count > 0 && peers.Forming.IsEmpty)
        {
            return new JoinObstacle($"it has data, and is not a member of this cluster. {StrangerAdvice.TwoClusters}");
        }

        // An empty server joins the cluster that adds it first, and that must not be a stray server's.
        return own is null || ClusterRanking.Prevails(own, [.. directory.Members.Where(static other => other.Status == MemberStatus.Alive)])
            ? null
            : new JoinObstacle($"it may be meant for another cluster in this gossip pool. {StrangerAdvice.TwoClusters}", _retryInterval);
    }
}
