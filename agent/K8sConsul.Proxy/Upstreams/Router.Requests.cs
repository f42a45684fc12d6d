using System.Runtime.CompilerServices;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Upstreams;

internal sealed partial class Router
{
    /// <summary>The outbound steps of a request, in their order. The listener has chosen the upstream.</summary>
    /// <param name="overrides">From the rule of an API gateway; null if only the upstream's own routes apply.</param>
    /// <returns>What the proxy itself must respond; null if a response was forwarded.</returns>
    public ValueTask<LocalReply?> ForwardAsync(Exchange exchange, RouteTable upstream, RouteOverrides? overrides = null)
    {
        // 1. Normalize, before any rule reads the request, so that routes see the same path as the callee's intentions.
        // An API gateway has done so for its own rules, and what its filters have written since then stays as it is.
        LocalReply? refusal = exchange.IsNormalized ? null : exchange.Normalize(service.Config.Normalization);

        // 2. Choose the route and the split, once: a retry stays with the same service and subset.
        Route route = refusal is null ? upstream.Match(exchange.View) : upstream.Routes[^1];
        Split split = route.Choose(_runtime.Random);
        Cluster[] targets = Resolve(split);

        // 3. Observe, as soon as the destination is known, so that every later refusal is counted and logged under it.
        Cluster? first = targets.Length > 0 ? targets[0] : null;
        exchange.Observe(service, first?.Metrics ?? TrafficTo(upstream.Name));
        exchange.Calls = _counters.Of(upstream, overrides?.Route ?? route.Name, split, first);
        exchange.RouteName ??= route.Name;

        // 4. Rewrite, after matching and before the attempts, so that each attempt sends the same request.
        if ((refusal ?? RequestRules.Rewrite(exchange, route, split)) is { } invalid)
        {
            return new(invalid);
        }

        if (split.ResponseHeaders.Length > 0)
        {
            exchange.ResponseHeaders = [.. split.ResponseHeaders, .. exchange.ResponseHeaders];
        }

        exchange.PropagateTrace();

        // 5. Start the timeouts, before anything waits. They cover the queue, connecting, and all attempts.
        exchange.StartTimeouts(overrides?.Apply(split.Timeouts) ?? split.Timeouts);
        exchange.StartDeadline();
        first?.RetryBudget?.CountRequest();
        return SendAsync(exchange, new Routing(upstream, route, split, targets, overrides));
    }

    private static ValueTask<Pick?> NextAsync(Exchange exchange, InstancePicker picker, bool startOver) => picker.IsLoaded
        ? picker.NextAsync(startOver, CancellationToken.None)
        : new ValueTask<Pick?>(WaitForInstancesAsync(exchange, picker, startOver));

    private static Task<Pick?> WaitForInstancesAsync(Exchange exchange, InstancePicker picker, bool startOver) =>
        exchange.WaitAsync(cancellationToken => picker.NextAsync(startOver, cancellationToken).AsTask());

    private static VersionChoice VersionFor(Cluster cluster, MessageHead request, RouteOverrides? overrides) =>
        cluster.Config.Protocol switch
        {
            Protocol.Http => cluster.Config.Outside is null ? VersionChoice.ByPeer : VersionChoice.Http1,
            Protocol.Http2 => VersionChoice.Http2,
            _ => overrides?.VersionFor(request) ?? (request.Version == MessageVersion.Http2 ? VersionChoice.Http2 : VersionChoice.Http1),
        };

    /// <summary>The steps that wait. They share one method, because each suspended one costs a request about 1,200 instructions.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<LocalReply?> SendAsync(Exchange exchange, Routing routing)
    {
        ulong? hash = RequestHash.Of(routing.Split.LoadBalancer, exchange.Client, exchange);
        using var picker = new InstancePicker(routing.Targets, routing.Split.LoadBalancer, hash);
        try
        {
            // 6. Take a place under the upstream's limit, before an instance is picked, because the instances may change meanwhile.
            if (picker.HasLimit && !picker.TryAdmit() && !await exchange.WaitAsync(picker.AdmitAsync))
            {
                return LocalReply.Overflow.Because("the upstream's limit is reached, and its queue is full");
            }

            // 7. Try instances until one responds or nothing allows another attempt.
            Pick? next = await NextAsync(exchange, picker, startOver: false);
            for (int retries = 0; next is var (cluster, instance);)
            {
                RetryPolicy allowed = retries < routing.Retry.Count ? routing.Retry : RetryPolicy.None;
                exchange.Metrics = cluster.Metrics;
                VersionChoice version = VersionFor(cluster, exchange.Request, routing.Overrides);
                exchange.StartAttempt(picker);
                Outcome outcome = await Attempt.SendAsync(exchange, instance.Pool, instance.Address.EndPoint, version, allowed);
                picker.Report(exchange, outcome);
                if (!IsRepeatable(exchange, outcome, allowed))
                {
                    return Conclude(exchange, routing, cluster, outcome.Reply);
                }

                // No application has seen an unprocessed request, so it goes to the other instances without using up a retry.
                bool isUnprocessed = outcome.Kind == OutcomeKind.Unprocessed;
                next = isUnprocessed ? await NextAsync(exchange, picker, startOver: false) : null;
                if (next is null)
                {
                    // The attempt has asked the budget before it discarded a response.
                    if ((isUnprocessed && !allowed.OnConnectFailure) || (outcome.Kind != OutcomeKind.Discarded && !picker.TryRetry()))
                    {
                        return Conclude(exchange, routing, cluster, outcome.Reply);
                    }

                    await PauseAsync(exchange, RetryPolicy.Backoff(retries++, _runtime.Random));
                    next = await NextAsync(exchange, picker, startOver: true);
                }

                cluster.Metrics.Retries.Inc();
            }

            return NoInstance(routing.Split);
        }
        catch (InterruptedException interrupted)
        {
            return interrupted.Reply;
        }
    }

    private static bool IsRepeatable(Exchange exchange, Outcome outcome, RetryPolicy allowed)
    {
        bool isLate = outcome.Kind == OutcomeKind.Failed && outcome.Reply!.EndsOnlyAttempt;
        bool isUnanswered = outcome.Kind == OutcomeKind.Reset || (isLate && exchange.Response is null);
        bool allowsAnother = outcome.Kind is OutcomeKind.Unprocessed or OutcomeKind.Discarded || (isUnanswered && allowed.OnReset);
        return allowsAnother && exchange.Body.CanReplay;
    }

    /// <summary>Has the request counted under the target of its last attempt, and returns what the proxy itself must respond.</summary>
    private LocalReply? Conclude(Exchange exchange, in Routing routing, Cluster last, LocalReply? reply)
    {
        if (last != routing.Targets[0])
        {
            exchange.Calls = _counters.Of(routing.Upstream, routing.Overrides?.Route ?? routing.Route.Name, routing.Split, last);
        }

        return reply?.Error == ProxyError.RequestDenied ? routing.Overrides?.Denial ?? reply : reply;
    }

    private Task<bool> PauseAsync(Exchange exchange, TimeSpan pause) => exchange.WaitAsync(async cancellationToken =>
    {
        await Task.Delay(pause, _runtime.Time, cancellationToken);
        return true;
    });

    private LocalReply NoInstance(Split split) => service.WhyNoInstance(split) is { } reason
        ? LocalReply.NoInstance with { Cause = reason.Text, CauseCode = reason.Code, CountsAs = reason.Outcome }
        : LocalReply.NoInstance;

    /// <summary>What was chosen for a request before its first attempt.</summary>
    private readonly struct Routing(RouteTable upstream, Route route, Split split, Cluster[] targets, RouteOverrides? overrides)
    {
        public RouteTable Upstream => upstream;

        public Route Route => route;

        public Split Split => split;

        /// <summary>In failover order.</summary>
        public Cluster[] Targets => targets;

        public RouteOverrides? Overrides => overrides;

        public RetryPolicy Retry => overrides?.Retry ?? route.Retry;
    }
}
