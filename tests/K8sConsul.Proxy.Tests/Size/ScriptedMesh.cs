using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests.Size;

/// <summary>Encodes feeds as an agent does, and reads and compiles them as a proxy does.</summary>
internal sealed class ScriptedMesh
{
    private readonly MeshCompilers _compilers = new();
    private ProxyFeed _sent = new();
    private ProxyFeed? _known;
    private int _version;

    public static ProxyFeed Transparent(int port, IEnumerable<FeedUpstream> upstreams) => new()
    {
        Datacenter = "dc1",
        TrustDomain = TestCa.TrustDomain,
        ListsMeshGateways = true,
        Service = new FeedService
        {
            Kind = ServiceKinds.Sidecar,
            Proxy = new FeedProxy
            {
                DestinationServiceName = "web",
                Mode = "transparent",
                TransparentProxy = new() { OutboundListenerPort = port },
            },
        },
        Upstreams = [.. upstreams],
    };

    public static ProxyFeed Gateway(int port, IEnumerable<FeedGatewayService> services) => new()
    {
        Datacenter = "dc1",
        TrustDomain = TestCa.TrustDomain,
        Service = new FeedService { Kind = ServiceKinds.MeshGateway, Service = "gateway", Address = "127.0.0.1", Port = port },
        MeshGateway = new FeedMeshGateway { Services = [.. services], Datacenters = ["dc2"] },
    };

    public static FeedUpstream Upstream(string name, params string[] entries)
    {
        var request = new ChainRequest(name, "dc1", TestCa.TrustDomain);
        Assert.True(ChainCompiler.TryCompile(new ConfigEntrySet(MeshTest.Entries(entries)), request, out var chain, out var error), error);
        return new FeedUpstream { Upstream = new() { DestinationType = "service", DestinationName = name }, Chain = chain };
    }

    /// <summary>A service with a virtual address, behind a Kubernetes Service.</summary>
    public static FeedUpstream Shop(int number) => Upstream($"shop-{number}") with
    {
        VirtualIps = [$"240.0.{number / 250}.{number % 250}"],
        Frontends = [$"10.96.{number / 250}.{number % 250}:80"],
    };

    /// <summary>The response for the next feed. Items are unchanged if they are the same objects as in the last one.</summary>
    /// <param name="isWhole">As an agent of 2.2 responds.</param>
    public byte[] Encode(ProxyFeed feed, bool isWhole = false)
    {
        ProxyFeed earlier = _sent;
        _sent = feed with { Hash = $"{++_version}" };
        if (isWhole || _version == 1)
        {
            return MeshJson.Serialize(_sent);
        }

        var (upstreamSplices, upstreams) = Diff(earlier.Upstreams, feed.Upstreams);
        var (serviceSplices, services) = Diff(earlier.MeshGateway?.Services ?? [], feed.MeshGateway?.Services ?? []);
        return MeshJson.Serialize(_sent with
        {
            Changes = new FeedChanges { Since = earlier.Hash, Upstreams = upstreamSplices, GatewayServices = serviceSplices },
            Upstreams = upstreams,
            MeshGateway = feed.MeshGateway is { } gateway ? gateway with { Services = services } : null,
        });
    }

    public ProxyConfig Receive(byte[] response)
    {
        _known = FeedReader.Read(response, _known);
        return ConfigCompiler.Compile(_known, _compilers);
    }

    /// <summary>The items that stay must keep their order.</summary>
    private static (List<FeedSplice> Splices, List<T> Added) Diff<T>(IReadOnlyList<T> before, IReadOnlyList<T> after)
        where T : class
    {
        var kept = before.Intersect<T>(after, ReferenceEqualityComparer.Instance).ToHashSet<T>(ReferenceEqualityComparer.Instance);
        List<FeedSplice> splices = [];
        for (int old = 0, next = 0; old <= before.Count; old++, next++)
        {
            int removed = before.Skip(old).TakeWhile(item => !kept.Contains(item)).Count();
            int added = after.Skip(next).TakeWhile(item => !kept.Contains(item)).Count();
            if (removed + added > 0)
            {
                splices.Add(new FeedSplice { At = old, Removed = removed, Added = added });
            }

            old += removed;
            next += added;
        }

        return (splices, [.. after.Where(item => !kept.Contains(item))]);
    }
}
