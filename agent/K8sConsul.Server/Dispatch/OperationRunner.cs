using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Grpc.Core;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Clustering.Serving;
using K8sConsul.Grpc;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Telemetry;

namespace K8sConsul.Server.Dispatch;

/// <summary>
/// Runs an operation within this datacenter: here or at the leader, as the <see cref="ConsistencyGate"/> says. The server that handles a
/// request also resolves its token, and does so after the gate, so that the token is as fresh as the data.
/// </summary>
public sealed class OperationRunner(
    RaftHost raft,
    ConsistencyGate gate,
    WatchedForwarder forwarder,
    TokenAuthorizers authorizers,
    ServerApiOptions options,
    RpcMetrics metrics)
{
    /// <summary>Null for a server whose state is always the data.</summary>
    public DataLocation? Location { get; init; }

    /// <summary>For a handler that knows its need only when it has decoded the body. The whole request may be forwarded.</summary>
    public ValueTask<ApiResponse> RunAsync(ApiRequest request, Need need, ApiHandler handler, CancellationToken cancellationToken) =>
        RunAsync(
            request,
            new ApiOperation(request.Method, ApiScope.Server, Permission.AnyToken, handler).Needing(need),
            route: null,
            cancellationToken);

    /// <param name="route">Null if the operation is not the one that the request's route declares.</param>
    /// <exception cref="RpcException">The request was forwarded to this server, which is not the one that can handle it.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    internal async ValueTask<ApiResponse> RunAsync(
        ApiRequest request, ApiOperation operation, ApiRoute? route, CancellationToken cancellationToken)
    {
        var demand = new Demand(operation.NeedOf(request))
        {
            ChecksToken = authorizers.IsEnabled && operation.UsesToken,
            MayForward = !request.Forwarded,
        };
        LeaderHold? hold = demand.NeedsLeader ? gate.NewHold() : null;
        while (true)
        {
            // These are taken before the gate decides, so that no change is missed.
            int unloads = raft.Unloads;
            Task changed = raft.NextViewAsync();
            CancellationToken outdated = raft.Outdated;
            Verdict verdict = await EnterAsync(request, demand, hold, cancellationToken).ConfigureAwait(false);
            if (verdict == Verdict.Forward)
            {
                if (await TryForwardAsync(request, route, cancellationToken).ConfigureAwait(false) is { } forwarded)
                {
                    return forwarded;
                }

                request = WithoutBlocking(request, operation);
            }
            else if (!demand.IsRead)
            {
                try
                {
                    if (await TryServeAsync(request, operation, route, demand, cancellationToken).ConfigureAwait(false) is { } served)
                    {
                        return served;
                    }
                }
                catch (ApiRefusedException) when (request.Method == "GET" && raft.Unloads != unloads)
                {
                    // Its token has vanished with the state, as that of a waiting read of a peer does.
                    continue;
                }
            }
            else
            {
                ReadAttempt read =
                    await ReadAsync(request, operation, route, demand, unloads, outdated, cancellationToken).ConfigureAwait(false);
                if (read.Response is { } response)
                {
                    return response;
                }

                request = WithoutBlocking(request, operation);
                if (read.NeedsCurrentState && demand.Need != Need.ConsistentRead)
                {
                    demand = demand with { Need = Need.DefaultRead };
                    request.Options = ReadOptions.Parse(request) with { Consistency = Consistency.Default, MaxStale = TimeSpan.Zero };
                }

                continue;
            }

            // Nothing was written. Another server is the leader, or will be.
            hold ??= gate.NewHold();
            await hold.WaitAsync(changed, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <returns><see cref="Verdict.Serve"/> or <see cref="Verdict.Forward"/>.</returns>
    private ValueTask<Verdict> EnterAsync(ApiRequest request, Demand demand, LeaderHold? hold, CancellationToken cancellationToken) =>
        request.Forwarded ? EnterForwardedAsync(demand, hold, cancellationToken) : gate.EnterAsync(demand, hold, cancellationToken);

    private async ValueTask<Verdict> EnterForwardedAsync(Demand demand, LeaderHold? hold, CancellationToken cancellationToken)
    {
        try
        {
            if (await gate.EnterAsync(demand, hold, cancellationToken).ConfigureAwait(false) == Verdict.Serve)
            {
                return Verdict.Serve;
            }
        }
        catch (ConsensusException failure) when (demand.NeedsLeader && failure.IsElection)
        {
            throw NotHandled(failure.Message);
        }

        throw NotHandled(ConsensusException.Of(ConsensusFailure.NotLeader).Message);
    }

    /// <returns>Null if the leadership has moved before the operation wrote anything.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ApiResponse?> TryServeAsync(
        ApiRequest request, ApiOperation operation, ApiRoute? route, Demand demand, CancellationToken cancellationToken)
    {
        long started = metrics.Now;
        try
        {
            ApiResponse response = await RunHereAsync(request, operation, cancellationToken).ConfigureAwait(false);
            if (demand.NeedsLeader && route is not null && response.ForwardDatacenter is null)
            {
                metrics.AtLeader(route.Path)?.Since(started);
            }

            return response;
        }
        catch (ConsensusException failure) when (demand.NeedsLeader && (failure.IsElection || failure.Failure == ConsensusFailure.Behind))
        {
            if (request.Forwarded)
            {
                throw NotHandled(failure.Message);
            }

            return null;
        }
        catch (ApiRefusedException refused) when (request.Method != "GET" && IsDeclaredBy(route, operation))
        {
            return RouteRefusals.ToResponse(refused, route, operation);
        }
    }

    /// <summary>
    /// Whether the dispatcher would only turn a refusal into its response. That is then done at once, because every async frame on the way
    /// would throw the exception again, and a few throws cost as much as a whole request.
    /// </summary>
    private static bool IsDeclaredBy([NotNullWhen(true)] ApiRoute? route, ApiOperation operation) =>
        ReferenceEquals(route?.Find(operation.Method), operation);

    /// <summary>Runs a read. A blocking query stops waiting when the local state stops following the cluster.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadAttempt> ReadAsync(
        ApiRequest request,
        ApiOperation operation,
        ApiRoute? route,
        Demand demand,
        int unloads,
        CancellationToken outdated,
        CancellationToken cancellationToken)
    {
        bool blocks = IsBlocking(request, operation);
        using CancellationTokenSource? wait = blocks ? CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, outdated) : null;
        ApiResponse response;
        try
        {
            response = await RunHereAsync(request, operation, wait?.Token ?? cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (wait is { IsCancellationRequested: true } && !cancellationToken.IsCancellationRequested)
        {
            return new ReadAttempt(Response: null, NeedsCurrentState: false);
        }
        catch (ConsensusException failure) when (failure.Failure == ConsensusFailure.Behind)
        {
            // The handler has called BecomeFreshAsync.
            return new ReadAttempt(Response: null, NeedsCurrentState: true);
        }
        catch (ApiRefusedException) when (raft.Unloads != unloads)
        {
            return new ReadAttempt(Response: null, NeedsCurrentState: false);
        }
        catch (ApiRefusedException refused) when (IsDeclaredBy(route, operation))
        {
            return new ReadAttempt(RouteRefusals.ToResponse(refused, route, operation), NeedsCurrentState: false);
        }

        bool isTooOld = operation.Scope == ApiScope.Read && !ReadOptions.Parse(request).Allows(response.LastContact);
        if (!isTooOld && gate.MayUseState(demand) && raft.Unloads == unloads)
        {
            return new ReadAttempt(response, NeedsCurrentState: false);
        }

        response.Dispose();
        return new ReadAttempt(Response: null, NeedsCurrentState: isTooOld);
    }

    /// <summary>A blocking query is repeated without a wait, so that it keeps its deadline. It may always return early.</summary>
    private static ApiRequest WithoutBlocking(ApiRequest request, ApiOperation operation) =>
        IsBlocking(request, operation) ? request.WithoutBlocking() : request;

    private static bool IsBlocking(ApiRequest request, ApiOperation operation) => operation.Scope == ApiScope.Read && request.MayBlock;

    /// <summary>Resolves the token and runs the handler, for a request that has passed the gate.</summary>
    internal ValueTask<ApiResponse> RunHereAsync(ApiRequest request, ApiOperation operation, CancellationToken cancellationToken)
    {
        if (Location is { LacksSource: true } && (operation.UsesToken || operation.Scope != ApiScope.Server))
        {
            throw ApiRefusedException.Failed("this cluster relays to HashiCorp's Consul, but this server has no migration.source");
        }

        if (authorizers.FindCurrent(request.Token) is not { } authorizer)
        {
            return RunWithoutKnownTokenAsync(request, operation, cancellationToken);
        }

        request.Authorizer = authorizer;
        return RevocationGuard.RunAsync(operation, request, authorizers, cancellationToken);
    }

    private async ValueTask<ApiResponse> RunWithoutKnownTokenAsync(
        ApiRequest request, ApiOperation operation, CancellationToken cancellationToken)
    {
        // An open route also accepts an unknown or expired token. On a route that any server handles, nothing may have waited for the
        // leader yet, so the token may still be on its way to this server.
        request.Authorizer = (operation.Permission == Permission.Open ? authorizers.Find(string.Empty) : null)
            ?? (operation.Scope is ApiScope.Server or ApiScope.Agent
                ? await gate.ResolveAsync(request.Token, cancellationToken).ConfigureAwait(false)
                : await authorizers.FindAtPrimaryAsync(request.Token, cancellationToken).ConfigureAwait(false))
            ?? throw authorizers.UnknownToken();
        return await RevocationGuard.RunAsync(operation, request, authorizers, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>Null if the request may be sent to the next leader.</returns>
    private async ValueTask<ApiResponse?> TryForwardAsync(ApiRequest request, ApiRoute? route, CancellationToken cancellationToken)
    {
        ConsensusView view = raft.View;
        if (view.IsLeader || view.Leader.IsNone || options.RpcAddressOf(view.Leader, view) is not { } address)
        {
            return null;
        }

        try
        {
            request.IsPermissionCheckDue = false; // The leader runs the handler again, and checks.
            return await forwarder.SendAsync(address, request, toLeader: true, route is { StreamsBody: true }, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (RpcException failure) when (CanRetry(request, failure))
        {
            return null;
        }
        catch (RpcException failure)
        {
            throw ApiRefusedException.Failed($"rpc error making call: {PeerFailure.Describe(failure, address)}");
        }
    }

    /// <summary>Tells the server that forwarded a request to find the leader again. Users see the reason if it cannot retry.</summary>
    private static RpcException NotHandled(string reason) => new(new Status(StatusCode.FailedPrecondition, reason));

    /// <summary>
    /// Whether the request may be sent to another leader: the first one never handled it, or the connection broke and the request is a
    /// read. The outcome of a write whose connection broke is unknown, and a streamed body cannot be read twice.
    /// </summary>
    private static bool CanRetry(ApiRequest request, RpcException failure)
    {
        bool isBrokenRead = failure.StatusCode == StatusCode.Unavailable && request.Method is ("GET" or "HEAD");
        return request.BodyStream is null && (isBrokenRead || NeverReachedALeader(failure));
    }

    /// <summary>Whether the connection could not be made, or the server responded that it is not the leader.</summary>
    private static bool NeverReachedALeader(RpcException failure) =>
        failure.StatusCode == StatusCode.FailedPrecondition || GrpcFailure.WasNotSent(failure);

    /// <param name="Response">Null if the read must be repeated.</param>
    /// <param name="NeedsCurrentState">Whether the state was too old for it, so that it is repeated in default mode.</param>
    private readonly record struct ReadAttempt(ApiResponse? Response, bool NeedsCurrentState);
}
