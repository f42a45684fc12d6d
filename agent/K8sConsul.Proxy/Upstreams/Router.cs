using System.Collections.Concurrent;
using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Sends connections and requests to upstreams, under one configuration.</summary>
internal sealed partial class Router(ServiceContext service, ClusterLookup clusters)
{
    private readonly ProxyRuntime _runtime = service.Runtime;
    private readonly ConcurrentDictionary<Split, Cluster[]> _resolved = new(ReferenceEqualityComparer.Instance);
    private readonly RouteCounters _counters = new(service);

    /// <summary>False while an upstream's instances are unknown. With many upstreams, they are read only at the first call.</summary>
    public bool KnowsAllInstances => clusters.IsLoaded;

    public Task ServeAsync(Connection connection, RouteTable upstream)
    {
        connection.Protocol = upstream.Protocol;
        return upstream.Protocol == Protocol.Tcp ? RelayAsync(connection, upstream) : HttpServer.ServeAsync(connection);
    }

    /// <summary>Relays to the instance with this address, if it may be dialed directly.</summary>
    /// <remarks>Any upstream can register the address, so each is tried until one proves its identity there.</remarks>
    public async Task<bool> TryRelayDirectlyAsync(Connection connection, IPEndPoint dialed)
    {
        (Cluster Cluster, InstanceAddress Instance)[] claims =
        [
            .. DirectInstancesAt(dialed, connection.Remote?.Address)
                .OrderBy(static claim => claim.Instance.Service, StringComparer.Ordinal)
                .DistinctBy(static claim => claim.Instance),
        ];
        foreach ((Cluster cluster, InstanceAddress instance) in claims)
        {
            (Link, Greeting) callee;
            try
            {
                callee = await ConnectAsync(connection, cluster, instance);
            }
            catch (ConnectException failure)
            {
                cluster.Metrics.ConnectFailures.Inc();
                if (instance == claims[^1].Instance)
                {
                    cluster.Calls.CountError(failure);
                    _runtime.Failures.Report(cluster.Metrics, failure.Error, failure.Message);
                }

                continue;
            }

            await RelayAsync(connection, cluster, cluster.Calls, callee);
            break;
        }

        return claims.Length > 0;
    }

    /// <returns>The name of an upstream with an instance whose application has this address and port, or null if none is known.</returns>
    public string? UpstreamWithInstanceAt(IPEndPoint dialed)
    {
        return clusters.All.FirstOrDefault(cluster => cluster.Catalog.Any(IsDialed))?.Config.Query.Name;

        bool IsDialed(CatalogInstance listed) => dialed.Address.Equals((listed.Address.EndPoint as IPEndPoint)?.Address)
            && (listed.ServicePort == dialed.Port || listed.Mappings.Any(mapping => mapping.TargetPort == dialed.Port));
    }

    /// <summary>Chooses among the upstreams behind one Kubernetes Service, so that each of its pods is equally likely.</summary>
    /// <param name="key">The same key gives the same upstream while the instances stay as they are; null chooses at random.</param>
    public RouteTable Choose(IReadOnlyList<RouteTable> upstreams, ulong? key)
    {
        int[] weights = WeightsOf(upstreams, lastResort: false);
        int total = weights.Sum();
        if (total == 0)
        {
            // Instances that are still being read are better than terminating ones, and those are better than none.
            if (upstreams.FirstOrDefault(upstream => TargetsOf(upstream).Any(static target => !target.IsLoaded)) is { } loading)
            {
                return loading;
            }

            weights = WeightsOf(upstreams, lastResort: true);
            total = weights.Sum();
            if (total == 0)
            {
                return upstreams[0];
            }
        }

        int point = key is { } given ? (int)(given % (ulong)total) : _runtime.Random.Next(total);
        int index = 0;
        while (point >= weights[index])
        {
            point -= weights[index++];
        }

        return upstreams[index];
    }

    public TrafficMetrics TrafficTo(string destination) => _runtime.Metrics.Outbound(service.Config.Service, destination);

    /// <summary>Counts a call that has failed before it could be routed, under the upstream's default route.</summary>
    public void CountFailure(RouteTable upstream, string reason)
    {
        Split split = upstream.Routes[^1].Choose(_runtime.Random);
        CallCounter calls = _counters.Of(upstream, string.Empty, split, Resolve(split).FirstOrDefault());
        calls.CountError(ProxyError.RequestError, reason, CallOutcome.Failed);
    }

    /// <summary>At most one instance of each cluster.</summary>
    private IEnumerable<(Cluster Cluster, InstanceAddress Instance)> DirectInstancesAt(IPEndPoint dialed, IPAddress? source)
    {
        // A pod's call to its own address never leaves the pod, so it needs no mesh.
        bool IsHeadless(PortMapping mapping) =>
            mapping.Frontend.IsHeadless && mapping.Frontend.Address.Equals(dialed) && !dialed.Address.Equals(source);

        bool IsDialed(CatalogInstance listed) =>
            dialed.Address.Equals((listed.Address.EndPoint as IPEndPoint)?.Address) || listed.Mappings.Any(IsHeadless);

        foreach (Cluster cluster in clusters.All.Where(static cluster => cluster.Config.Selection is null))
        {
            if (cluster.Catalog.FirstOrDefault(IsDialed) is { } instance
                && (instance.DialedDirectly || cluster.Config.DialedDirectly || instance.Mappings.Any(IsHeadless)))
            {
                PortMapping? mapping = instance.Mappings.FirstOrDefault(mapping => mapping.TargetPort == dialed.Port);
                yield return (cluster, mapping is null ? instance.Address : instance.AddressFor(mapping));
            }
        }
    }

    /// <summary>The targets of the default route.</summary>
    private IEnumerable<Cluster> TargetsOf(RouteTable upstream) => upstream.Routes[^1].Splits.SelectMany(Resolve);

    /// <summary>The instances that each default route leads to. A failover target counts only while it is in use.</summary>
    /// <param name="lastResort">Terminating pods count too.</param>
    private int[] WeightsOf(IReadOnlyList<RouteTable> upstreams, bool lastResort)
    {
        int[] weights = new int[upstreams.Count];
        for (int i = 0; i < weights.Length; i++)
        {
            foreach (Split split in upstreams[i].Routes[^1].Splits)
            {
                weights[i] += CountOf(Resolve(split), lastResort);
            }
        }

        return weights;

        static int CountOf(Cluster[] failover, bool lastResort)
        {
            foreach (Cluster cluster in failover)
            {
                if (cluster.Count is > 0 and int count && (lastResort || !cluster.IsLastResort))
                {
                    return count;
                }
            }

            return 0;
        }
    }

    private Cluster[] Resolve(Split split) =>
        _resolved.GetOrAdd(split, static (key, all) => [.. key.Clusters.Select(config => all[config])], clusters);

    private async Task RelayAsync(Connection connection, RouteTable upstream)
    {
        Split split = upstream.Routes[^1].Choose(_runtime.Random);
        ulong? hash = RequestHash.Of(split.LoadBalancer, connection.Remote, request: null);
        Cluster[] targets = Resolve(split);
        CallCounter calls = _counters.Of(upstream, string.Empty, split, targets.FirstOrDefault());
        using var picker = new InstancePicker(targets, split.LoadBalancer, hash);
        if (!await picker.AdmitAsync(connection.Aborted))
        {
            const string Reason = "max_connections is reached";
            calls.CountError(ProxyError.ConnectionLimitReached, Reason);
            _runtime.Failures.Report(TrafficTo(upstream.Name), ProxyError.ConnectionLimitReached, Reason);
            return;
        }

        ConnectException? lastFailure = null;
        while (await picker.NextAsync(startOver: false, connection.Aborted) is var (cluster, instance))
        {
            calls = _counters.Of(upstream, string.Empty, split, cluster);
            (Link, Greeting) callee;
            try
            {
                callee = await instance.ConnectTcpAsync(connection.Aborted);
            }
            catch (ConnectException failure)
            {
                lastFailure = failure;
                cluster.Metrics.ConnectFailures.Inc();
                cluster.NoteFailure(instance, failure);
                continue;
            }

            cluster.NoteConnected(instance);
            await RelayAsync(connection, cluster, calls, callee);
            return;
        }

        LocalReply error = lastFailure is null ? NoInstance(split) : LocalReply.Of(lastFailure);
        error.CountIn(calls, error.Cause ?? error.Text);
        _runtime.Failures.Report(TrafficTo(upstream.Name), error.Label, error.Cause ?? error.Text);
    }

    private Task<(Link, Greeting)> ConnectAsync(Connection connection, Cluster cluster, InstanceAddress instance) =>
        InstanceDialer.ConnectAsync(instance, cluster.Config, Offer.Opaque, service, connection.Aborted);

    private async Task RelayAsync(Connection connection, Cluster cluster, CallCounter calls, (Link Link, Greeting Greeting) callee)
    {
        using Link link = callee.Link;
        calls.Count(callee.Greeting == Greeting.Denied ? CallOutcome.Denied : CallOutcome.Succeeded);
        if (callee.Greeting == Greeting.Denied)
        {
            _runtime.Failures.Report(
                cluster.Metrics, ProxyError.RequestDenied, $"an intention denies connections to {cluster.Config.Query.Name}");
            return;
        }

        await service.RelayAsync(connection, link, cluster.Metrics);
    }
}
