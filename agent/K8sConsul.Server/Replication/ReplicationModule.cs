using K8sConsul.Api;
using K8sConsul.Server.Acl;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Modules;

namespace K8sConsul.Server.Replication;

/// <summary>
/// Lets a secondary datacenter read its own writes. Any server passes a write to the primary, but only the leader copies, so that server
/// then asks its leader to catch up.
/// </summary>
internal sealed class ReplicationModule : IServerModule<ReplicationModule>
{
    /// <summary>Followed by a name of <see cref="ReplicatedData"/>.</summary>
    private const string CatchUpPath = "/v1/internal/replication/catch-up/";

    private readonly ServerContext _server;
    private readonly OperationRunner _runner;
    private readonly AclModule _acls;
    private readonly ConfigEntryModule _entries;
    private readonly ApiOperation _catchUp;

    public ReplicationModule(ServerContext server, ClusterParts cluster, AclModule acls, ConfigEntryModule entries)
    {
        _server = server;
        _runner = cluster.Runner;
        _acls = acls;
        _entries = entries;
        _catchUp = CatchUp(new RouteBinder<ReplicationModule>(this, server.Options.Routes));
        cluster.Dispatcher.Replicas = new ReplicaWait(server.Options.Acl, AskLeaderAsync, server.Time);
    }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<ReplicationModule> bind) =>
        [new(CatchUpPath, CatchUp(bind)) { IsInternal = true }];

    /// <summary>It needs no token: after a logout the caller has none. All callers share the copies, which pause in between.</summary>
    private static ApiOperation CatchUp(RouteBinder<ReplicationModule> bind) =>
        bind.Post(ApiScope.Leader, Permission.Open, static m => m.CatchUpAsync).WithoutExamples("it calls the primary datacenter");

    /// <returns>False also if the leader runs a release without the route.</returns>
    private async Task<bool> AskLeaderAsync(ReplicatedData data, CancellationToken cancellationToken)
    {
        string name = data.ToString();
        var request = new ApiRequest { Method = "POST", Path = CatchUpPath + name, Argument = name, Source = _server.Source };
        using ApiResponse response = await _runner.RunAsync(request, _catchUp, route: null, cancellationToken).ConfigureAwait(false);
        return response.Status == 200;
    }

    private async ValueTask<ApiResponse> CatchUpAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        CatchUpQueue? queue = request.Argument switch
        {
            nameof(ReplicatedData.Policies) => _acls.CatchUps.Policies,
            nameof(ReplicatedData.Roles) => _acls.CatchUps.Roles,
            nameof(ReplicatedData.Tokens) => _acls.CatchUps.Tokens,
            nameof(ReplicatedData.ConfigEntries) => _entries.CatchUps,
            _ => null,
        };
        if (queue is null || !_server.Options.Acl.HasPrimaryElsewhere)
        {
            return ApiResponse.Text(400, "this datacenter copies no such data");
        }

        Task<bool> copying = queue.RequestAsync().WaitAsync(ReplicaWait.Timeout, _server.Time, cancellationToken);
        await ((Task)copying).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool isCopied = copying.IsCompletedSuccessfully && await copying.ConfigureAwait(false);
        return isCopied ? ApiResponse.Empty() : ApiResponse.Text(500, "the copy has failed");
    }
}
