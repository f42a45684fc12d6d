using K8sConsul.Clustering.Identity;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Membership;

namespace K8sConsul.Server.Identity;

/// <summary>Applies the <see cref="AdmissionRule"/> to a server that the leader would add.</summary>
/// <param name="directory">With the servers of other clusters.</param>
public sealed class ServerAdmission(LogHistory history, GossipServerDirectory directory, PeerQuery ask)
{
    /// <returns>Null if the server may be added, or is a member.</returns>
    public async Task<JoinObstacle?> FindObstacleAsync(ServerParts server, CancellationToken cancellationToken)
    {
        ClusterId? own = history.Id;
        bool isOrWasMember = history.IsOrWasMember(new ServerId(server.Id));
        if (!AdmissionRule.NeedsReport(own, server, isOrWasMember))
        {
            return AdmissionRule.FindObstacle(own, server, isOrWasMember, report: null, known: []);
        }

        string error = string.Empty;
        Dictionary<string, PeerReport> reports =
            await PeerReports.CollectAsync(ask, [server], (_, detail) => error = detail, cancellationToken).ConfigureAwait(false);
        return AdmissionRule.FindObstacle(own, server, isOrWasMember, reports.GetValueOrDefault(server.Name), directory.Members, error);
    }
}
