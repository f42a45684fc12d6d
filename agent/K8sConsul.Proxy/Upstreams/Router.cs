using System.Collections.Concurrent;
using System.Net;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Sends connections and requests to upstreams, under one configuration.</summary>
internal sealed partial class Router(ServiceContext service, IReadOnlyDictionary<ClusterConfig, Cluster> clusters)
{
    private readonly ProxyRuntime _runtime = service.Runtime;
    private readonly ConcurrentDictionary<Split, Cluster[]> _resolved = new(ReferenceEqualityComparer.Instance);

    public Task ServeAsync(Connection connection, RouteTable upstream)
    {
        connection.Protocol = upstream.Protocol;
        return upstream.Protocol == Protocol.Tcp ? RelayAsync(connection, upstream) : _runtime.Http.ServeAsync(connection);
    }

    /// <summary>Relays to the instance with this address, if it may be dialed directly.</summary>
    /// <remarks>Any upstream can register the address, so each is tried until one proves its identity there.</remarks>
    public async Task<bool> TryRelayDirectlyAsync(Connection connection, IPAddress address)
    {
        (Cluster Cluster, InstanceAddress Instance)[] claims = [.. DirectInstancesAt(address).DistinctBy(static claim => claim.Instance)];
        foreach ((Cluster cluster, InstanceAddress instance) in claims)
        {
            (Link, Greeting) callee;
            try
            {
                callee = await ConnectAsync(connection, cluster, instance);
            }
            catch (ConnectException) when (instance != claims[^1].Instance)
            {
                cluster.Metrics.ConnectFailures.Inc();
                continue;
            }

            await RelayAsync(connection, cluster, callee);
            return true;
        }

        return false;
    }

    public TrafficMetrics TrafficTo(string destination) => _runtime.Metrics.Outbound(service.Config.Service, destination);

    /// <summary>At most one instance of each cluster.</summary>
    private IEnumerable<(Cluster Cluster, InstanceAddress Instance)> DirectInstancesAt(IPAddress address)
    {
        bool IsDialed(CatalogInstance listed) => address.Equals((listed.Address.EndPoint as IPEndPoint)?.Address);

        foreach (Cluster cluster in clusters.Values)
        {
            if (cluster.Catalog.FirstOrDefault(IsDialed) is { } instance && (instance.DialedDirectly || cluster.Config.DialedDirectly))
            {
                yield return (cluster, instance.Address);
            }
        }
    }

    private Cluster[] Resolve(Split split) =>
        _resolved.GetOrAdd(split, static (key, all) => [.. key.Clusters.Select(config => all[config])], clusters);

    private async Task RelayAsync(Connection connection, RouteTable upstream)
    {
        Split split = upstream.Routes[^1].Choose(_runtime.Random);
        ulong? hash = RequestHash.Of(split.LoadBalancer, connection.Remote, request: null);
        using var picker = new InstancePicker(Resolve(split), split.LoadBalancer, hash);
        if (!await picker.AdmitAsync(connection.Aborted))
        {
            _runtime.Failures.Report(TrafficTo(upstream.Name), ProxyErrors.ConnectionLimitReached, "max_connections is reached");
            return;
        }

        ConnectException? lastFailure = null;
        while (await picker.NextAsync(startOver: false, connection.Aborted) is var (cluster, instance))
        {
            (Link, Greeting) callee;
            try
            {
                callee = await (instance.Tunnels?.ConnectAsync(connection.Aborted) ?? ConnectAsync(connection, cluster, instance.Address));
            }
            catch (ConnectException failure)
            {
                lastFailure = failure;
                cluster.Metrics.ConnectFailures.Inc();
                cluster.Report(instance, failed: true, failure.Message);
                continue;
            }

            cluster.Report(instance, failed: false);
            await RelayAsync(connection, cluster, callee);
            return;
        }

        LocalReply none = NoInstance(split);
        _runtime.Failures.Report(
            TrafficTo(upstream.Name), lastFailure?.Error ?? none.CauseCode ?? none.Error, lastFailure?.Message ?? none.Cause ?? none.Text);
    }

    private Task<(Link, Greeting)> ConnectAsync(Connection connection, Cluster cluster, InstanceAddress instance) =>
        MeshTls.ConnectAsync(instance, cluster.Config, Offer.Opaque, service, connection.Aborted);

    private async Task RelayAsync(Connection connection, Cluster cluster, (Link Link, Greeting Greeting) callee)
    {
        using Link link = callee.Link;
        if (callee.Greeting == Greeting.Denied)
        {
            _runtime.Failures.Report(
                cluster.Metrics, ProxyErrors.RequestDenied, $"an intention denies connections to {cluster.Config.Query.Name}");
            return;
        }

        await service.RelayAsync(connection, link, cluster.Metrics);
    }
}
