using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Clustering.Serving;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;

namespace K8sConsul.Server.Assessments;

/// <summary>The reports of agents and proxies, and what follows from them. None of it is in Raft.</summary>
internal sealed class FindingModule(ServerContext server, ClusterParts cluster) : IServerModule<FindingModule>
{
    private readonly FindingEndpoints _endpoints = new(server.Store, cluster.Gossip.Lan, server.Time)
    {
        AllowsByDefault = server.Options.Mesh.AllowsByDefault,
    };

    public static IEnumerable<ApiRoute> Routes(RouteBinder<FindingModule> bind)
    {
        Permission writesNode = Permission.To(AclAccess.Write, AclResource.Node, static request => request.Argument);
        Permission operates = Permission.To(AclAccess.Read, AclResource.Operator);
        Permission readsServices = Permission.Filtered(AclResource.Service);
        Permission controls = Permission.CheckedByHandler(AclAccess.Write, AclResource.Service, AclResource.Operator);
        return
        [
            new(ReportSchedule.Path, bind.Put(ApiScope.Leader, writesNode, static m => m._endpoints.ReceiveAsync).StoringNothing())
            {
                IsInternal = true,
                BodyBytesMax = ReportSchedule.BodyBytesMax,
            },
            new(
                "/v1/operator/controller-report",
                bind.Put(ApiScope.Leader, controls, static m => m._endpoints.ReceiveControllerAsync).StoringNothing())
            {
                BodyBytesMax = ControllerReports.BodyBytesMax,
            },
            new(
                "/v1/operator/findings",
                bind.Get(ApiScope.Leader, operates, static m => m._endpoints.FindingsAsync).Needing(Need.LeaderReport)),
            new("/v1/internal/ui/traffic", bind.Get(ApiScope.Leader, readsServices, static m => m._endpoints.TrafficAsync)),
        ];
    }

    public IEnumerable<LeaderDuty> LeaderDuties() =>
        [new("report store", _endpoints.RunAsync) { OutlivesRestore = true, RunsWhileRelaying = true }];
}
