using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Jwt;

/// <summary>What the providers made of one request's tokens. Requirements are judged against it, also after they have changed.</summary>
internal sealed class VerifiedTokens
{
    private readonly Dictionary<string, (TokenVerdict Verdict, IReadOnlyList<GoJsonValue> Claims)> _byProvider =
        new(StringComparer.Ordinal);

    private readonly List<(JwtVerifier Verifier, string Token)> _accepted = [];

    /// <summary>The request as it came, for the review after a change of intentions. Null until <see cref="Forward"/> changes it.</summary>
    public MessageHead? Received { get; private set; }

    /// <param name="claims">Those of each token, if the verdict accepts them.</param>
    public void Add(JwtVerifier verifier, TokenVerdict verdict, string[] tokens, IReadOnlyList<GoJsonValue> claims)
    {
        _byProvider[verifier.Provider.Name] = (verdict, claims);
        if (verdict.IsAccepted)
        {
            _accepted.Add((verifier, tokens[0]));
        }
    }

    /// <summary>Removes the valid tokens from a request that is allowed, and adds their payloads, as their providers say.</summary>
    public void Forward(MessageHead request)
    {
        foreach ((JwtVerifier verifier, string token) in _accepted)
        {
            Received ??= request.Copy();
            verifier.Forward(request, token);
        }
    }

    /// <summary>Lifts a deny that only lacks tokens, or adds to its reason why these do not suffice.</summary>
    public IntentionDecision Resolve(IntentionDecision decision)
    {
        if (decision.AllowedWith.Count == 0)
        {
            return decision;
        }

        TokenVerdict verdict = decision.AllowedWith.Select(Judge).FirstOrDefault(static it => !it.IsAccepted, TokenVerdict.Accepted);
        return verdict.IsAccepted
            ? decision with { Allowed = true, AllowedWith = [] }
            : decision with { Reason = $"{decision.Reason}; {verdict.Reason}" };
    }

    /// <summary>One provider suffices. The verdict is that of the provider that came closest.</summary>
    public TokenVerdict Judge(JwtFilter filter) =>
        filter.Providers.Count == 0 ? TokenVerdict.Accepted : filter.Providers.Select(JudgeOne).MaxBy(static it => it.Outcome);

    private TokenVerdict JudgeOne(JwtProviderReference provider)
    {
        if (!_byProvider.TryGetValue(provider.Name, out (TokenVerdict Verdict, IReadOnlyList<GoJsonValue> Claims) found))
        {
            return new TokenVerdict(TokenOutcome.NoProvider, $"the JWT provider \"{provider.Name}\" is missing or invalid");
        }

        if (!found.Verdict.IsAccepted)
        {
            return found.Verdict with { Reason = $"JWT provider {provider.Name}: {found.Verdict.Reason}" };
        }

        // The application may read any of the tokens.
        JwtClaim? lacking = provider.VerifyClaims.FirstOrDefault(claim => !found.Claims.All(claims => RequiredClaims.Has(claims, claim)));
        return lacking is null
            ? TokenVerdict.Accepted
            : new(TokenOutcome.LacksClaim, $"JWT provider {provider.Name}: the claim {string.Join('.', lacking.Path)} does not match");
    }
}
