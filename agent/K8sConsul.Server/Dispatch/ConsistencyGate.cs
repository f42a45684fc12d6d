using System.Runtime.CompilerServices;
using Grpc.Core;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Grpc;
using K8sConsul.Outcomes;
using K8sConsul.Raft;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Telemetry;

namespace K8sConsul.Server.Dispatch;

/// <summary>
/// Runs an operation within this datacenter. It waits until the local state is fresh enough or forwards the request to the leader, and
/// resolves the request's token.
/// </summary>
public sealed class ConsistencyGate(
    RaftHost raft,
    WatchedForwarder forwarder,
    TokenAuthorizers authorizers,
    ServerApiOptions options,
    TimeProvider time,
    Func<double> random,
    RpcMetrics metrics)
    : IConsistencyGate
{
    private const string NotLeaderDetail = "node is not the leader";

    /// <summary>Counts whether reads get a fresh state in time. The time without a leader is left out.</summary>
    public Job Reads { get; init; } = JobBoard.Unread().Job(JobKinds.Read);

    public ValueTask<ApiResponse> AtLeaderAsync(ApiRequest request, ApiHandler handler, CancellationToken cancellationToken) =>
        AtLeaderAsync(
            request, new ApiOperation(request.Method, ApiScope.Leader, Permission.AnyToken, handler), cancellationToken, route: null);

    public ValueTask EnterReadAsync(ApiRequest request, ReadOptions options, CancellationToken cancellationToken) =>
        options.Consistency == Consistency.Consistent
            ? EnterConsistentReadAsync(options, cancellationToken)
            : AwaitFreshnessAsync(options, cancellationToken);

    /// <summary>Waits as a read in default mode does. It is for code that reads the local state outside an API request.</summary>
    /// <returns>False when there is no leader, or this server cannot catch up with it.</returns>
    public ValueTask<bool> TryBecomeFreshAsync(CancellationToken cancellationToken) =>
        TryEnterReadAsync(Consistency.Default, cancellationToken);

    /// <summary>The same for a read in any mode. A stale read waits only until the state is ready.</summary>
    public async ValueTask<bool> TryEnterReadAsync(Consistency consistency, CancellationToken cancellationToken)
    {
        try
        {
            await AwaitFreshnessAsync(default(ReadOptions) with { Consistency = consistency }, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (ConsensusException)
        {
            return false;
        }
    }

    /// <summary>
    /// Resolves the token of a request to this server's agent endpoints. If the token is unknown, it first catches up with the leader,
    /// because a new token may not have been replicated yet.
    /// </summary>
    /// <returns>Null when there is no such token.</returns>
    /// <exception cref="ApiRefusedException">500: this server is quarantined.</exception>
    public ValueTask<Authorizer?> FindAuthorizerAsync(string token, CancellationToken cancellationToken) => raft.Quarantine.IsActive
        ? throw ApiRefusedException.Failed("this server is quarantined, because its data differs from that of most servers")
        : ResolveAsync(token, cancellationToken);

    /// <summary>Waits as a stale read does, for an operation that reads the state of a quarantined server on purpose.</summary>
    internal async ValueTask EnterQuarantinedReadAsync(CancellationToken cancellationToken)
    {
        LeaderHold hold = Hold();
        for (Task changed = raft.NextViewAsync(); !raft.Freshness.IsLoaded; changed = raft.NextViewAsync())
        {
            await hold.WaitAsync(changed, cancellationToken).ConfigureAwait(false);
        }
    }

    private async ValueTask<Authorizer?> ResolveAsync(string token, CancellationToken cancellationToken) =>
        authorizers.FindCurrent(token)
        ?? (token.Length > 0 && await TryBecomeFreshAsync(cancellationToken).ConfigureAwait(false) ? authorizers.FindCurrent(token) : null)
        ?? await authorizers.FindAtPrimaryAsync(token, cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Resolves the token and runs the operation. The server that handles a request also resolves its token, so that the token is as fresh
    /// as the data.
    /// </summary>
    internal ValueTask<ApiResponse> RunAsync(ApiRequest request, ApiOperation operation, CancellationToken cancellationToken)
    {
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
        // An open route also accepts an unknown or expired token. On a route whose handler decides about freshness, nothing has waited for
        // the leader yet, so the token may still be on its way to this server.
        request.Authorizer = (operation.Permission == Permission.Open ? authorizers.Find(string.Empty) : null)
            ?? (operation.Scope is ApiScope.Server or ApiScope.Agent
                ? await ResolveAsync(request.Token, cancellationToken).ConfigureAwait(false)
                : await authorizers.FindAtPrimaryAsync(request.Token, cancellationToken).ConfigureAwait(false))
            ?? throw authorizers.UnknownToken();
        return await RevocationGuard.RunAsync(operation, request, authorizers, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// A follower that is behind its leader would not see the change that a blocking query waits for, nor that a token was revoked. Other
    /// requests are forwarded only if they need fresh data, which <see cref="AwaitFreshnessAsync"/> finds out.
    /// </summary>
    internal bool MustLeaderServe(ApiRequest request, ApiOperation operation)
    {
        if (raft.Quarantine.IsActive)
        {
            return IsBarredByQuarantine(request, operation);
        }

        if (!raft.IsBehind || operation.Scope == ApiScope.Agent)
        {
            return false;
        }

        bool isBlockingRead = operation.Scope == ApiScope.Read && request.MayBlock;
        return isBlockingRead || (authorizers.IsEnabled && operation.UsesToken);
    }

    /// <summary>A quarantined server handles only what needs neither its data nor its tokens, and what repairs the cluster.</summary>
    private bool IsBarredByQuarantine(ApiRequest request, ApiOperation operation) =>
        raft.Quarantine.IsActive && !operation.WorksInQuarantine(request) && operation.Scope switch
        {
            ApiScope.Agent => authorizers.IsEnabled && operation.UsesToken,

            // The open operations of this scope report on Raft and gossip, and read no state.
            ApiScope.Server => operation.UsesToken,
            _ => true,
        };

    /// <summary>
    /// Runs a blocking query. If the local state stops following the cluster, the wait ends and the read is made at once.
    /// </summary>
    internal async ValueTask<ApiResponse> BlockAsync(ApiRequest request, ApiOperation operation, CancellationToken cancellationToken)
    {
        CancellationToken outdated = raft.Outdated;
        try
        {
            if (!raft.IsBehind)
            {
                using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, outdated);
                return await ReadAsync(request, operation, wait.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (outdated.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            // Consul's clients expect that a blocking query may return early and unchanged.
        }

        ApiRequest immediate = request.WithoutBlocking();
        return raft.IsBehind
            ? await AtLeaderAsync(immediate, operation, cancellationToken, route: null).ConfigureAwait(false)
            : await ReadAsync(immediate, operation, cancellationToken).ConfigureAwait(false);
    }

    internal async ValueTask<ApiResponse> ReadAsync(ApiRequest request, ApiOperation operation, CancellationToken cancellationToken)
    {
        var reading = ReadOptions.Parse(request);
        await EnterReadAsync(request, reading, cancellationToken).ConfigureAwait(false);
        ApiResponse response = await RunAsync(request, operation, cancellationToken).ConfigureAwait(false);
        if (raft.Quarantine.IsActive)
        {
            // The quarantine began while the read waited.
            response.Dispose();
            throw ConsensusException.Of(ConsensusFailure.Behind);
        }

        if (reading.Allows(response.LastContact))
        {
            return response;
        }

        // The data is older than max_stale, so repeat the read in default consistency mode.
        response.Dispose();
        reading = reading with { Consistency = Consistency.Default, MaxStale = TimeSpan.Zero };
        request.Options = reading;
        await EnterReadAsync(request, reading, cancellationToken).ConfigureAwait(false);
        return await RunAsync(request, operation, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask EnterConsistentReadAsync(ReadOptions options, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        await AwaitFreshnessAsync(options, cancellationToken).ConfigureAwait(false);
        metrics.ConsistentRead.Since(started);
    }

    private ValueTask AwaitFreshnessAsync(ReadOptions options, CancellationToken cancellationToken)
    {
        if (options.Consistency == Consistency.Stale && raft.Freshness.IsReady)
        {
            return ValueTask.CompletedTask;
        }

        // A leader that holds its lease can serve a default read as soon as it has applied the committed entries.
        return options.Consistency == Consistency.Default && !raft.IsBehind && raft.HoldsLease(out ulong committed)
            ? CountReadAsync(raft.WaitAppliedAsync(committed, cancellationToken), cancellationToken)
            : AwaitLeaderAsync(options, cancellationToken);
    }

    /// <summary>Most reads at a leader need not wait, and are not timed.</summary>
    private ValueTask CountReadAsync(ValueTask applied, CancellationToken cancellationToken)
    {
        if (!applied.IsCompletedSuccessfully)
        {
            return AwaitAppliedAsync(applied, cancellationToken);
        }

        Reads.Succeeded();
        return applied;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask AwaitAppliedAsync(ValueTask applied, CancellationToken cancellationToken)
    {
        using JobWork read = Reads.BeginRequest(isTimed: true, cancellationToken);
        await applied.ConfigureAwait(false);
        read.Succeeded();
    }

    private async ValueTask AwaitLeaderAsync(ReadOptions options, CancellationToken cancellationToken)
    {
        ReadMode mode = options.Consistency == Consistency.Consistent ? ReadMode.Quorum : ReadMode.Lease;
        LeaderHold hold = Hold();
        while (true)
        {
            Task changed = raft.NextViewAsync();
            CancellationToken outdated = raft.Outdated;
            if (options.Consistency == Consistency.Stale && raft.Freshness.IsReady)
            {
                return;
            }

            if (raft.IsBehind)
            {
                throw ConsensusException.Of(ConsensusFailure.Behind);
            }

            try
            {
                if (options.Consistency != Consistency.Stale)
                {
                    using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, outdated);
                    using JobWork read = Reads.BeginRequest(isTimed: true, cancellationToken);
                    await raft.ReadBarrierAsync(mode, wait.Token).ConfigureAwait(false);
                    read.Succeeded();
                    return;
                }
            }
            catch (OperationCanceledException) when (outdated.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                // This server may never apply the read index. The next round finds out whether the leader must serve the read.
                continue;
            }
            catch (ConsensusException failure) when (failure.Failure is ConsensusFailure.NoLeader or ConsensusFailure.NotLeader)
            {
                // An election is in progress: wait for its result.
            }

            await hold.WaitAsync(changed, cancellationToken).ConfigureAwait(false);
        }
    }

    private LeaderHold Hold() => new(options.RpcHoldTimeout, time, random);

    /// <param name="route">The request's route, if the route alone requires the leader; otherwise null.</param>
    internal async ValueTask<ApiResponse> AtLeaderAsync(
        ApiRequest request, ApiOperation operation, CancellationToken cancellationToken, ApiRoute? route)
    {
        LeaderHold hold = Hold();
        while (true)
        {
            Task changed = raft.NextViewAsync();
            ConsensusView view = raft.View;
            try
            {
                // A quarantined leader is about to hand over, so the request waits for its successor.
                if (view.IsLeader && !IsBarredByQuarantine(request, operation))
                {
                    if (operation.Scope == ApiScope.Read)
                    {
                        // This server was elected while it looked for the leader, and may not have applied its log yet.
                        return await ReadAsync(request, operation, cancellationToken).ConfigureAwait(false);
                    }

                    if (operation.NeedsConfirmedLeader)
                    {
                        // A handler may respond from the local state alone, as when it renews a session or finds no such token.
                        await raft.ConfirmLeadershipAsync(cancellationToken).ConfigureAwait(false);
                    }

                    if (IsBarredByQuarantine(request, operation))
                    {
                        // The quarantine began while the request waited.
                        throw ConsensusException.Of(ConsensusFailure.Behind);
                    }

                    long started = time.GetTimestamp();
                    ApiResponse response = await RunAsync(request, operation, cancellationToken).ConfigureAwait(false);
                    if (route is not null && response.ForwardDatacenter is null)
                    {
                        metrics.AtLeader(route.Path)?.Since(started);
                    }

                    return response;
                }

                if (!request.Forwarded && !view.IsLeader && !view.Leader.IsNone
                    && options.RpcAddressOf(view.Leader, view) is { } address)
                {
                    request.IsPermissionCheckDue = false; // The leader runs the handler again, and checks.
                    return await forwarder.SendAsync(address, request, toLeader: true, route is { StreamsBody: true }, cancellationToken)
                        .ConfigureAwait(false);
                }
            }
            catch (ConsensusException failure)
                when (failure.Failure is ConsensusFailure.NoLeader or ConsensusFailure.NotLeader or ConsensusFailure.Behind)
            {
                // Nothing was written. Another server is the leader, or will be, so retry.
                if (request.Forwarded)
                {
                    throw NotHandled(failure.Message);
                }
            }
            catch (RpcException failure) when (CanRetry(request, failure))
            {
                // Retry with the next leader.
            }
            catch (RpcException failure)
            {
                throw ApiRefusedException.Failed($"rpc error making call: {failure.Status.Detail}");
            }

            if (request.Forwarded)
            {
                throw NotHandled(NotLeaderDetail);
            }

            await hold.WaitAsync(changed, cancellationToken).ConfigureAwait(false);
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
}
