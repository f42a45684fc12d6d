using System.Net.Security;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>An upstream instance and the connections to it.</summary>
internal sealed class Instance : Backend
{
    private static readonly TimeSpan _idleTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan _timeoutMemory = TimeSpan.FromSeconds(1);

    private readonly ClusterConfig _cluster;
    private readonly ServiceContext _service;

    /// <summary>Null if the address is that of mesh gateways.</summary>
    private volatile PoolGeneration? _generation;
    private long _timedOutAt;
    private volatile bool _isUnreachable;
    private volatile bool _isRetired;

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
        _generation = new PoolGeneration(CreatePool(), DigestOfFiles);
    }

    public InstanceAddress Address { get; }

    /// <summary>The pool for the next attempt.</summary>
    public ConnectionPool Pool => GatewayPools?.Next() ?? CurrentPool();

    public TunnelPool? Tunnels { get; }

    /// <summary>Null unless the address is that of mesh gateways.</summary>
    public GatewayPools? GatewayPools { get; }

    /// <summary>At a mesh gateway: a handshake has shown that this address, which a peer lists, is that peer's.</summary>
    public bool LeadsToPeer { get; set; }

    /// <summary>A gateway that answers relays the next attempt to another instance, so a call may try it several times.</summary>
    public bool LeadsToOthers => GatewayPools is not null && !_isUnreachable;

    private string? DigestOfFiles => (_cluster.Outside as TlsTransport)?.DigestOfFiles(_service);

    /// <summary>Opens a connection for the application's own bytes.</summary>
    /// <exception cref="ConnectException">The instance is unreachable, has another identity, or cannot reach its application.</exception>
    public Task<(Link, Greeting)> ConnectTcpAsync(CancellationToken cancellationToken) =>
        Tunnels?.ConnectAsync(cancellationToken) ?? DialAsync(Offer.Opaque, cancellationToken);

    /// <summary>Closes the connections once their requests and streams have ended. A retry may still use the instance afterwards.</summary>
    public void Retire()
    {
        _isRetired = true;

        // With the exchange in CurrentPool: either this finds the new pool, or the thread that has created it finds the flag.
        Interlocked.MemoryBarrier();
        _generation?.Pool.Retire();
        Tunnels?.Retire();
        GatewayPools?.Retire();
    }

    /// <summary>At a terminating gateway, a connection that was made before the TLS files changed gets no further request.</summary>
    private ConnectionPool CurrentPool()
    {
        while (true)
        {
            PoolGeneration known = _generation!;
            string? digest = DigestOfFiles;
            if (known.DigestOfFiles == digest)
            {
                return known.Pool;
            }

            var next = new PoolGeneration(CreatePool(), digest);
            if (ReferenceEquals(Interlocked.CompareExchange(ref _generation, next, known), known))
            {
                known.Pool.Retire();
                if (_isRetired)
                {
                    next.Pool.Retire();
                }
            }
        }
    }

    private ConnectionPool CreatePool() =>
        new(ConnectHttpAsync, _cluster.Outside is null ? _idleTimeout : Application.IdleTimeout, _service.Runtime);

    private async Task<PeerLink> ConnectHttpAsync(VersionChoice choice, CancellationToken cancellationToken)
    {
        (Link link, Greeting greeting) = await ConnectAsync(choice == VersionChoice.Http2, cancellationToken);
        if (greeting == Greeting.Denied)
        {
            link.Dispose();
            throw new ConnectException($"an intention denies connections to {Address.Service}", ProxyError.RequestDenied);
        }

        bool isOwnProxy = greeting == Greeting.Http;
        bool takesExtensions = isOwnProxy && ((SslStream)link.Stream).NegotiatedApplicationProtocol == MeshTls.ExtendedProtocol;
        bool isHttps = _cluster.Outside is null ? Address.IsNative : _cluster.Outside is TlsTransport;
        return new PeerLink(link, isOwnProxy, takesExtensions) { IsHttps = isHttps };
    }

    /// <summary>Requests that arrive just after a timeout do not each wait for another one.</summary>
    private async Task<(Link, Greeting)> ConnectAsync(bool offerHttp2, CancellationToken cancellationToken)
    {
        TimeProvider time = _service.Runtime.Time;
        if (_timedOutAt != 0 && time.GetElapsedTime(_timedOutAt) < _timeoutMemory)
        {
            throw new ConnectException($"connect to {Address.EndPoint}: timed out", ProxyError.ConnectionTimeout);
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
            _isUnreachable = failure.Error is ProxyError.ConnectionTimeout or ProxyError.ConnectionRefused;
            throw;
        }
    }

    private sealed record PoolGeneration(ConnectionPool Pool, string? DigestOfFiles);
}
