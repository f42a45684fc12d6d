using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Clustering.Serving;
using K8sConsul.Server;
using K8sConsul.Server.Acl.Endpoints;
using K8sConsul.Server.Authorization;

namespace K8sConsul.Agent.Acl;

/// <summary>What tokens grant, for the calls that an agent answers itself. A server knows from its state; a client asks one and remembers the answer.</summary>
/// <remarks>A server that is behind its leader asks as a client does, because its state may hold tokens that were deleted.</remarks>
internal sealed class AgentAuthorizers(
    AclOptions options, ConsulServer? server, IClusterApi cluster, ApiSource source, AgentTokens tokens, TimeProvider time) : ITokenResolver
{
    private static readonly Demand _tokenCheck = new(Need.Nothing) { ChecksToken = true };

    private readonly AclCache _remembered = new(
        (secret, stop) => cluster.InvokeAsync(new ApiRequest { Method = "GET", Path = AclSystemEndpoints.GrantsPath, Token = secret, Source = source }, stop),
        options,
        time);

    private readonly Authorizer _recovery = Authorizer.Compile(
        [AclRule.One(AclResource.Agent, source.Node, AclAccess.Write), AclRule.All(AclResource.Node, AclAccess.Read)],
        allowsByDefault: false,
        accessorId: "agent-recovery");

    /// <summary>Authorizes and runs a request that this agent answers itself.</summary>
    /// <exception cref="ApiRefusedException">403: the token is unknown or lacks the permission.</exception>
    public async ValueTask<ApiResponse> RunAsync(
        ApiRoute route, ApiOperation operation, ApiRequest request, CancellationToken cancellationToken)
    {
        if (route.NeedsAcls && !options.IsEnabled)
        {
            return ApiResponse.Text(401, "ACL support disabled");
        }

        // As at a server, an open route also serves a token that has expired. It then needs no server either.
        if (operation.Permission == Permission.Open)
        {
            return await operation.RunAsync(request, cancellationToken).ConfigureAwait(false);
        }

        request.Authorizer = await OfAsync(request.Token, cancellationToken).ConfigureAwait(false);
        return await RevocationGuard.RunAsync(operation, request, this, cancellationToken).ConfigureAwait(false);
    }

    /// <exception cref="ApiRefusedException">403: no token has the secret.</exception>
    public async ValueTask<Authorizer> OfAsync(string secret, CancellationToken cancellationToken) =>
        await ResolveAsync(secret, cancellationToken).ConfigureAwait(false)
        ?? throw (server?.Authorizers.UnknownToken() ?? AclDenial.UnknownToken);

    public ValueTask<Authorizer?> ResolveAsync(string secret, CancellationToken cancellationToken) =>
        !options.IsEnabled ? new(Authorizer.Unlimited)
        : Secrets.Match(secret, tokens.Recovery) ? new(_recovery)
        : server is null || !server.Gate.MayUseState(_tokenCheck) ? _remembered.ResolveAsync(secret, cancellationToken)
        : server.Gate.FindAuthorizerAsync(secret, cancellationToken);

    public async Task WaitForChangeAsync(string secret, Authorizer? known, CancellationToken cancellationToken)
    {
        if (options.IsEnabled && known != _recovery)
        {
            await WaitForStoredTokenAsync(secret, known, cancellationToken).ConfigureAwait(false);
            return;
        }

        // The recovery token is rarely used, so its replacement is found by polling.
        TimeSpan interval = options.IsEnabled ? TimeSpan.FromSeconds(0.5) : Timeout.InfiniteTimeSpan;
        do
        {
            await Task.Delay(interval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!cancellationToken.IsCancellationRequested && Secrets.Match(secret, tokens.Recovery));
    }

    /// <summary>Forgets what the servers have said about tokens.</summary>
    public void ClearCache() => _remembered.Clear();

    /// <summary>A server watches its own state until it falls behind its leader, because it would miss a revocation from then on.</summary>
    private async Task WaitForStoredTokenAsync(string secret, Authorizer? known, CancellationToken cancellationToken)
    {
        while (server is not null)
        {
            CancellationToken outdated = server.Raft.Outdated;
            if (!server.Gate.MayUseState(_tokenCheck))
            {
                break;
            }

            using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, outdated);
            await server.Authorizers.WaitForChangeAsync(secret, known, wait.Token).ConfigureAwait(false);
            if (cancellationToken.IsCancellationRequested || !outdated.IsCancellationRequested)
            {
                return;
            }
        }

        await _remembered.WaitForChangeAsync(secret, known, cancellationToken).ConfigureAwait(false);
    }
}
