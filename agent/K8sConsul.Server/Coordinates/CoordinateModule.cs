using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;

namespace K8sConsul.Server.Coordinates;

/// <summary>The network coordinates of nodes and datacenters.</summary>
internal sealed class CoordinateModule : IServerModule<CoordinateModule>
{
    private readonly CoordinateBatcher _batcher;
    private readonly CoordinateEndpoints _coordinates;

    public CoordinateModule(ServerContext server, IDatacenters datacenters)
    {
        _batcher = new CoordinateBatcher(
            server.LeaderLog, server.Store, server.Options.Memory.Data, server.Options.CoordinatePeriod, server.Time);
        _coordinates = new CoordinateEndpoints(server.Reader, _batcher, datacenters);
    }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<CoordinateModule> bind)
    {
        Permission read = Permission.To(AclAccess.Read, AclResource.Node, static request => request.Argument);
        Permission write = Permission.CheckedByHandler(AclAccess.Write, AclResource.Node);
        return
        [
            Route(
                "datacenters",
                bind.Get(ApiScope.Server, Permission.Open, static m => m._coordinates.DatacentersAsync),
                ignoresDatacenter: true),
            Route("nodes", bind.Get(ApiScope.Read, Permission.Filtered(AclResource.Node), static m => m._coordinates.NodesAsync)),
            Route("node/", bind.Get(ApiScope.Read, read, static m => m._coordinates.NodeAsync)),
            Route(
                "update",
                bind.Put(ApiScope.Leader, write, static m => m._coordinates.UpdateAsync).WithExamples(CoordinateExamples.Update)),
        ];

        ApiRoute Route(string path, ApiOperation operation, bool ignoresDatacenter = false) => new("/v1/coordinate/" + path, operation)
        {
            IgnoresDatacenter = ignoresDatacenter,
            DisabledReason = () => bind.Settings.HasCoordinates() ? null : "Coordinate support disabled",
        };
    }

    public IEnumerable<LeaderDuty> LeaderDuties() => [new("coordinate batches", _batcher.RunAsync)];
}
