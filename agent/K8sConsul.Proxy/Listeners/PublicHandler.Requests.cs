using System.Runtime.CompilerServices;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Jwt;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Listeners;

internal sealed partial class PublicHandler
{
    /// <summary>It has Envoy's header, for which a route can ask for a retry with <c>envoy-ratelimited</c>.</summary>
    private static readonly LocalReply _rateLimited =
        LocalReply.RateLimited with { Cause = "the service's RateLimits are exceeded", Header = ("x-envoy-ratelimited", "true") };

    /// <summary>The inbound steps of a request, in their order. Its connection was authenticated before.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<LocalReply?> HandleAsync(Exchange exchange)
    {
        Connection connection = exchange.Connection;
        Caller caller = connection.Caller!;

        // 1. Observe, first, so that refused requests are counted and logged too.
        exchange.Observe(service, caller.Metrics);
        exchange.Calls = caller.Calls;

        // 2. Check the size, before the proxy adds headers, so that the limit applies to what the caller sent.
        // 3. Normalize, before any rule reads the request. This also drops a forged identity.
        if ((CheckSize(exchange.Request.Headers) ?? exchange.Normalize(service.Config.Normalization)) is { } refusal)
        {
            return refusal;
        }

        // 4. Verify the tokens that the caller's intention may need. This can wait for keys, which the lock of step 6 must not.
        if (service.Jwt.HasProviders && await VerifyTokensAsync(exchange, caller) is { } interruption)
        {
            return interruption;
        }

        // 5. Add the caller's identity and the trace. Intentions judge what the application receives, and also the tokens.
        if (config.ForwardsClientCert)
        {
            exchange.Request.Headers.Add("x-forwarded-client-cert"u8, caller.ClientCertHeader);
        }

        exchange.PropagateTrace();

        // 6. Authorize, and in the same step enter the list of requests that a change of intentions reviews.
        if (!TryAuthorize(exchange, caller))
        {
            return LocalReply.Denied;
        }

        try
        {
            // 7. Apply the rate limit, after the intentions, so that a denied caller takes nothing from the others.
            if (config.RateLimits?.TryTake(exchange.View, service.Rates, config.ExactGuards) == false)
            {
                return _rateLimited;
            }

            // 8. Forward, within the local timeouts. Routes and their retries are the caller's business.
            exchange.StartTimeouts(config.Timeouts);
            return (await target.SendAsync(exchange, config.Protocol == Protocol.Tcp ? connection.Protocol : config.Protocol)).Reply;
        }
        finally
        {
            lock (connection.ReviewLock)
            {
                connection.Requests.Remove(exchange);
            }
        }
    }

    public override TrafficMetrics TrafficOf(Connection connection) =>
        connection.Caller?.Metrics ?? _runtime.Metrics.Inbound(string.Empty, _name);

    /// <summary>The ALPN name alone proves nothing, because every holder of a certificate can offer it.</summary>
    public override bool IsRelay(Connection connection) => connection.Caller is { IsOwnProxy: true } caller && !DeniesAll(caller);

    private bool DeniesAll(Caller caller) => caller.RulesAt(config) is { HasPermissions: false, Connection.Allowed: false };

    private LocalReply? CheckSize(HeaderList headers) => headers.Bytes > config.HeaderKilobytesMax * 1024L
        ? LocalReply.HeadersTooLarge.Because("the headers exceed max_request_headers_kb")
        : null;

    private ValueTask<LocalReply?> VerifyTokensAsync(Exchange exchange, Caller caller)
    {
        JwtVerifiers verifiers = service.Jwt;
        exchange.DropPayloadHeaders(verifiers);
        return caller.RulesAt(config).JwtProviders is [_, ..] providers ? JwtStep.VerifyAsync(exchange, verifiers, providers) : default;
    }

    private bool TryAuthorize(Exchange exchange, Caller caller)
    {
        lock (exchange.Connection.ReviewLock)
        {
            var request = new RequestView(exchange.Request, joinsHeaders: true);
            if (Current(exchange.Connection)?.Allows(caller, request, exchange) != true)
            {
                return false;
            }

            // Only now, or a permission that matches the place of a token would be skipped together with its claims.
            exchange.Tokens?.KeepReceived(exchange.Request);
            exchange.Tokens?.Forward(exchange.Request);
            return exchange.Connection.Requests.Add(exchange);
        }
    }

    private void ReviewRequests(Connection connection, Caller caller)
    {
        // A copy, because an interruption can complete requests on this thread.
        foreach (Exchange request in connection.Requests.ToArray())
        {
            var received = new RequestView(request.Tokens?.Received ?? request.Request);
            if (connection.Requests.Contains(request) && !Allows(caller, received, request))
            {
                request.Interrupt(LocalReply.Denied);
            }
        }

        if (config.Protocol == Protocol.Tcp || DeniesAll(caller))
        {
            connection.Drain();
        }
    }
}
