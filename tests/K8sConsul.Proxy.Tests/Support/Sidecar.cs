using System.Collections.Immutable;
using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Identity;

namespace K8sConsul.Proxy.Tests.Support;

/// <summary>A data plane with the registration that an agent would have. Its upstream is always <c>db</c>.</summary>
internal sealed class Sidecar(string name, int applicationPort, ProxyRuntime runtime)
{
    public string Name => name;

    public int Port { get; } = Ports.Take();

    public int UpstreamPort { get; } = Ports.Take();

    public DataPlane Plane { get; } = new(runtime);

    public Credentials Credentials { get; set; } = TestCa.Shared.Credentials(name);

    public string Kind { get; set; } = "connect-proxy";

    /// <summary>As it is registered. Callers always dial 127.0.0.1.</summary>
    public string Address { get; set; } = "127.0.0.1";

    public FeedProxy Proxy { get; set; } = new() { DestinationServiceName = name, LocalServicePort = applicationPort };

    public Dictionary<string, object?> Config { get; } = [];

    public Dictionary<string, object?> UpstreamConfig { get; } = [];

    /// <summary>The subset filter that selects this instance.</summary>
    public string Filter { get; set; } = "";

    public bool IsHealthy { get; set; } = true;

    /// <summary>Its pod is deleted and still serves, so it is not healthy either.</summary>
    public bool IsTerminating { get; set; }

    /// <summary>How many more upstreams it has. With any, db is implicit too.</summary>
    public int ImplicitUpstreams { get; set; }

    /// <summary>What the registrator has said about the Kubernetes Services that select this instance.</summary>
    public List<PortMapping> Mappings { get; } = [];

    /// <summary>The ports that its own proxy knows of; by default those of <see cref="Mappings"/>.</summary>
    public int[]? TargetPorts { get; set; }

    /// <summary>The name of the peer that it runs in; empty for ours. Callers reach it there without a gateway in between.</summary>
    public string Cluster { get; set; } = "";

    public IReadOnlyList<FeedPeer> Peers { get; set; } = [];

    public bool AllowsByDefault { get; set; } = true;

    public ProxyFeed Feed(ConfigEntry[] entries, IReadOnlyList<Sidecar>? catalog = null)
    {
        var set = new ConfigEntrySet(entries);
        Dictionary<string, object?> config = new(Config);
        config.TryAdd("protocol", set.ProtocolOf(name));
        FeedProxy proxy = Proxy with { Config = config };
        return new ProxyFeed
        {
            Datacenter = "dc1",
            TrustDomain = Cluster.Length == 0 ? TestCa.TrustDomain : Cluster + ".consul",
            DefaultAllow = AllowsByDefault,
            Peers = Peers,
            TargetPorts = TargetPorts ?? [.. Mappings.Select(mapping => mapping.TargetPort)],
            Entries = entries,
            RateLimits = set.ServiceDefaults(name)?.RateLimits ?? new(),
            Service = new FeedService { Kind = Kind, Service = name, Address = Address, Port = Port, Proxy = proxy },
            Upstreams = [Upstream("db", "127.0.0.240"), .. Enumerable.Range(0, ImplicitUpstreams).Select(i => Upstream($"other-{i}"))],
        };

        FeedUpstream Upstream(string service, params string[] virtualIps)
        {
            Assert.True(ChainCompiler.TryCompile(set, new(service, "dc1", TestCa.TrustDomain), out var chain, out var error), error);
            int port = ImplicitUpstreams > 0 ? 0 : UpstreamPort;
            var definition = new UpstreamDefinition { DestinationName = service, LocalBindPort = port, Config = UpstreamConfig };
            IEnumerable<string> frontends = (catalog ?? []).Where(other => other.Name == service)
                .SelectMany(other => other.Mappings, (_, mapping) => mapping.Frontend.ToString());
            return new FeedUpstream { Upstream = definition, Chain = chain, VirtualIps = virtualIps, Frontends = [.. frontends] };
        }
    }

    public void Apply(ConfigEntry[] entries, IReadOnlyList<Sidecar> catalog)
    {
        IReadOnlyList<CatalogInstance> Instances(InstanceQuery query) =>
        [
            .. from other in catalog
               where other.Name == query.Name && other.Cluster == query.Peer
               where query.Filter.Length == 0 || query.Filter == other.Filter
               let address = new InstanceAddress(new IPEndPoint(IPAddress.Loopback, other.Port), query.Name, query.Datacenter)
               let weight = other is { IsHealthy: true, IsTerminating: false } ? 1 : 0
               select new CatalogInstance(address, weight, DialedDirectly: other.Proxy.TransparentProxy.DialedDirectly)
               {
                   ServicePort = other.Proxy.LocalServicePort,
                   Mappings = [.. other.Mappings],
                   IsLastResort = other.IsTerminating,
               },
        ];

        ProxyConfig config = ConfigCompiler.Compile(Feed(entries, catalog));
        var instances = config.Clusters.Select(cluster => cluster.Query).Distinct().ToImmutableDictionary(query => query, Instances);
        Plane.Apply(new ProxySnapshot(config, Credentials, instances));
    }
}
