using K8sConsul.Contracts.GoJson;
using K8sConsul.Jwt;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Outside;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Telemetry;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Proxy.Jwt;

/// <summary>Verifies the tokens of one provider, and keeps its keys. Thread-safe.</summary>
internal sealed class JwtVerifier
{
    /// <summary>A full <see cref="SignatureCache"/> of this size takes less than 1 MiB.</summary>
    private const int DefaultCacheSize = 10_000;

    /// <summary>A token with hundreds of groups has about half of this.</summary>
    private const int TokenLengthMax = 32 * 1024;

    private readonly TimeProvider _time;
    private readonly CachedDocument<SigningKeys> _keys;
    private readonly SignatureCache? _signed;
    private readonly RecentTokens? _recent;

    /// <summary>Null unless the last fetch of the keys has failed.</summary>
    private volatile FetchFailure? _failure;

    /// <param name="provider">Valid by <see cref="JwtProviderRules"/>.</param>
    /// <param name="readFile">See <see cref="KeySetReader"/>.</param>
    /// <param name="earlier">That of the provider before an edit. Its keys stay in use if their source is the same.</param>
    public JwtVerifier(
        JwtProvider provider, Func<string, string, byte[]> readFile, TimeProvider time, ILogger logger, JwtVerifier? earlier = null)
    {
        Provider = provider;
        _time = time;
        if ((provider.Spec.CacheConfig?.Size ?? DefaultCacheSize) is > 0 and int size)
        {
            _signed = new SignatureCache(size);
            _recent = new RecentTokens(size);
        }

        Locations = new TokenLocations(provider.Spec.Locations, _recent);
        var reader = new KeySetReader(provider.Spec.JsonWebKeySet!, readFile, time);
        _keys = new(() => FetchAsync(reader), reader.Schedule(), time, failure =>
        {
            _failure = new FetchFailure(failure.Message, time.GetTimestamp());
            logger.JwtKeysFailed(provider.Name, failure.Message);
        });
        if (earlier is not null && KeySetReader.AreSame(earlier.Provider.Spec.JsonWebKeySet!, provider.Spec.JsonWebKeySet!))
        {
            _keys.TakeOver(earlier._keys);
            _failure = earlier._failure;
        }

        // An edit also starts a fetch, so that it ends the use of a withdrawn key.
        if (earlier is not null || provider.Spec.JsonWebKeySet!.Remote is not { FetchAsynchronously: true })
        {
            _keys.Prefetch();
        }
    }

    public JwtProvider Provider { get; }

    public TokenLocations Locations { get; }

    /// <inheritdoc cref="CachedDocument{T}.TryLoad"/>
    public bool TryLoadKeys() => _keys.TryLoad();

    /// <summary>
    /// Why the keys cannot be fetched; null if they can. Only requests cause fetches, so an old failure may be over: without keys this
    /// tries again, and with keys it is forgotten.
    /// </summary>
    public string? FindKeyProblem() =>
        _failure is { } failure && (!_keys.TryLoad() || _time.GetElapsedTime(failure.At) < ReportLimits.Window) ? failure.Error : null;

    /// <summary>Accepts a request only if it has a token, and all its tokens are valid.</summary>
    /// <param name="tokens">From <see cref="Locations"/>.</param>
    /// <param name="verified">Gets the claims of each valid token.</param>
    public async ValueTask<TokenVerdict> VerifyAsync(string[] tokens, List<GoJsonValue> verified, CancellationToken cancellationToken)
    {
        if (tokens.Length == 0)
        {
            return new TokenVerdict(TokenOutcome.NoToken, "the request has no token");
        }

        if (tokens.Length > TokenLocations.TokensMax)
        {
            return TokenVerdict.Invalid($"the request has more than {TokenLocations.TokensMax} tokens");
        }

        foreach (string token in tokens)
        {
            if (FindAccepted(token) is { } known)
            {
                verified.Add(known);
                continue;
            }

            if (token.Length > TokenLengthMax || !CompactJwt.HasParts(token) || CompactJwt.ClaimsOf(token) is not { } claims)
            {
                return TokenVerdict.Invalid("the token is malformed or too large");
            }

            // The signature comes last, so that the tokens of other providers cost neither its check nor a fetch of keys.
            TokenVerdict verdict = FindFault(token, claims) is { } fault
                ? TokenVerdict.Invalid(fault)
                : await CheckSignatureAsync(token, claims, cancellationToken);
            if (!verdict.IsAccepted)
            {
                return verdict;
            }

            verified.Add(claims);
        }

        return TokenVerdict.Accepted;
    }

    /// <summary>Tells the application the claims of a verified token, if the provider has a header for them.</summary>
    public void AddPayload(MessageHead request, string token)
    {
        if (Provider.Spec.Forwarding is { } forwarding)
        {
            string payload = CompactJwt.PayloadOf(token);
            int paddedLength = (payload.Length + 3) / 4 * 4;
            request.Headers.Set(forwarding.HeaderName, forwarding.PadForwardPayloadHeader ? payload.PadRight(paddedLength, '=') : payload);
        }
    }

    /// <returns>The claims of a token that was accepted with the present keys and is still valid, or else null.</returns>
    private GoJsonValue? FindAccepted(string token)
    {
        if (_keys.FindFresh() is not { } keys || _recent?.Find(token, keys) is not { } entry)
        {
            return null;
        }

        // A clock that was set back may be before the token's nbf again.
        DateTimeOffset now = _time.GetUtcNow();
        return now >= entry.AcceptedAt && !ClaimRules.HasExpired(entry.Expiry, Provider.Spec, now) ? entry.Claims : null;
    }

    private string? FindFault(string token, GoJsonValue claims) =>
        SigningKeys.AsymmetricAlgorithms.Contains(CompactJwt.AlgorithmOf(token), StringComparer.Ordinal)
            ? ClaimRules.FindFault(claims, Provider.Spec, _time.GetUtcNow())
            : "the token is not signed with an RSA or ECDSA algorithm";

    private async ValueTask<TokenVerdict> CheckSignatureAsync(string token, GoJsonValue claims, CancellationToken cancellationToken)
    {
        try
        {
            SigningKeys keys = await _keys.GetAsync(cancellationToken);
            SignatureCheck check = await CheckSignatureAsync(token, keys);
            if (check == SignatureCheck.NoKey && await _keys.RefreshAsync(keys, cancellationToken) is { } newer)
            {
                keys = newer;
                check = await CheckSignatureAsync(token, keys);
            }

            if (check != SignatureCheck.Valid)
            {
                return TokenVerdict.Invalid("no key of the provider signed the token");
            }

            _recent?.Add(token, keys, new RecentTokens.Entry(claims, _time.GetUtcNow(), ClaimRules.ExpiryOf(claims)!.Value));
            return TokenVerdict.Accepted;
        }
        catch (OutsideException)
        {
            // The cause is logged once for each fetch, and not for each request.
            return new TokenVerdict(TokenOutcome.NoKeys, "no known key signed the token, and the keys cannot be read");
        }
    }

    private async ValueTask<SignatureCheck> CheckSignatureAsync(string token, SigningKeys keys)
    {
        if (_signed?.Contains(token, keys) == true)
        {
            return SignatureCheck.Valid;
        }

        SignatureCheck check = await keys.VerifyAsync(token, SigningKeys.AsymmetricAlgorithms);
        if (check == SignatureCheck.Valid)
        {
            _signed?.Add(token, keys);
        }

        return check;
    }

    private async Task<SigningKeys> FetchAsync(KeySetReader reader)
    {
        SigningKeys keys = await reader.ReadAsync();
        _failure = null;
        return keys;
    }

    private sealed record FetchFailure(string Error, long At);
}
