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

    private readonly ClusterConfig _cluster;
    private readonly ServiceContext _service;

    public Instance(InstanceAddress address, ClusterConfig cluster, ServiceContext service)
        : base(address.EndPoint.ToString()!)
    {
        _cluster = cluster;
        _service = service;
        Address = address;
        Pool = new ConnectionPool(ConnectHttpAsync, _idleTimeout);
    }

    public InstanceAddress Address { get; }

    public ConnectionPool Pool { get; }

    /// <summary>Whether requests for an HTTP/1.1 application may travel as HTTP/2. Assumed until a connection shows otherwise.</summary>
    public bool Multiplexes { get; private set; } = true;

    private async Task<Stream> ConnectHttpAsync(bool http2, CancellationToken cancellationToken)
    {
        bool isNative = _cluster.Protocol == Protocol.Http2;
        (Link link, Greeting greeting) = await MeshTls.ConnectAsync(Address, _cluster, http2 && isNative, _service, cancellationToken);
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
}
