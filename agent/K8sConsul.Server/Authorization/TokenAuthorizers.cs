using System.Runtime.CompilerServices;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Authorization;

/// <summary>Resolves tokens from this server's state and, in a secondary datacenter, at the primary.</summary>
public sealed class TokenAuthorizers(AclOptions options, StateStore store, string datacenter, TimeProvider time) : ITokenResolver
{
    private readonly TokenGrants _grants = new(datacenter);

    /// <summary>Used for the anonymous token until that token is known. It applies only the default policy.</summary>
    private readonly Authorizer _default = new([], options.AllowsByDefault, TokenRecord.AnonymousAccessor);

    private volatile Cache _cache = new(default, []);

    public AclOptions Options => options;

    public bool IsEnabled => options.IsEnabled;

    internal InitialManagementToken InitialManagement { get; } = new(options, store);

    /// <summary>
    /// Resolves and caches tokens that are not in this server's state, by asking the primary datacenter; null in the primary itself.
    /// </summary>
    public AclCache? Primary { get; set; }

    /// <summary>Null for a server whose state is always the data.</summary>
    public DataLocation? Location { get; init; }

    /// <summary>Resolves all tokens while the cluster relays to HashiCorp's Consul. The stored ones then count for nothing.</summary>
    public AclCache? Source { get; set; }

    private bool UsesSource => Location is { UsesSource: true };

    private AclCache? Remote => UsesSource ? Source : Primary;

    /// <summary>Resolves a token without waiting for the primary datacenter.</summary>
    /// <param name="secret">Empty for the anonymous token, which always resolves.</param>
    /// <returns>Null when no token has the secret, or it has expired.</returns>
    /// <exception cref="ApiRefusedException">One of its policies cannot be read.</exception>
    public Authorizer? Find(string secret) => FindCurrent(secret) ?? (secret.Length == 0 ? Remote?.LastKnown(secret) ?? _default : null);

    public ValueTask<Authorizer?> ResolveAsync(string secret, CancellationToken cancellationToken) =>
        FindCurrent(secret) is { } authorizer ? new(authorizer) : FindAtPrimaryAsync(secret, cancellationToken);

    public async Task WaitForChangeAsync(string secret, Authorizer? known, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            // Watch first, then compare: a change in between fires the watch.
            using var watches = new WatchSet();
            TokenRecord? token = Watch(secret, watches);
            if (!await this.IsUnchangedAsync(secret, known, cancellationToken).ConfigureAwait(false))
            {
                return;
            }

            TimeSpan? validFor = token is null ? Remote?.ValidFor(secret) : token.ExpirationTime - time.GetUtcNow();
            TimeSpan timeout = validFor is { } left ? AclCache.RecheckDelay(left) : Timeout.InfiniteTimeSpan;

            // The caller can only cancel this loop after it has yielded, also if each watch has fired already.
            await watches.Signalled.WaitAsync(timeout, time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        }
    }

    /// <returns>Null when no token has the secret, and in the primary datacenter itself, which has all tokens in its state.</returns>
    public async ValueTask<Authorizer?> FindAtPrimaryAsync(string secret, CancellationToken cancellationToken)
    {
        try
        {
            return Remote is { } remote ? await remote.ResolveAsync(secret, cancellationToken).ConfigureAwait(false) : null;
        }
        catch (ApiRefusedException refused) when (secret.Length == 0 && refused.Code != RefusalCode.UnreadableRules && !UsesSource)
        {
            // A datacenter that has not reached its primary yet still serves requests without a token.
            return _default;
        }
    }

    /// <summary>The refusal of a token that does not resolve. Before the ACL bootstrap it says why none does.</summary>
    public ApiRefusedException UnknownToken()
    {
        StateSnapshot state = store.Current;
        if (state.IsUnloaded)
        {
            return Unloaded;
        }

        bool isBootstrapped = options.HasPrimaryElsewhere || UsesSource || state.AclBootstrapIndex > 0;
        return isBootstrapped ? AclDenial.UnknownToken : AclDenial.NotBootstrapped;
    }

    /// <summary>The refusal of a request that has found the state dropped after it had passed the gate.</summary>
    internal static ApiRefusedException Unloaded => ApiRefusedException.Failed("this server is loading a snapshot; try again");

    /// <summary>The time until a token that has just resolved expires; null for never.</summary>
    public TimeSpan? ExpiresIn(string secret) =>
        store.Current.AclTokenBySecret(secret) is { } token ? token.ExpirationTime - time.GetUtcNow() : Remote?.ExpiresIn(secret);

    /// <summary>Whether the token is local to this datacenter. Requests to other datacenters are then forwarded without a token.</summary>
    /// <exception cref="ApiRefusedException">500: the state is dropped, and a local secret must not leave the datacenter.</exception>
    public bool IsLocal(string secret)
    {
        if (!options.IsEnabled || secret.Length == 0)
        {
            return false;
        }

        StateSnapshot state = store.Current;
        if (state.IsUnloaded)
        {
            throw Unloaded;
        }

        return state.AclTokenBySecret(secret) is { Local: true };
    }

    /// <summary>The token of a secret, unless it has expired.</summary>
    public TokenRecord? FindToken(StateSnapshot state, string secret, WatchSet? watches = null)
    {
        TokenRecord? token = state.AclTokenBySecret(secret.Length == 0 ? TokenRecord.AnonymousSecret : secret, watches);
        return token is null || token.IsExpiredAt(time.GetUtcNow()) ? null : token;
    }

    /// <summary>Watches all in this server's state that decides what a token may do, and no other token.</summary>
    /// <returns>The token, unless it is not in the state or has expired.</returns>
    internal TokenRecord? Watch(string secret, WatchSet watches)
    {
        StateSnapshot state = store.Current;
        state.WatchRestore(watches);
        if (Source is not null)
        {
            state.WatchMigration(watches);
        }

        TokenRecord? token = UsesSource ? null : FindToken(state, secret, watches);
        if (token is not null)
        {
            _ = TokenGrants.Linked(state, token, watches);
        }

        return token;
    }

    /// <returns>Null when the token is unknown, or the primary datacenter must be asked.</returns>
    internal Authorizer? FindCurrent(string secret)
    {
        if (!options.IsEnabled)
        {
            return Authorizer.Unlimited;
        }

        if (UsesSource)
        {
            return Source?.Recall(secret);
        }

        StateSnapshot state = store.Current;
        if (state.IsUnloaded)
        {
            return null;
        }

        if (FindToken(state, secret) is { } token)
        {
            return AuthorizerOf(state, token);
        }

        return InitialManagement.Grants(secret) ? Authorizer.Management
            : Primary is { } primary ? primary.Recall(secret)
            : secret.Length == 0 ? _default
            : null;
    }

    /// <summary>Resolves a stored token for an agent of <paramref name="target"/>.</summary>
    /// <returns>Null when this server's state has no such token.</returns>
    /// <exception cref="ApiRefusedException">403: it is a local token, and the agent is in another datacenter.</exception>
    internal ResolvedToken? ResolveFor(string secret, string target)
    {
        StateSnapshot state = store.Current;
        return FindToken(state, secret) is not { } token ? null
            : token.Local && !string.Equals(target, datacenter, StringComparison.Ordinal) ? throw AclDenial.UnknownToken
            : new ResolvedToken(token.AccessorId, _grants.Of(state, token, target), token.ExpirationTime - time.GetUtcNow())
            {
                Identity = IdentityOf(token),
            };
    }

    internal static TokenIdentity IdentityOf(TokenRecord token) => new(token.AccessorId)
    {
        Description = token.Description,
        CreateTime = token.CreateTime,
        AuthMethod = token.AuthMethod,
        Subject = token.Subject,
    };

    private Authorizer AuthorizerOf(StateSnapshot state, TokenRecord token)
    {
        Cache cache = _cache;
        if (cache.Version != state.AclGrantsVersion)
        {
            _cache = cache = new Cache(state.AclGrantsVersion, []);
        }

        if (cache.Tokens.TryGetValue(token, out Authorizer? known))
        {
            return known;
        }

        // The replicated token is used from now on. The entry cached from the primary must not apply again when the token is deleted.
        Primary?.Forget(token.SecretId);
        var authorizer = new Authorizer(_grants.Of(state, token, datacenter), options.AllowsByDefault, IdentityOf(token));
        return cache.Tokens.GetOrAdd(token, authorizer);
    }

    /// <summary>Valid for one version of the policies and roles. An entry is collected with its token record.</summary>
    private sealed record Cache((int Restores, ulong Index) Version, ConditionalWeakTable<TokenRecord, Authorizer> Tokens);
}
