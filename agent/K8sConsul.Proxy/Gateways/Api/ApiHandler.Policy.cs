using System.Globalization;
using System.Runtime.CompilerServices;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Overload;
using K8sConsul.Proxy.Serving;

namespace K8sConsul.Proxy.Gateways.Api;

internal sealed partial class ApiHandler
{
    protected override bool Admits(Connection connection)
    {
        RulePolicy? always = RelayingListenerOf(connection)?.Override?.Policy;
        return (always is null || (!always.IsInvalid && always.Admits(connection.Remote?.Address)))
            && RuleOf(connection)?.Policy?.Admits(connection.Remote?.Address) != false;
    }

    /// <summary>The steps of the policies that a request must pass, in their order.</summary>
    /// <param name="guards">The covering rules, the listener's override, and then <paramref name="rule"/> if that has a policy.</param>
    /// <param name="tokenOwner">The one of them that removes the token.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<LocalReply?> EnforceAsync(
        Exchange exchange, ApiRule rule, ApiRule[] guards, ApiRule tokenOwner, ForwardedOrigin origin)
    {
        // 1. Check the address, first, so that other clients learn nothing and use up no limit.
        foreach (ApiRule guard in guards)
        {
            if (guard.Policy!.AllowedAddresses is not null
                && Apply(exchange, guard, GuardKinds.Addresses, CheckAddress(exchange, guard)) is { } stranger)
            {
                return await RefuseAddress(exchange, guard, stranger);
            }
        }

        // 2. An invalid rule may have lost a restriction, so it refuses with its error.
        if (Array.Find(guards, static guard => guard.Policy!.IsInvalid) is { } invalid)
        {
            return await Dispatch(exchange, invalid, origin);
        }

        // 3. Respond to a preflight request, before the token, which browsers do not send with one.
        if (CorsPolicy.IsPreflight(exchange.Request) && PreflightPolicyOf(rule, guards) is { } cors)
        {
            exchange.Cors = cors.HeadersFor(exchange.Request);
            return await Reply(exchange, LocalReply.Preflight);
        }

        exchange.Cors = rule.Policy?.Cors?.HeadersFor(exchange.Request);

        // 4. Apply the limits, before the token, because verifying one is expensive.
        for (int i = 0; i < guards.Length; i++)
        {
            if (guards[i].Policy!.HasLimits && Apply(exchange, guards[i], GuardKinds.Limits, Limit(exchange, guards, i)) is { } excess)
            {
                return await Refuse(exchange, guards[i], excess);
            }
        }

        // 5. Verify the tokens. A covering rule removes none, because the request's own backend may verify it too.
        MessageHead? withTokens = Array.Exists(guards, HasExternalAuth) ? exchange.Request.Copy() : null;
        foreach (ApiRule guard in guards)
        {
            if (guard.Policy is not { Jwt: { } required } policy)
            {
                continue;
            }

            bool keepsTokens = !ReferenceEquals(guard, tokenOwner);
            LocalReply? verdict = await JwtStep.CheckAsync(exchange, Service.Jwt, required, policy.JwtProviders, keepsTokens);
            if (Apply(exchange, guard, GuardKinds.Jwt, Attribute(verdict, guard, GuardKinds.Jwt)) is { } refusal)
            {
                return await Refuse(exchange, guard, refusal, denialCode: "jwt_claim_missing");
            }
        }

        // 6. Ask the authorization services, after all that the gateway can decide by itself.
        if (withTokens is not null && await AuthorizeAsync(exchange, guards, withTokens, origin) is { } denial)
        {
            return denial;
        }

        // 7. Copy the request, last, so that mirrors get only what a backend would.
        using RequestCopies? copies = rule.Policy is null ? null : CopiesOf(exchange, rule, rule.Policy, guards);
        copies?.Start();
        LocalReply? failure = await Dispatch(exchange, rule, origin);

        // An attempt takes a body that is broken off at its limit for one that the caller has abandoned.
        if (failure is not null && exchange.Body.IsTooLarge)
        {
            ApiRule strictest = guards.MinBy(static guard => guard.Policy!.BodyBytesMax ?? long.MaxValue)!;
            return TooLarge(strictest, strictest.Policy!);
        }

        return failure;
    }

    /// <param name="verdict">Null if the request passes the guard.</param>
    /// <returns>The refusal that ends the request. A dry run notes the verdict, and goes on to the other guards.</returns>
    private static LocalReply? Apply(Exchange exchange, ApiRule guard, string kind, LocalReply? verdict)
    {
        if (exchange.DryRun is not { } run)
        {
            return verdict;
        }

        run.Add(kind, guard.OwnerOf(kind), verdict);
        return null;
    }

    private static LocalReply? Attribute(LocalReply? verdict, ApiRule guard, string kind) =>
        verdict?.Because($"{guard.OwnerOf(kind)}: {verdict.Cause ?? verdict.Text}");

    /// <summary>A covering rule responds in place of the request's own backend only if it would otherwise ask for credentials.</summary>
    private static CorsPolicy? PreflightPolicyOf(ApiRule rule, ApiRule[] guards) =>
        rule.Policy?.Cors
        ?? Array.Find(guards, static guard => guard.Policy is { Cors: not null } and not { Jwt: null, ExternalAuth: null })?.Policy!.Cors;

    /// <summary>The matches of one route's rule can have several policies with the same buckets. A request counts once.</summary>
    private static bool SharesRates(ApiRule guard, ReadOnlySpan<ApiRule> earlier)
    {
        foreach (ApiRule other in earlier)
        {
            if (other.Policy!.Rate == guard.Policy!.Rate && other.Policy.ClientRate == guard.Policy.ClientRate)
            {
                return true;
            }
        }

        return false;
    }

    private static LocalReply? CheckAddress(Exchange exchange, ApiRule guard)
    {
        if (guard.Policy!.Admits(exchange.ClientAddress))
        {
            return null;
        }

        string client = exchange.ClientAddress?.ToString() ?? "of an unknown client";
        return LocalReply.Denied.Because($"{guard.OwnerOf(GuardKinds.Addresses)} does not allow the address {client}");
    }

    private ValueTask<LocalReply?> RefuseAddress(Exchange exchange, ApiRule rule, LocalReply refusal) =>
        Refuse(exchange, rule, refusal, denialCode: "address_not_allowed");

    /// <summary>The exchange reports every refusal but a denial, which is reported here.</summary>
    private ValueTask<LocalReply?> Refuse(Exchange exchange, ApiRule rule, LocalReply refusal, string denialCode)
    {
        if (refusal.Status == LocalReply.Denied.Status && exchange.DryRun is null)
        {
            Service.Runtime.Failures.Report(TrafficOf(exchange.Connection), denialCode, refusal.Cause!);
        }

        return Refuse(exchange, rule, refusal);
    }

    /// <summary>A dry run is not tested against the rates, because that would take from them.</summary>
    private LocalReply? Limit(Exchange exchange, ApiRule[] guards, int index)
    {
        ApiRule guard = guards[index];
        bool isCounted = exchange.DryRun is null && !SharesRates(guard, guards.AsSpan(0, index));
        return (isCounted ? LimitRate(exchange, guard, guard.Policy!) : null) ?? LimitSize(exchange, guard, guard.Policy!);
    }

    /// <summary>The client's own limit comes first, so that what it sends in excess takes nothing from the others.</summary>
    private LocalReply? LimitRate(Exchange exchange, ApiRule rule, RulePolicy policy)
    {
        if (policy.ClientRate is { } own && !Service.Rates.TryTake(own, exchange.Client))
        {
            return Limited(own, $"{rule.Name}: the client {exchange.ClientAddress} exceeds its ClientRate");
        }

        return policy.Rate is { } shared && !Service.Rates.TryTake(shared)
            ? Limited(shared, $"{rule.Name} exceeds its Rate")
            : null;

        static LocalReply Limited(RateLimit limit, string cause) => LocalReply.RateLimited with
        {
            Cause = cause,
            Header = ("Retry-After", limit.RefillSeconds.ToString(CultureInfo.InvariantCulture)),
        };
    }

    /// <summary>A body without a length is broken off when it reaches the limit. What follows an upgrade is no body.</summary>
    private static LocalReply? LimitSize(Exchange exchange, ApiRule rule, RulePolicy policy)
    {
        MessageHead request = exchange.Request;
        if (policy.BodyBytesMax is { } limit && request is { HasBody: true, ContentLength: null })
        {
            exchange.Body.Limit = Math.Min(exchange.Body.Limit, limit);
        }

        return request.ContentLength > policy.BodyBytesMax ? TooLarge(rule, policy) : null;
    }

    private static LocalReply TooLarge(ApiRule rule, RulePolicy policy) =>
        LocalReply.BodyTooLarge.Because($"{rule.Name} takes bodies of at most {policy.BodyBytesMax} bytes");

    /// <returns>Null if no mirror gets this request. An upgrade has no end that a copy could wait for.</returns>
    private RequestCopies? CopiesOf(Exchange exchange, ApiRule rule, RulePolicy policy, ApiRule[] passed)
    {
        if (policy.Mirrors.Length == 0 || exchange.Request.Upgrade is not null || exchange.DryRun is not null)
        {
            return null;
        }

        ApiTarget[] drawn =
        [
            .. from mirror in policy.Mirrors
               where mirror.Draw(Service.Runtime.Random) && !NeedsOtherGuard(exchange, rule, mirror.Target, passed)
               select mirror.Target,
        ];
        return drawn.Length == 0 ? null : new RequestCopies(exchange, drawn, Service, (copy, target) => SendCopyAsync(copy, rule, target));
    }

    /// <summary>Whether a rewrite or a spelling would lead a copy past a guard of the mirror's service. It is then left out.</summary>
    private bool NeedsOtherGuard(Exchange exchange, ApiRule rule, ApiTarget mirror, ApiRule[] passed)
    {
        if (_rewriteGuards is null || rule.HasExactGuards)
        {
            return false;
        }

        ReadOnlySpan<char> host = HostNames.Of(exchange.Request.Headers.Text("host"));
        VirtualListener listener = config.Listeners.Find(host)!;
        var found = new CoveringGuards(listener, host, rule) { Rules = passed };
        bool isListed = found.TryAddSent(exchange.View, listener.ReadingsOf(exchange.View.Path), [mirror])
            && _rewriteGuards.TryAdd(ref found, exchange, mirror);
        return !isListed || found.Rules.Length > passed.Length;
    }

    private async Task SendCopyAsync(Exchange copy, ApiRule rule, ApiTarget target)
    {
        using (copy)
        {
            if (await Forward(copy, rule, target) is { } failure)
            {
                await copy.ReplyAsync(failure, this);
            }
        }
    }
}
