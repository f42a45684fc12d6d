using System.Collections.Concurrent;
using System.Net;
using System.Runtime.CompilerServices;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Transport;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Sends connections and requests to upstreams, under one configuration.</summary>
internal sealed class Router(ServiceContext service, IReadOnlyDictionary<ClusterConfig, Cluster> clusters)
{
    private readonly ProxyRuntime _runtime = service.Runtime;
    private readonly ConcurrentDictionary<Split, Cluster[]> _resolved = new(ReferenceEqualityComparer.Instance);

    public Task ServeAsync(Connection connection, RouteTable upstream)
    {
        connection.Protocol = upstream.Protocol;
        return upstream.Protocol == Protocol.Tcp ? RelayAsync(connection, upstream) : _runtime.Http.ServeAsync(connection);
    }

    /// <summary>Relays to the instance with this address, if it may be dialed directly.</summary>
    public async Task<bool> TryRelayDirectlyAsync(Connection connection, IPAddress address)
    {
        bool IsDialed(CatalogInstance listed) => address.Equals((listed.Address.EndPoint as IPEndPoint)?.Address);

        foreach (Cluster cluster in clusters.Values)
        {
            if (cluster.Catalog.FirstOrDefault(IsDialed) is { } instance && (instance.DialedDirectly || cluster.Config.DialedDirectly))
            {
                await RelayAsync(connection, cluster, await ConnectAsync(connection, cluster, instance.Address));
                return true;
            }
        }

        return false;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask ForwardAsync(Exchange exchange, RouteTable upstream)
    {
        LocalReply? refusal = exchange.Normalize(service.Config.Normalization);
        Route route = refusal is null ? Match(upstream, exchange.View) : upstream.Routes[^1];
        Split split = route.Choose(_runtime.Random);
        Cluster[] targets = Resolve(split);
        exchange.Observe(
            service, targets is [var first, ..] ? first.Metrics : _runtime.Metrics.Outbound(service.Config.Service, upstream.Name));
        try
        {
            refusal ??= exchange.Rewrite(route, split) ?? await SendAsync(exchange, route.Retry, split, targets);
        }
        catch (OperationCanceledException)
        {
            refusal = exchange.Cancellation;
        }

        await exchange.ReplyAsync(refusal);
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

    private Cluster[] Resolve(Split split) =>
        _resolved.GetOrAdd(split, static (key, all) => [.. key.Clusters.Select(config => all[config])], clusters);

    /// <returns>Null if an instance's response was forwarded.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<LocalReply?> SendAsync(Exchange exchange, RetryPolicy retry, Split split, Cluster[] targets)
    {
        CancellationToken cancellationToken = exchange.StartTimeouts(split.Timeouts);
        ulong? hash = RequestHash.Of(split.LoadBalancer, exchange.Connection.Remote, exchange);
        using var picker = new InstancePicker(targets, split.LoadBalancer, hash);
        if (!await picker.AdmitAsync(cancellationToken))
        {
            return LocalReply.Overflow;
        }

        await exchange.KeepBodyAsync(cancellationToken);
        var next = await picker.NextAsync(startOver: false, cancellationToken);
        for (int retries = 0; next is var (cluster, instance);)
        {
            RetryPolicy allowed = retries < retry.Count ? retry : RetryPolicy.None;
            bool http2 = cluster.Config.Protocol switch
            {
                Protocol.Http => instance.Multiplexes,
                Protocol.Http2 => true,
                _ => HttpProtocol.IsHttp2(exchange.Context.Request.Protocol),
            };
            exchange.Metrics = cluster.Metrics;
            Outcome outcome = await exchange.SendAsync(instance.Pool, instance.Address.EndPoint, http2, allowed);
            if (outcome != Outcome.CallerFailed)
            {
                cluster.Report(instance, failed: exchange.UpstreamStatus is 0 or >= 500);
            }

            bool isRepeatable = outcome is Outcome.Unprocessed or Outcome.Discarded || (outcome == Outcome.Reset && allowed.OnReset);
            if (!isRepeatable || !exchange.TryRewind())
            {
                return exchange.ReplyTo(outcome);
            }

            // No application has seen an unprocessed request, so it goes to the other instances without using up a retry.
            next = outcome == Outcome.Unprocessed ? await picker.NextAsync(startOver: false, cancellationToken) : null;
            if (next is null)
            {
                if (outcome == Outcome.Unprocessed && !allowed.OnConnectFailure)
                {
                    return exchange.ReplyTo(outcome);
                }

                await Task.Delay(RetryPolicy.Backoff(retries++, _runtime.Random), _runtime.Time, cancellationToken);
                next = await picker.NextAsync(startOver: true, cancellationToken);
            }

            cluster.Metrics.Retries.Inc();
        }

        return LocalReply.NoInstance;
    }

    private async Task RelayAsync(Connection connection, RouteTable upstream)
    {
        Split split = upstream.Routes[^1].Choose(_runtime.Random);
        ulong? hash = RequestHash.Of(split.LoadBalancer, connection.Remote, request: null);
        using var picker = new InstancePicker(Resolve(split), split.LoadBalancer, hash);
        if (!await picker.AdmitAsync(connection.Aborted))
        {
            throw new ConnectException($"{upstream.Name}: max_connections is reached");
        }

        string reason = "no healthy instance";
        while (await picker.NextAsync(startOver: false, connection.Aborted) is var (cluster, instance))
        {
            (Link, Greeting) callee;
            try
            {
                callee = await (instance.Tunnels?.ConnectAsync(connection.Aborted) ?? ConnectAsync(connection, cluster, instance.Address));
            }
            catch (ConnectException failure)
            {
                reason = failure.Message;
                cluster.Metrics.ConnectFailures.Inc();
                cluster.Report(instance, failed: true);
                continue;
            }

            cluster.Report(instance, failed: false);
            await RelayAsync(connection, cluster, callee);
            return;
        }

        throw new ConnectException($"{upstream.Name}: {reason}");
    }

    private Task<(Link, Greeting)> ConnectAsync(Connection connection, Cluster cluster, InstanceAddress instance) =>
        MeshTls.ConnectAsync(instance, cluster.Config, Offer.Http1, service, connection.Aborted);

    private async Task RelayAsync(Connection connection, Cluster cluster, (Link Link, Greeting Greeting) callee)
    {
        using Link link = callee.Link;
        if (callee.Greeting == Greeting.Denied)
        {
            throw new ConnectException($"an intention denies connections to {cluster.Config.Query.Name}");
        }

        await service.RelayAsync(connection, link, cluster.Metrics);
    }
}
