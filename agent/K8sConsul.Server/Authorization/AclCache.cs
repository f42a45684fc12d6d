using System.Collections.Concurrent;
using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Timing;

namespace K8sConsul.Server.Authorization;

/// <summary>
/// The token cache of client agents, and of secondary servers for tokens that they have not replicated. An entry is used for
/// <see cref="AclOptions.TokenTtl"/>, longer while no server responds (<see cref="AclOptions.DownPolicy"/>), and never after its token
/// expires.
/// </summary>
/// <param name="fetch">Asks a server what the token with this secret grants.</param>
public sealed class AclCache(
    Func<string, CancellationToken, ValueTask<ApiResponse>> fetch, AclOptions options, TimeProvider time) : ITokenResolver
{
    /// <summary>Far more than the number of tokens in use at one agent.</summary>
    internal const int EntriesMax = 16_384;

    /// <summary>Unused tokens are kept for an outage. Beyond this number, the servers are asked which of them were deleted.</summary>
    internal const int UncheckedMax = 1024;

    /// <summary>Anybody can send unknown secrets, so long ones are not kept.</summary>
    private const int UnknownSecretLengthMax = 128;

    /// <summary>
    /// Short, since the token may be created at any moment, but long enough to protect the servers from a flood of lookups.
    /// </summary>
    private static readonly TimeSpan UnknownTtl = TimeSpan.FromSeconds(1);

    /// <summary>While the servers are down, an extended entry is used this long before the next attempt.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A token counts as unused when it has been due for a lookup for this long.</summary>
    private static readonly TimeSpan UnusedTime = TimeSpan.FromMinutes(15);

    /// <summary>For an unused token that still exists.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromDays(1);

    private readonly long _started = time.GetTimestamp();
    private readonly ConcurrentDictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    /// <summary>One lookup per secret at a time, so that an older response never replaces a newer one.</summary>
    private readonly ConcurrentDictionary<string, Lazy<Task<Authorizer?>>> _lookups = new(StringComparer.Ordinal);

    /// <summary>Guards eviction and the three fields below.</summary>
    private readonly Lock _gate = new();

    /// <summary>One instance of each policy, for all entries. Unused ones are dropped whenever the set has doubled.</summary>
    private HashSet<RuleSet> _shared = [];
    private int _sharedInUse;
    private TimeSpan _nextSweep = UnusedTime;

    /// <summary>The latest search for deleted tokens. It is replaced under the lock, and ends when a server does not respond.</summary>
    internal Task Sweeping { get; private set; } = Task.CompletedTask;

    private TimeSpan Now => time.GetElapsedTime(_started);

    public async ValueTask<Authorizer?> ResolveAsync(string secret, CancellationToken cancellationToken)
    {
        Entry? known = Find(secret);
        if (known is not null && Now < known.FreshUntil)
        {
            return known.Authorizer;
        }

        Task<Authorizer?> lookup = _lookups.GetOrAdd(secret, key => new(() => LookUpAsync(key))).Value;
        return known?.Authorizer is { } stale && options.DownPolicy == "async-cache" && !lookup.IsCompletedSuccessfully
            ? stale
            : await lookup.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public async Task WaitForChangeAsync(string secret, Authorizer? known, CancellationToken cancellationToken)
    {
        while (await this.IsUnchangedAsync(secret, known, cancellationToken).ConfigureAwait(false))
        {
            await Task.Delay(RecheckDelay(ValidFor(secret)), time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Forgets all tokens, so that no outage can extend them.</summary>
    public void Clear() => _entries.Clear();

    /// <summary>Bounds a wait, so that a loop does not spin and a timer does not overflow.</summary>
    internal static TimeSpan RecheckDelay(TimeSpan validFor) =>
        TimeSpan.FromTicks(Math.Clamp(validFor.Ticks, TimeSpan.TicksPerSecond / 2, TimeSpan.TicksPerDay));

    /// <returns>Null when the token is unknown or has no fresh entry.</returns>
    internal Authorizer? Recall(string secret) => Find(secret) is { } known && Now < known.FreshUntil ? known.Authorizer : null;

    internal Authorizer? LastKnown(string secret) => Find(secret)?.Authorizer;

    /// <summary>The time until the token must be looked up again.</summary>
    internal TimeSpan ValidFor(string secret) =>
        Find(secret) is { } known ? Min(known.FreshUntil - Now, known.Expiry?.Left ?? TimeSpan.MaxValue) : UnknownTtl;

    internal TimeSpan? ExpiresIn(string secret) => _entries.TryGetValue(secret, out Entry? entry) ? entry.Expiry?.Left : null;

    internal void Forget(string secret) => _entries.TryRemove(secret, out _);

    private Entry? Find(string secret) => _entries.TryGetValue(secret, out Entry? entry) && !entry.HasExpired ? entry : null;

    private async Task<Authorizer?> LookUpAsync(string secret)
    {
        // The TTL counts from the request: the token may have changed while the response was on its way.
        TimeSpan sent = Now;
        using var timeout = new CancellationTokenSource(LookupTimeout, time);
        try
        {
            using ApiResponse response = await fetch(secret, timeout.Token).ConfigureAwait(false);
            if (response.Code == RefusalCode.UnreadableRules)
            {
                // The servers refuse this token, which is no outage. The rights that it had before must end too.
                Forget(secret);
                throw ApiRefusedException.From(response);
            }

            return response.Status switch
            {
                200 => Store(secret, ResolvedToken.Read(GoJsonParser.Parse(response.Body.Span)), sent),
                403 => Store(secret, token: null, sent),

                // Any caller can exhaust a rate limit, so that must not activate the down policy.
                429 => throw new ApiRefusedException(429, "RPC rate limit exceeded"),

                // Nor may other refusals that a caller can provoke, such as an overloaded server's, grant everything.
                not 500 when options.DownPolicy == "allow" => throw ApiRefusedException.From(response),
                _ => WhileDown(secret, Encoding.UTF8.GetString(response.Body.Span)),
            };
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return WhileDown(secret, "timeout");
        }
        finally
        {
            _lookups.TryRemove(secret, out _);
        }
    }

    /// <exception cref="ApiRefusedException">500: the down policy uses the cache, and the token is not in it.</exception>
    private Authorizer? WhileDown(string secret, string error)
    {
        if (options.DownPolicy is "allow" or "deny")
        {
            return new Authorizer([], allowsByDefault: options.DownPolicy == "allow", string.Empty);
        }

        Entry known = Find(secret) ?? throw ApiRefusedException.Failed("Error communicating with the ACL Datacenter: " + error);
        _entries.TryUpdate(secret, known with { FreshUntil = Now + Min(RetryInterval, options.TokenTtl) }, known);
        return known.Authorizer;
    }

    private Authorizer? Store(string secret, ResolvedToken? token, TimeSpan sent)
    {
        if (token is null && secret.Length > UnknownSecretLengthMax)
        {
            Forget(secret);
            return null;
        }

        lock (_gate)
        {
            Trim();
            Authorizer? authorizer = token is null ? null : new(token.RuleSets.Select(Share), options.AllowsByDefault, token.Identity);
            if (LastKnown(secret) is { } former && former.Identity == authorizer?.Identity && former.GrantsSameAs(authorizer))
            {
                // Response caches use the instance as a key.
                authorizer = former;
            }

            TimeSpan ttl = token is null ? UnknownTtl : options.TokenTtl;
            DueTime? expiry = token?.ExpiresIn is { } left ? DueTime.After(left - (Now - sent), time) : null;
            _entries[secret] = new Entry(authorizer, sent + ttl, expiry);
            return authorizer;
        }
    }

    private RuleSet Share(RuleSet set)
    {
        if (_shared.TryGetValue(set, out RuleSet? shared))
        {
            return shared;
        }

        _shared.Add(set);
        return set;
    }

    /// <summary>
    /// Evicts entries when the cache is full, and drops unused policies. Unknown secrets are evicted first: a flood of them must not evict
    /// the tokens that would be needed during an outage.
    /// </summary>
    private void Trim()
    {
        if (Now >= _nextSweep && Sweeping.IsCompleted)
        {
            _nextSweep = Now + UnusedTime;
            Sweeping = Task.Run(ForgetDeletedAsync, CancellationToken.None);

            // This drops the policies of the tokens that the previous sweep has found.
            _sharedInUse = 0;
        }

        if (_entries.Count >= EntriesMax)
        {
            foreach ((string secret, _) in _entries.ToArray()
                .OrderBy(static entry => (entry.Value.Authorizer is not null, entry.Value.FreshUntil))
                .Take(EntriesMax / 4))
            {
                Forget(secret);
            }
        }

        if (_shared.Count > 2 * (_sharedInUse + 1))
        {
            _shared = [.. _entries.SelectMany(static entry => entry.Value.Authorizer?.RuleSets ?? [])];
            _sharedInUse = _shared.Count;
        }
    }

    /// <summary>Most unused tokens belonged to pods that have gone, but only a server can tell them from those of rare callers.</summary>
    private async Task ForgetDeletedAsync()
    {
        TimeSpan now = Now;
        IEnumerable<KeyValuePair<string, Entry>> due = _entries.ToArray()
            .Where(entry => entry.Value.FreshUntil < now - UnusedTime)
            .OrderByDescending(static entry => entry.Value.FreshUntil)
            .Skip(UncheckedMax)
            .Where(entry => entry.Value.NextCheck <= now);
        foreach ((string secret, Entry entry) in due)
        {
            int? status = entry.Authorizer is null || entry.HasExpired ? 403 : await StatusOfAsync(secret).ConfigureAwait(false);
            if (status == 403)
            {
                _entries.TryRemove(KeyValuePair.Create(secret, entry));
                continue;
            }

            // Also after a failure, so that one token cannot stop every sweep.
            _entries.TryUpdate(secret, entry with { NextCheck = now + CheckInterval }, entry);
            if (status != 200)
            {
                return;
            }
        }
    }

    /// <returns>Null after the timeout.</returns>
    private async Task<int?> StatusOfAsync(string secret)
    {
        using var timeout = new CancellationTokenSource(LookupTimeout, time);
        try
        {
            using ApiResponse response = await fetch(secret, timeout.Token).ConfigureAwait(false);
            return response.Status;
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return null;
        }
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    /// <summary>The authorizer is null for an unknown token. Times are on the scale of <see cref="Now"/>.</summary>
    private sealed record Entry(Authorizer? Authorizer, TimeSpan FreshUntil, DueTime? Expiry)
    {
        /// <summary>While the token is unused, no sweep asks for it before this time.</summary>
        public TimeSpan NextCheck { get; init; }

        public bool HasExpired => Expiry is { HasPassed: true };
    }
}
