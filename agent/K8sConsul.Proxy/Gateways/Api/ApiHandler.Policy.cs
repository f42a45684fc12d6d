using System.Globalization;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Overload;
using K8sConsul.Proxy.Serving;

namespace K8sConsul.Proxy.Gateways.Api;

internal sealed partial class ApiHandler
{
    protected override bool Admits(Connection connection) => RuleOf(connection)?.Policy?.Admits(connection.Remote?.Address) ?? true;

    /// <summary>The steps of a rule's policy, in their order.</summary>
    private async ValueTask<LocalReply?> EnforceAsync(Exchange exchange, ApiRule rule, RulePolicy policy, ForwardedOrigin origin)
    {
        // 1. Check the address, first, so that other clients learn nothing and use up no limit.
        if (!policy.Admits(exchange.ClientAddress))
        {
            return await RefuseAddress(exchange, rule);
        }

        // 2. Respond to a preflight request, before the token, which browsers do not send with one.
        exchange.Cors = policy.Cors?.HeadersFor(exchange.Request);
        if (policy.Cors is not null && CorsPolicy.IsPreflight(exchange.Request))
        {
            return await Reply(exchange, LocalReply.Preflight);
        }

        // 3. Apply the limits, before the token, because verifying one is expensive.
        if ((LimitRate(exchange, rule, policy) ?? LimitSize(exchange, rule, policy)) is { } excess)
        {
            return await Refuse(exchange, rule, excess);
        }

        // 4. Verify the token.
        if (policy.Jwt is { } required && await JwtStep.CheckAsync(exchange, Service.Jwt, required) is { } refusal)
        {
            return await RefuseToken(exchange, rule, refusal.Because($"route {rule.Route}: {refusal.Cause ?? refusal.Text}"));
        }

        // 5. Copy the request, last, so that mirrors get only what a backend would.
        using RequestCopies? copies = CopiesOf(exchange, rule, policy);
        copies?.Start();
        LocalReply? failure = await Dispatch(exchange, rule, origin);

        // An attempt takes a body that is broken off at its limit for one that the caller has abandoned.
        return failure is not null && exchange.Body.IsTooLarge ? TooLarge(rule, policy) : failure;
    }

    private ValueTask<LocalReply?> RefuseAddress(Exchange exchange, ApiRule rule)
    {
        string cause = $"route {rule.Route} does not allow the address {exchange.ClientAddress?.ToString() ?? "of an unknown client"}";
        Service.Runtime.Failures.Report(TrafficOf(exchange.Connection), "address_not_allowed", cause);
        return Refuse(exchange, rule, LocalReply.Denied.Because(cause));
    }

    /// <summary>The exchange reports every refusal but a denial.</summary>
    private ValueTask<LocalReply?> RefuseToken(Exchange exchange, ApiRule rule, LocalReply refusal)
    {
        if (refusal.Status == LocalReply.Denied.Status)
        {
            Service.Runtime.Failures.Report(TrafficOf(exchange.Connection), "jwt_claim_missing", refusal.Cause!);
        }

        return Refuse(exchange, rule, refusal);
    }

    /// <summary>The client's own limit comes first, so that what it sends in excess takes nothing from the others.</summary>
    private LocalReply? LimitRate(Exchange exchange, ApiRule rule, RulePolicy policy)
    {
        if (policy.ClientRate is { } own && !Service.Rates.TryTake(own, exchange.Client))
        {
            return Limited(own, $"route {rule.Route}: the client {exchange.ClientAddress} exceeds its ClientRate");
        }

        return policy.Rate is { } shared && !Service.Rates.TryTake(shared)
            ? Limited(shared, $"route {rule.Route} exceeds its Rate")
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
            exchange.Body.Limit = limit;
        }

        return request.ContentLength > policy.BodyBytesMax ? TooLarge(rule, policy) : null;
    }

    private static LocalReply TooLarge(ApiRule rule, RulePolicy policy) =>
        LocalReply.BodyTooLarge.Because($"route {rule.Route} takes bodies of at most {policy.BodyBytesMax} bytes");

    /// <returns>Null if no mirror gets this request. An upgrade has no end that a copy could wait for.</returns>
    private RequestCopies? CopiesOf(Exchange exchange, ApiRule rule, RulePolicy policy)
    {
        if (policy.Mirrors.Length == 0 || exchange.Request.Upgrade is not null)
        {
            return null;
        }

        ApiTarget[] drawn = [.. policy.Mirrors.Where(mirror => mirror.Draw(Service.Runtime.Random)).Select(static it => it.Target)];
        return drawn.Length == 0 ? null : new RequestCopies(exchange, drawn, Service, (copy, target) => SendCopyAsync(copy, rule, target));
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
