using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Clustering.Serving;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Rpc;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Autopilot;

/// <summary>Autopilot, which promotes healthy servers to voters and removes dead ones.</summary>
internal sealed class AutopilotModule : IServerModule<AutopilotModule>
{
    private readonly AutopilotEndpoints _autopilot;
    private readonly InitialRecords _configuration;

    public AutopilotModule(ServerContext server, ClusterParts cluster)
    {
        var stats = new StatsFetcher(
            cluster.Raft,
            server.Options.Raft.Self,
            cluster.Pool,
            AutopilotLoop.PollInterval / 2,
            server.Loggers.CreateLogger<StatsFetcher>());
        Loop = new AutopilotLoop(
            cluster.Raft,
            server.Store,
            cluster.Directory,
            server.Options.Autopilot,
            stats.FetchAsync,
            cluster.Gossip.ForceLeaveAsync,
            server.Time,
            server.Loggers.CreateLogger<AutopilotLoop>(),
            new AutopilotMetrics(server.Metrics.Registry));
        _autopilot = new AutopilotEndpoints(server.Log, server.Store, () => Loop.Health);
        _configuration = new InitialRecords(
            cluster.Raft, static state => state.Autopilot is not null, areStoredBy: static _ => true, server.Time);
    }

    public AutopilotLoop Loop { get; }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<AutopilotModule> bind)
    {
        Permission read = Permission.To(AclAccess.Read, AclResource.Operator);
        Permission write = Permission.To(AclAccess.Write, AclResource.Operator);
        RouteBinder<AutopilotModule> held = bind.After(static m => m._configuration);
        return
        [
            new(
                "/v1/operator/autopilot/configuration",
                held.Get(ApiScope.Read, read, static m => m._autopilot.ConfigurationAsync),
                held.Put(ApiScope.Leader, write, static m => m._autopilot.ConfigureAsync).WithExamples(AutopilotExamples.Configure))
            {
                HasMetaOnFailure = false,
            },
            Report("/v1/operator/autopilot/health", bind.Get(ApiScope.Leader, read, static m => m._autopilot.HealthAsync)),
            Report("/v1/operator/autopilot/state", bind.Get(ApiScope.Leader, read, static m => m._autopilot.StateAsync)),
        ];

        static ApiRoute Report(string path, ApiOperation operation) => new(path, operation.Needing(Need.LeaderReport));
    }

    public IEnumerable<LeaderDuty> LeaderDuties() => [new("autopilot", Loop.RunAsync) { OutlivesRestore = true, RunsWhileRelaying = true }];
}
