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
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<LocalReply?> ForwardAsync(Exchange exchange, RouteTable upstream, RouteOverrides? overrides = null)
    {
        // 1. Normalize, before any rule reads the request, so that routes see the same path as the callee's intentions.
        // An API gateway has done so for its own rules, and what its filters have written since then stays as it is.
        LocalReply? refusal = exchange.IsNormalized ? null : exchange.Normalize(service.Config.Normalization);

        // 2. Choose the route and the split, once: a retry stays with the same service and subset.
        Route route = refusal is null ? Match(upstream, exchange.View) : upstream.Routes[^1];
        Split split = route.Choose(_runtime.Random);
        Cluster[] targets = Resolve(split);

        // 3. Observe, as soon as the destination is known, so that every later refusal is counted and logged under it.
        Cluster? first = targets.Length > 0 ? targets[0] : null;
        exchange.Observe(service, first?.Metrics ?? TrafficTo(upstream.Name));
        exchange.Calls = _counters.Of(upstream, overrides?.Route ?? route.Name, split, first);

        // 4. Rewrite, after matching and before the attempts, so that each attempt sends the same request.
        if ((refusal ?? RequestRules.Rewrite(exchange, route, split)) is { } invalid)
        {
            return invalid;
        }

        if (split.ResponseHeaders.Length > 0)
        {
            exchange.ResponseHeaders = [.. split.ResponseHeaders, .. exchange.ResponseHeaders];
        }

        exchange.PropagateTrace();

        // 5. Start the timeouts, before anything waits. They cover the queue, connecting, and all attempts.
        exchange.StartTimeouts(overrides?.Apply(split.Timeouts) ?? split.Timeouts);
        ulong? hash = RequestHash.Of(split.LoadBalancer, exchange.Client, exchange);
        using var picker = new InstancePicker(targets, split.LoadBalancer, hash);
        try
        {
            // 6. Take a place under the upstream's limit, before an instance is picked, because the instances may change meanwhile.
            if (picker.HasLimit && !picker.TryAdmit() && !await exchange.WaitAsync(picker.AdmitAsync))
            {
                return LocalReply.Overflow.Because("the upstream's limit is reached, and its queue is full");
            }

            // 7. Try instances until one responds or nothing allows another attempt.
            (Cluster? last, LocalReply? reply) = await SendAsync(exchange, overrides?.Retry ?? route.Retry, picker, overrides);
            if (last is null)
            {
                return NoInstance(split);
            }

            if (last != first)
            {
                exchange.Calls = _counters.Of(upstream, overrides?.Route ?? route.Name, split, last);
            }

            return reply?.Error == ProxyError.RequestDenied ? overrides?.Denial ?? reply : reply;
        }
        catch (InterruptedException interrupted)
        {
            return interrupted.Reply;
        }
    }

    private static Route Match(RouteTable upstream, RequestView request)
    {
        foreach (Route route in upstream.Routes.AsSpan(..^1))
        {
            if (route.Matcher.Matches(request))
            {
                return route;
            }
        }

        return upstream.Routes[^1];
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

    /// <returns>The target of the last attempt, which is null if no instance was left for it.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<(Cluster? Last, LocalReply? Reply)> SendAsync(
        Exchange exchange, RetryPolicy retry, InstancePicker picker, RouteOverrides? overrides)
    {
        Pick? next = await NextAsync(exchange, picker, startOver: false);
        for (int retries = 0; next is var (cluster, instance);)
        {
            RetryPolicy allowed = retries < retry.Count ? retry : RetryPolicy.None;
            exchange.Metrics = cluster.Metrics;
            VersionChoice version = VersionFor(cluster, exchange.Request, overrides);
            exchange.StartAttemptTimeout();
            Outcome outcome = await Attempt.SendAsync(exchange, instance.Pool, instance.Address.EndPoint, version, allowed);
            exchange.StopAttemptTimeout();
            if (outcome.BlamesCallee is { } failed)
            {
                cluster.Report(instance, failed, outcome.Reply?.Cause);
            }

            bool isUnprocessed = outcome.Kind == OutcomeKind.Unprocessed;
            bool isLate = outcome.Kind == OutcomeKind.Failed && ReferenceEquals(outcome.Reply, LocalReply.AttemptTimeout);
            bool isUnanswered = outcome.Kind == OutcomeKind.Reset || (isLate && exchange.Response is null);
            bool isRepeatable = isUnprocessed || outcome.Kind == OutcomeKind.Discarded || (isUnanswered && allowed.OnReset);
            if (!isRepeatable || !exchange.Body.CanReplay)
            {
                return (cluster, outcome.Reply);
            }

            // No application has seen an unprocessed request, so it goes to the other instances without using up a retry.
            next = isUnprocessed ? await NextAsync(exchange, picker, startOver: false) : null;
            if (next is null)
            {
                if (isUnprocessed && !allowed.OnConnectFailure)
                {
                    return (cluster, outcome.Reply);
                }

                await PauseAsync(exchange, RetryPolicy.Backoff(retries++, _runtime.Random));
                next = await NextAsync(exchange, picker, startOver: true);
            }

            cluster.Metrics.Retries.Inc();
        }

        return (null, null);
    }

    private Task<bool> PauseAsync(Exchange exchange, TimeSpan pause) => exchange.WaitAsync(async cancellationToken =>
    {
        await Task.Delay(pause, _runtime.Time, cancellationToken);
        return true;
    });

    private LocalReply NoInstance(Split split) => service.WhyNoInstance(split) is { } reason
        ? LocalReply.NoInstance with { Cause = reason.Text, CauseCode = reason.Code, CountsAs = reason.Outcome }
        : LocalReply.NoInstance;
}
