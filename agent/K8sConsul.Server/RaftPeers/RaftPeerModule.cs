using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Clustering.Serving;
using K8sConsul.Server.Autopilot;
using K8sConsul.Server.Modules;

namespace K8sConsul.Server.RaftPeers;

/// <summary>Shows the leader and the Raft configuration, removes peers, and transfers leadership.</summary>
internal sealed class RaftPeerModule(ClusterParts cluster, AutopilotModule autopilot) : IServerModule<RaftPeerModule>
{
    private readonly StatusEndpoints _status = new(cluster.Raft, cluster.Directory);
    private readonly OperatorEndpoints _peers = new(cluster.Raft, cluster.Directory) { Health = () => autopilot.Loop.Health };
    private readonly ForceLeaveEndpoint _forceLeave = new(cluster.Raft, cluster.Gossip);

    public static IEnumerable<ApiRoute> Routes(RouteBinder<RaftPeerModule> bind)
    {
        Permission read = Permission.To(AclAccess.Read, AclResource.Operator);
        Permission write = Permission.To(AclAccess.Write, AclResource.Operator);
        return
        [
            new("/v1/status/leader", bind.Get(ApiScope.Server, Permission.Open, static m => m._status.LeaderAsync)),
            new("/v1/status/peers", bind.Get(ApiScope.Server, Permission.Open, static m => m._status.PeersAsync)),
            new(
                "/v1/operator/raft/configuration",
                bind.Get(ApiScope.Server, read, static m => m._peers.ConfigurationAsync).Needing(OperatorEndpoints.NeedOfConfiguration)),
            new(
                "/v1/operator/raft/peer",
                bind.Delete(ApiScope.Leader, write, static m => m._peers.RemovePeerAsync).StoringNothing().Needing(Need.LeaderRepair)),
            new(
                "/v1/operator/raft/transfer-leader",
                bind.Post(ApiScope.Leader, write, static m => m._peers.TransferAsync).StoringNothing().Needing(Need.LeaderTransfer)),
            new(
                ForceLeaveEndpoint.Path,
                bind.Put(ApiScope.Leader, write, static m => m._forceLeave.RemoveAsync)
                    .WithoutExamples("it needs a failed member of the gossip pool")) { IsInternal = true },
        ];
    }
}
