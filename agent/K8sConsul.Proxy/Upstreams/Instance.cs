using System.Net;
using System.Net.Security;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Where an instance listens, and the identity that it must prove there.</summary>
internal sealed record InstanceAddress(EndPoint EndPoint, string Service, string Datacenter)
{
    /// <summary>The port of the application that its proxy is asked for; null for the port of the service.</summary>
    public int? TargetPort { get; init; }

    /// <summary>The name that a terminating gateway has resolved to <see cref="EndPoint"/>; null if the instance has none.</summary>
    public string? HostName { get; init; }
}

/// <summary>An instance as the catalog lists it.</summary>
/// <param name="Weight">Zero if it is critical.</param>
internal sealed record CatalogInstance(InstanceAddress Address, int Weight = 1, bool IsPassing = true, bool DialedDirectly = false)
{
    /// <summary>Where its proxy delivers unless it is asked for another port.</summary>
    public int ServicePort { get; init; }

    public IReadOnlyList<PortMapping> Mappings { get; init; } = [];

    /// <summary>The tagged address <c>virtual</c>, which is all that a registrator of 2.0 says about Services.</summary>
    public IPAddress? ClusterIp { get; init; }

    public string? KubeNode { get; init; }

    /// <summary>The address is that of mesh gateways, which relay each connection to one of many instances.</summary>
    public bool IsGateway { get; init; }

    /// <summary>Tells apart the mesh gateways of a datacenter, which may share their address.</summary>
    public string? GatewayId { get; init; }

    /// <summary>Of a peer's gateway: the number of healthy instances of the service, which the peer does not list.</summary>
    public int InstancesBehind { get; init; }

    /// <summary>Its own, or else that of its node.</summary>
    public FeedLocality? Locality { get; init; }

    /// <summary>Asks only for a port that is not the service's own, because a proxy of 2.0 cannot be asked.</summary>
    public InstanceAddress AddressFor(PortMapping mapping) =>
        Address with { TargetPort = mapping.TargetPort == ServicePort ? null : mapping.TargetPort };
}

/// <summary>What load balancing knows of an instance. Guarded by the lock of its <see cref="LoadBalancer{T}"/>.</summary>
internal class Backend(string name)
{
    public ulong Hash { get; } = RequestHash.Of(name);

    public int Weight { get; set; }

    public Proximity Proximity { get; set; }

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
    private static readonly TimeSpan _timeoutMemory = TimeSpan.FromSeconds(1);

    private readonly ClusterConfig _cluster;
    private readonly ServiceContext _service;
    private readonly ConnectionPool? _pool;
    private long _timedOutAt;
    private volatile bool _isUnreachable;

    public Instance(InstanceAddress address, ClusterConfig cluster, ServiceContext service, bool isGateway = false)
        : base(address.EndPoint.ToString()!)
    {
        _cluster = cluster;
        _service = service;
        Address = address;
        if (isGateway)
        {
            GatewayPools = new GatewayPools(CreatePool, service.Runtime.Time);
            return;
        }

        // Over a WAN, the fixed window of a stream would limit its throughput.
        Tunnels = cluster is { UsesTunnels: true, Outside: null } && address.Datacenter == service.Credentials.Datacenter
            ? new TunnelPool(address, cluster, service)
            : null;
        _pool = CreatePool();
    }

    public InstanceAddress Address { get; }

    /// <summary>The pool for the next attempt.</summary>
    public ConnectionPool Pool => _pool ?? GatewayPools!.Next();

    public TunnelPool? Tunnels { get; }

    /// <summary>Null unless the address is that of mesh gateways.</summary>
    public GatewayPools? GatewayPools { get; }

    /// <summary>At a mesh gateway: a handshake has shown that this address, which a peer lists, is that peer's.</summary>
    public bool LeadsToPeer { get; set; }

    /// <summary>A gateway that answers relays the next attempt to another instance, so a call may try it several times.</summary>
    public bool LeadsToOthers => GatewayPools is not null && !_isUnreachable;

    /// <summary>Opens a connection for the application's own bytes.</summary>
    /// <exception cref="ConnectException">The instance is unreachable, has another identity, or cannot reach its application.</exception>
    public Task<(Link, Greeting)> ConnectTcpAsync(CancellationToken cancellationToken) =>
        Tunnels?.ConnectAsync(cancellationToken) ?? DialAsync(Offer.Opaque, cancellationToken);

    /// <summary>Closes the connections once their requests and streams have ended.</summary>
    public void Retire()
    {
        _pool?.Retire();
        Tunnels?.Retire();
        GatewayPools?.Retire();
    }

    private ConnectionPool CreatePool() =>
        new(ConnectHttpAsync, _cluster.Outside is null ? _idleTimeout : Application.IdleTimeout, _service.Runtime);

    private async Task<PeerLink> ConnectHttpAsync(VersionChoice choice, CancellationToken cancellationToken)
    {
        (Link link, Greeting greeting) = await ConnectAsync(choice == VersionChoice.Http2, cancellationToken);
        if (greeting == Greeting.Denied)
        {
            link.Dispose();
            throw new ConnectException($"an intention denies connections to {Address.Service}", ProxyErrors.RequestDenied);
        }

        bool isOwnProxy = greeting == Greeting.Http;
        return new PeerLink(
            link, isOwnProxy, isOwnProxy && ((SslStream)link.Stream).NegotiatedApplicationProtocol == MeshTls.ExtendedProtocol);
    }

    /// <summary>Requests that arrive just after a timeout do not each wait for another one.</summary>
    private async Task<(Link, Greeting)> ConnectAsync(bool offerHttp2, CancellationToken cancellationToken)
    {
        TimeProvider time = _service.Runtime.Time;
        if (_timedOutAt != 0 && time.GetElapsedTime(_timedOutAt) < _timeoutMemory)
        {
            throw new ConnectException($"connect to {Address.EndPoint}: timed out", ProxyErrors.ConnectionTimeout);
        }

        try
        {
            return await DialAsync(offerHttp2 ? Offer.Http2 : Offer.Http1, cancellationToken);
        }
        catch (ConnectException failure) when (failure.TimedOut)
        {
            _timedOutAt = time.GetTimestamp();
            throw;
        }
    }

    private async Task<(Link, Greeting)> DialAsync(Offer offer, CancellationToken cancellationToken)
    {
        try
        {
            (Link, Greeting) callee = await InstanceDialer.ConnectAsync(Address, _cluster, offer, _service, cancellationToken);
            _isUnreachable = false;
            return callee;
        }
        catch (ConnectException failure)
        {
            _isUnreachable = failure.Error is ProxyErrors.ConnectionTimeout or ProxyErrors.ConnectionRefused;
            throw;
        }
    }
}
