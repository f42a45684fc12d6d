using K8sConsul.Api;
using K8sConsul.Clustering.Serving;
using K8sConsul.Clustering.Switching;
using K8sConsul.Server.Acl.Endpoints;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Dispatch;
using K8sConsul.State;
using K8sConsul.Timing;

namespace K8sConsul.Server.Relaying;

/// <summary>
/// Gives each request to the side that has the data: the local handler, or HashiCorp's servers. It chooses after the
/// <see cref="ConsistencyGate"/>, so the stage is as fresh as the request needs its data to be, and every write is at the leader.
/// </summary>
internal sealed class Relay(
    SourceClient source,
    SourceTokens tokens,
    SourceQueries queries,
    RelayedSessions sessions,
    HoldKeeper holds,
    DataLocation location,
    ConsistencyGate gate,
    OperationRunner runner,
    TimeProvider time) : IRelay
{
    private static readonly TimeSpan _secondRenewalTimeout = TimeSpan.FromSeconds(1);

    public bool MayDelayWrites => location.UsesSource || location.Stage.HoldsWrites;

    public ApiOperation ForLocal(ApiRequest request, ApiRoute route, ApiOperation operation)
    {
        RelayKind kind = RelayRoutes.KindOf(route.Path);
        if (kind == RelayKind.Own)
        {
            return operation;
        }

        if (!RequestRules.IsWrite(request, operation))
        {
            return WithHandler(operation, (read, stop) => ReadAsync(read, operation, kind, stop));
        }

        ApiOperation held = WithHandler(operation, (write, stop) => WriteAsync(write, operation, kind, stop));
        return operation.Scope == ApiScope.Leader ? held : held.Needing(Need.Leader);
    }

    /// <summary>The data of other datacenters is not copied, so their writes are not held.</summary>
    public ApiOperation? ForRemote(ApiRoute route, ApiOperation operation)
    {
        if (!location.UsesSource)
        {
            return null;
        }

        RelayKind kind = RelayRoutes.KindOf(route.Path);
        return WithHandler(operation, AskAsync).Needing(Need.Nothing);

        async ValueTask<ApiResponse> AskAsync(ApiRequest request, CancellationToken cancellationToken) =>
            await RefuseIfUnsureAsync(cancellationToken).ConfigureAwait(false)
            ?? await AskSourceAsync(request, kind, isRepeatable: request.Method == "GET", cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="SourceTokens.ResolveAsync"/>
    public async ValueTask<ApiResponse> ResolveAsync(string secret, CancellationToken cancellationToken) =>
        await RefuseIfUnsureAsync(cancellationToken).ConfigureAwait(false)
        ?? await tokens.ResolveAsync(secret, cancellationToken).ConfigureAwait(false);

    /// <summary>The side that has the data checks the caller's token and the parameters.</summary>
    private static ApiOperation WithHandler(ApiOperation operation, ApiHandler handler) =>
        operation with { Permission = Permission.Open, Parameters = null, Handler = handler };

    private static ApiResponse Refuse(int status, string feature) =>
        ApiResponse.Text(status, $"{feature} is not available while the servers relay to HashiCorp's Consul");

    /// <summary>For requests that wait for no state. An empty one looks like that of a relaying cluster, also after the switch.</summary>
    private async ValueTask<ApiResponse?> RefuseIfUnsureAsync(CancellationToken cancellationToken)
    {
        bool isSure = location.Stage.Number > 0
            || (await gate.TryBecomeFreshAsync(cancellationToken).ConfigureAwait(false) && location.UsesSource);
        return isSure ? null : ApiResponse.Text(503, "this server does not know yet which side of the migration has the data");
    }

    private async ValueTask<ApiResponse> WriteAsync(
        ApiRequest request, ApiOperation local, RelayKind kind, CancellationToken cancellationToken)
    {
        MigrationStage stage = await holds.AdmitWriteAsync(cancellationToken).ConfigureAwait(false);
        ApiResponse? unconfirmed = null;
        try
        {
            ApiResponse response = stage.UsesSource
                ? await AskSourceAsync(request, kind, isRepeatable: false, cancellationToken).ConfigureAwait(false)
                : await runner.RunHereAsync(request, local, cancellationToken).ConfigureAwait(false);
            unconfirmed = response;
            if (stage.UsesSource)
            {
                sessions.Observe(request, response);
            }

            // Our own log orders a local write. The failure is no ConsensusException, because the runner would repeat the write.
            bool isFresh = !stage.UsesSource || await gate.TryBecomeFreshAsync(cancellationToken).ConfigureAwait(false);
            if (!isFresh || !WriteHold.MayAcknowledge(stage, location.Stage))
            {
                throw ApiRefusedException.Failed("leadership lost during a migration; the outcome of the write is unknown");
            }

            unconfirmed = null;
            return response;
        }
        finally
        {
            unconfirmed?.Dispose();
            holds.EndWrite();
        }
    }

    /// <summary>Reads again if the data moves meanwhile. A blocking query keeps its index and its deadline.</summary>
    private async ValueTask<ApiResponse> ReadAsync(
        ApiRequest request, ApiOperation local, RelayKind kind, CancellationToken cancellationToken)
    {
        if (RequestRules.IsRenewal(request) && location.Stage.Mode == MigrationMode.Returning)
        {
            await RenewCopyAsync(request, cancellationToken).ConfigureAwait(false);
        }

        while (true)
        {
            using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, holds.Moved);
            bool usesSource = location.UsesSource;
            ApiResponse? unconfirmed = null;
            try
            {
                ApiResponse response = usesSource
                    ? await AskSourceAsync(request, kind, isRepeatable: true, wait.Token).ConfigureAwait(false)
                    : await runner.RunHereAsync(request, local, wait.Token).ConfigureAwait(false);
                unconfirmed = response;
                if (usesSource)
                {
                    sessions.Observe(request, response);
                }

                if (usesSource && NeedsFreshStage(request, local))
                {
                    await gate.BecomeFreshAsync(cancellationToken).ConfigureAwait(false);
                }

                if (usesSource == location.UsesSource)
                {
                    unconfirmed = null;
                    return response;
                }
            }
            catch (OperationCanceledException) when (wait.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                // The data has moved.
            }
            finally
            {
                unconfirmed?.Dispose();
            }
        }
    }

    /// <summary>
    /// Whether the gate's check is too old or too weak. After a switch, the source ends sessions that live on here, and a server that is
    /// cut off from its leader must not report that as current.
    /// </summary>
    private bool NeedsFreshStage(ApiRequest request, ApiOperation local)
    {
        if (local.Scope != ApiScope.Read)
        {
            return request.Path == "/v1/txn" && !request.Query.Has("stale");
        }

        ReadOptions options = ReadOptions.Parse(request);
        return options.Consistency == Consistency.Stale ? !options.Allows(source.OwnAge()) : request.MayBlock;
    }

    /// <summary>Their leader runs the timers of sessions from the restore on, although the copy is not in use yet.</summary>
    private async Task RenewCopyAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_secondRenewalTimeout, time, cancellationToken);
        try
        {
            (await source.SendAsync(request, isRepeatable: true, deadline.Token).ConfigureAwait(false)).Dispose();
        }
        catch (Exception failure) when (failure is ApiRefusedException or OperationCanceledException)
        {
            // The local renewal is the one that counts. A source that does not respond makes the way back fail.
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private ValueTask<ApiResponse> AskSourceAsync(ApiRequest request, RelayKind kind, bool isRepeatable, CancellationToken stop)
    {
        if (kind is RelayKind.Refused or RelayKind.Absent)
        {
            return new(Refuse(kind == RelayKind.Absent ? 404 : 501, "This endpoint"));
        }

        if (RequestRules.FindUnrelayable(request) is { } feature)
        {
            return new(Refuse(501, feature));
        }

        if (SourceQueries.UsesStoredOrder(request))
        {
            return queries.ExecuteAsync(request, stop);
        }

        return request.Path == AclSystemEndpoints.GrantsPath
            ? ResolveAsync(request.Token, stop)
            : source.SendAsync(request, isRepeatable, stop);
    }
}
