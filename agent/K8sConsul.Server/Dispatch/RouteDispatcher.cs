using System.Runtime.CompilerServices;
using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Telemetry;

namespace K8sConsul.Server.Dispatch;

/// <summary>
/// Dispatches a request whose route is known. It applies the rate limits, decides whether this datacenter, another one or a peer handles
/// the request, and turns refusals into responses.
/// </summary>
public sealed class RouteDispatcher(
    RaftHost raft,
    OperationRunner runner,
    DatacenterCalls datacenters,
    TokenAuthorizers authorizers,
    ServerApiOptions options,
    RpcMetrics metrics)
{
    /// <summary>One hop to the datacenter that the caller names, and one from there to the primary datacenter.</summary>
    private const int HopsMax = 2;

    /// <summary>Counts whether consensus carries out the writes that reach this server, and does so in time.</summary>
    public Job Commits { get; init; } = JobBoard.Unread().Job(JobKinds.Commit);

    /// <summary>Null unless this server has <c>migration.source</c>. It is set before the first request.</summary>
    public IRelay? Relay { get; set; }

    /// <summary>It is set before the first request.</summary>
    public IReplicaWait? Replicas { get; set; }

    /// <summary>For a route that does not support <c>?peer</c>.</summary>
    public ValueTask<ApiResponse> InvokeAsync(ApiRequest request, ApiRoute route, CancellationToken cancellationToken) =>
        InvokeAsync(request, route, peerRead: null, cancellationToken);

    /// <param name="peerRead">Replaces the route's operation in a read with <c>?peer</c>.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<ApiResponse> InvokeAsync(
        ApiRequest request, ApiRoute route, ApiOperation? peerRead, CancellationToken cancellationToken)
    {
        if (route.Find(request.Method) is not { } operation)
        {
            return ApiResponse.EmptyWithStatus(404);
        }

        if (route.NeedsAcls && !authorizers.IsEnabled)
        {
            return ApiResponse.Text(401, "ACL support disabled");
        }

        if (!options.HasPeering && (route.NeedsPeering || IsForPeer(request)))
        {
            return ApiResponse.Text(400, "Peering is disabled: set peering.enabled on the servers");
        }

        request.BeginWait(options.Time);
        metrics.Call.Increment();
        if (options.Throttle?.Invoke(request, route, raft.View.IsLeader) is { } rejected)
        {
            return rejected;
        }

        try
        {
            if (Relay is not null)
            {
                if ((IsForPeer(request) || DatacenterOf(request, route) is not null) && Relay.ForRemote(route, operation) is { } remote)
                {
                    return await runner.RunAsync(request, remote, route, cancellationToken).ConfigureAwait(false);
                }

                operation = Relay.ForLocal(request, route, operation);
            }

            if (IsForPeer(request) && peerRead is not null)
            {
                return await runner.RunAsync(request, peerRead, route: null, cancellationToken).ConfigureAwait(false);
            }

            if (DatacenterOf(request, route) is { } elsewhere)
            {
                return await CallDatacenterAsync(elsewhere, request, route, cancellationToken).ConfigureAwait(false);
            }

            request.IsFromRemoteDatacenter = !IsOwn(request.Source.Datacenter);
            ApiResponse response;
            using (CommitWork commit = IsWrite(route, operation) ? BeginCommit(request, route, cancellationToken) : default)
            {
                response = await runner.RunAsync(request, operation, route, cancellationToken).ConfigureAwait(false);
                commit.Record(response);
            }

            if (response.ForwardDatacenter is not { } datacenter)
            {
                return response;
            }

            response.Dispose();
            return await CallDatacenterAsync(datacenter, request, route, cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            return RouteRefusals.ToResponse(refused, route, operation);
        }
        catch (ConsensusException failure) when (failure.Failure == ConsensusFailure.TooLarge)
        {
            return ApiResponse.Text(400, failure.Message);
        }
        catch (ConsensusException failure)
        {
            if (IsWrite(route, operation) && failure.Failure != ConsensusFailure.Stopping)
            {
                Commits.Failed(failure.Message);
            }

            ApiResponse response = ApiResponse.Refusal(500, failure.Message, failure.Code);
            return HasMetaOnFailure(route, operation.Scope) ? response.WithMeta(RouteRefusals.FailedReadMeta) : response;
        }
    }

    private CommitWork BeginCommit(ApiRequest request, ApiRoute route, CancellationToken cancellationToken) =>
        new(Commits.BeginRequest(IsTimed(request, route), cancellationToken), request);

    /// <summary>Only catalog and health reads support <c>?peer</c>. Other requests ignore it.</summary>
    private static bool IsForPeer(ApiRequest request) =>
        request.Query["peer"].Length > 0
        && request.Method == "GET"
        && (request.Path.StartsWith("/v1/catalog/", StringComparison.Ordinal)
            || request.Path.StartsWith("/v1/health/", StringComparison.Ordinal)
            || request.Path == MeshCatalogPaths.MeshGateways);

    /// <returns>The other datacenter that must handle the request, or null for this one.</returns>
    private string? DatacenterOf(ApiRequest request, ApiRoute route)
    {
        if (OtherDatacenterAskedFor(request, route) is { } asked)
        {
            return asked;
        }

        AclOptions acl = authorizers.Options;
        bool isRead = request.Method == "GET";
        bool isOfPrimary = route.Primary switch
        {
            PrimaryForwarding.Writes => !isRead,
            PrimaryForwarding.TokenReads => isRead && !acl.ReplicatesTokens,
            _ => false,
        };
        return isOfPrimary && acl.HasPrimaryElsewhere ? acl.PrimaryDatacenter : null;
    }

    /// <remarks>The datacenter that the caller named may have passed the request on to the primary, which must not send it back.</remarks>
    private string? OtherDatacenterAskedFor(ApiRequest request, ApiRoute route) =>
        request.Hops == 0 && request.Query["dc"] is { Length: > 0 } asked && !route.IgnoresDatacenter && !IsOwn(asked) ? asked : null;

    /// <summary>Reports, which are internal, do not go through the log, so they say nothing about it.</summary>
    private static bool IsWrite(ApiRoute route, ApiOperation operation) =>
        operation.Method != "GET" && operation.Scope != ApiScope.Read && !route.IsInternal;

    /// <summary>A write that arrives without a leader waits for an election, so its duration says nothing about the commit.</summary>
    private bool IsTimed(ApiRequest request, ApiRoute route) =>
        !route.StreamsBody
        && !request.MayTakeLong
        && !raft.View.Leader.IsNone
        && (raft.View.IsLeader || !route.MayWaitForGossip)
        && Relay is not { MayDelayWrites: true };

    private bool IsOwn(string datacenter) => string.Equals(datacenter, options.Datacenter, StringComparison.Ordinal);

    private async ValueTask<ApiResponse> CallDatacenterAsync(
        string datacenter, ApiRequest request, ApiRoute route, CancellationToken cancellationToken)
    {
        try
        {
            if (request.Hops == HopsMax)
            {
                throw ApiRefusedException.Failed(
                    $"datacenters pass this call on to each other, {options.Datacenter} to {datacenter}: check their primary_datacenter");
            }

            ApiRequest remote = request.ForRemoteDatacenter(keepsToken: !authorizers.IsLocal(request.Token));
            ApiResponse response = await datacenters.InvokeAsync(datacenter, remote, route.StreamsBody, cancellationToken)
                .ConfigureAwait(false);

            // A caller that named another datacenter reads there too.
            bool isOwnWrite = request.Method != "GET" && OtherDatacenterAskedFor(request, route) is null;
            if (isOwnWrite && response.Status == 200 && Replicas is not null)
            {
                response.WithWarnings(await Replicas.WaitAsync(route.Replicated, cancellationToken).ConfigureAwait(false));
            }

            return response;
        }
        catch (ApiRefusedException refused)
        {
            ApiResponse response = refused.ToResponse();
            return route.Find(request.Method) is { } operation && HasMetaOnFailure(route, operation.Scope)
                ? response.WithMeta(RouteRefusals.FailedReadMeta)
                : response;
        }
    }

    private static bool HasMetaOnFailure(ApiRoute route, ApiScope scope) => scope == ApiScope.Read && route.HasMetaOnFailure;
}
