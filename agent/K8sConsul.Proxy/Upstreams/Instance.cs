using System.Net;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Where an instance listens, and the identity that it must prove there.</summary>
internal sealed record InstanceAddress(EndPoint EndPoint, string Service, string Datacenter);

/// <summary>An instance as the catalog lists it.</summary>
/// <param name="Weight">Zero if it is critical.</param>
internal sealed record CatalogInstance(InstanceAddress Address, int Weight = 1, bool IsPassing = true, bool DialedDirectly = false);

/// <summary>What load balancing knows of an instance. Guarded by the lock of its <see cref="LoadBalancer{T}"/>.</summary>
internal class Backend(string name)
{
    public ulong Hash { get; } = RequestHash.Of(name);

    public int Weight { get; set; }

    public int Active { get; set; }

    /// <summary>The running score of weighted round robin.</summary>
    public long Credit { get; set; }

    public int ConsecutiveFailures { get; set; }

    public int Ejections { get; set; }

    public TimeSpan EjectedUntil { get; set; }
}

/// <summary>An upstream instance and the connections to it.</summary>
internal sealed class Instance : Backend
{
    private static readonly TimeSpan _idleTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan _pingDelay = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _timeoutMemory = TimeSpan.FromSeconds(1);

    private readonly ClusterConfig _cluster;
    private readonly ServiceContext _service;
    private long _timedOutAt;

    public Instance(InstanceAddress address, ClusterConfig cluster, ServiceContext service)
        : base(address.EndPoint.ToString()!)
    {
        _cluster = cluster;
        _service = service;
        Address = address;

        // Over a WAN, the fixed window of a stream would limit its throughput.
        Tunnels = cluster.UsesTunnels && address.Datacenter == service.Credentials.Datacenter
            ? new TunnelPool(address, cluster, service)
            : null;
        Pool = new ConnectionPool(ConnectHttpAsync, _idleTimeout)
        {
            // Only then is the peer of an HTTP/2 connection certain to be our proxy. A gRPC server disconnects clients that ping often.
            PingDelay = cluster.Protocol == Protocol.Http ? _pingDelay : Timeout.InfiniteTimeSpan,
        };
    }

    public InstanceAddress Address { get; }

    public ConnectionPool Pool { get; }

    public TunnelPool? Tunnels { get; }

    /// <summary>Whether requests for an HTTP/1.1 application may travel as HTTP/2. Assumed until a connection shows otherwise.</summary>
    public bool Multiplexes { get; private set; } = true;

    private async Task<Stream> ConnectHttpAsync(bool http2, CancellationToken cancellationToken)
    {
        (Link link, Greeting greeting) = await ConnectAsync(http2 && _cluster.Protocol == Protocol.Http2, cancellationToken);
        Multiplexes = greeting == Greeting.Http;
        if (greeting == Greeting.Http || (greeting == Greeting.Opaque && (!http2 || _cluster.Protocol != Protocol.Http)))
        {
            return link.Stream;
        }

        link.Dispose();
        throw greeting == Greeting.Denied
            ? new ConnectException($"an intention denies connections to {Address.Service}")
            : new ConnectException($"{Address.EndPoint} does not take HTTP/2") { NeedsHttp1 = true };
    }

    /// <summary>
    /// The HTTP/2 client opens one connection at a time, and a failure ends only one of the waiting requests. The others must not
    /// each wait for a timeout of their own.
    /// </summary>
    private async Task<(Link, Greeting)> ConnectAsync(bool offerHttp2, CancellationToken cancellationToken)
    {
        TimeProvider time = _service.Runtime.Time;
        if (_timedOutAt != 0 && time.GetElapsedTime(_timedOutAt) < _timeoutMemory)
        {
            throw new ConnectException($"connect to {Address.EndPoint}: timed out");
        }

        try
        {
            return await MeshTls.ConnectAsync(Address, _cluster, offerHttp2 ? Offer.Http2 : Offer.Http1, _service, cancellationToken);
        }
        catch (ConnectException failure) when (failure.TimedOut)
        {
            _timedOutAt = time.GetTimestamp();
            throw;
        }
    }
}
