using K8sConsul.Gossip;
using K8sConsul.Mesh;
using K8sConsul.Server.Summaries;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Catalog;

/// <summary>A topology reads only what concerns its service. It must equal the result of a search through everything.</summary>
public sealed class TopologyModelTests
{
    private static readonly string[] _services = ["api", "db", "web"];
    private static readonly string[] _names = [.. _services, "Web", MeshNames.Wildcard];

    /// <summary>In ordinal order, like the edges of a topology.</summary>
    private static readonly string[] _callers = ["Web", "api", "db", "ingress", "web"];

    [Fact]
    [Searched]
    public void Each_edge_has_the_first_intention_that_matches_its_caller()
    {
        var log = new StoreLog();
        foreach (string service in _services)
        {
            log.Apply(SidecarCallingAll(service));
        }

        var random = new SeededRandom((ulong)FreshSeed.Or(1));
        for (int step = 0; step < 300; step++)
        {
            log.Apply(new ConfigEntryCommand([new ConfigEntryChange(RandomEntry(random))]));
            StateSnapshot state = log.Store.Current;
            var topology = new ServiceTopology(state, "dc1", allowsByDefault: true);
            TopologyEdge[] edges = [.. _services.SelectMany(service => topology.UpstreamsOf(service).Concat(topology.CallersOf(service)))];

            Assert.InRange(edges.Length, 2 * _services.Length * _services.Length, int.MaxValue);
            Assert.All(edges, edge => Assert.Equal(
                state.IntentionsTo(edge.Destination).Intentions.FirstOrDefault(it => it.MatchesSource(edge.Caller))?.Describe(),
                edge.Intention?.Describe()));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Searched]
    public void The_edges_are_those_that_a_search_through_all_pairs_finds(bool allowsByDefault)
    {
        var log = new StoreLog();
        var random = new SeededRandom((ulong)FreshSeed.Or(1));
        HashSet<string> sources = [];
        for (int step = 0; step < 400; step++)
        {
            ConfigEntry entry = random.Next(2) == 0 ? RandomEntry(random) : RandomWay(random);
            log.Apply(new ConfigEntryCommand([new ConfigEntryChange(entry, IsDeletion: random.Next(3) == 0)]));
            log.Apply(RandomInstance(random));
            StateSnapshot state = log.Store.Current;
            var topology = new ServiceTopology(state, "dc1", allowsByDefault);
            (string Caller, string Destination, string Source)[] expected = [.. SearchEdges(state, allowsByDefault)];
            sources.UnionWith(expected.Select(edge => edge.Source));

            Assert.All(_callers, service =>
            {
                Assert.Equal(expected.Where(edge => edge.Caller == service), topology.UpstreamsOf(service).Select(Describe));
                Assert.Equal(expected.Where(edge => edge.Destination == service), topology.CallersOf(service).Select(Describe));
            });
        }

        Assert.Equal(allowsByDefault ? 4 : 3, sources.Count);

        static (string, string, string) Describe(TopologyEdge edge) => (edge.Caller, edge.Destination, edge.Source);
    }

    private static IEnumerable<(string, string, string)> SearchEdges(StateSnapshot state, bool allowsByDefault)
    {
        IConfigEntries entries = state.ConfigEntryView();
        ServiceRecord[] instances = [.. state.ServiceList().Services];
        string[] inMesh = [.. instances.Select(instance => instance.MeshName).OfType<string>(), .. ServicesOf("terminating")];
        foreach (string caller in _callers)
        {
            ProxyRecord[] proxies = [.. instances.Where(it => it.MeshName == caller).Select(it => it.Proxy).OfType<ProxyRecord>()];
            bool isTransparent = proxies.Any(proxy => ServiceTopology.IsTransparent(caller, proxy.Mode, entries));
            IEnumerable<string> upstreams = proxies.SelectMany(proxy => proxy.Upstreams)
                .Where(upstream => upstream.Datacenter != "dc2")
                .Select(upstream => upstream.DestinationName);
            string[] declared = [.. upstreams.Concat(ServicesOf(caller)).SelectMany(TargetsOf)];
            foreach (string destination in _callers)
            {
                Intention? first = state.IntentionsTo(destination).Intentions.FirstOrDefault(it => it.MatchesSource(caller));
                bool isAllowed = first is null ? allowsByDefault : first.Action == Intention.Allow;
                if (declared.Contains(destination))
                {
                    yield return (caller, destination, "proxy-registration");
                }
                else if (first is { SourceName: not MeshNames.Wildcard, DestinationName: not MeshNames.Wildcard })
                {
                    yield return (caller, destination, ServiceTopology.SpecificIntention);
                }
                else if (isAllowed && isTransparent && caller != destination && inMesh.Contains(destination))
                {
                    yield return (caller, destination, first is null ? "default-allow" : "wildcard-intention");
                }
            }
        }

        IEnumerable<string> ServicesOf(string gateway) => state.GatewayServices(gateway).Services.Select(link => link.Service);

        IEnumerable<string> TargetsOf(string upstream) =>
            ChainCompiler.TryCompile(entries, new(upstream, "dc1", "consul"), out DiscoveryChain? chain, out _)
                ? chain.Targets.Values.Where(target => target.Datacenter == "dc1").Select(target => target.Service)
                : [upstream];
    }

    /// <summary>An entry that leads calls to another service, or makes proxies transparent.</summary>
    private static ConfigEntry RandomWay(SeededRandom random)
    {
        string name = Pick(random, [.. _services, "Web"]);
        string mode = Pick(random, "", "direct", "transparent");
        return random.Next(5) switch
        {
            0 => new ProxyDefaultsEntry { Name = ProxyDefaultsEntry.EntryName, Mode = mode },
            1 => new ServiceDefaultsEntry { Name = name, Mode = mode },
            2 => new ServiceResolverEntry
            {
                Name = name,
                Redirect = new() { Service = Pick(random, _services), Datacenter = Pick(random, "", "", "dc2") },
            },
            3 => new TerminatingGatewayEntry { Name = "terminating", Services = [new() { Name = Pick(random, _names) }] },
            _ => new IngressGatewayEntry
            {
                Name = "ingress",
                Listeners = [new() { Port = 1, Protocol = "tcp", Services = [new() { Name = Pick(random, _names) }] }],
            },
        };
    }

    /// <summary>Replaces one of a few instances by a sidecar, a native instance or an ordinary one.</summary>
    private static RegisterCommand RandomInstance(SeededRandom random)
    {
        string name = Pick(random, [.. _services, "Web"]);
        RegisterCommand command = SidecarCallingAll(name);
        ServiceRecord sidecar = command.Service! with { Id = $"instance-{random.Next(4)}" };
        UpstreamRecord upstream = UpstreamOf(Pick(random, _services)) with { Datacenter = Pick(random, "", "dc1", "dc2") };
        return command with
        {
            Service = random.Next(3) == 0
                ? new ServiceRecord { Node = "n", Id = sidecar.Id, Service = name, ConnectNative = random.Next(2) == 0 }
                : sidecar with { Proxy = sidecar.Proxy! with { Mode = Pick(random, "", "direct", "transparent"), Upstreams = [upstream] } },
        };
    }

    private static string Pick(SeededRandom random, params string[] choices) => choices[random.Next(choices.Length)];

    private static RegisterCommand SidecarCallingAll(string service) => new()
    {
        Node = new NodeRecord { Node = "n", Address = "10.0.0.1" },
        Service = new ServiceRecord
        {
            Node = "n",
            Id = service + "-proxy",
            Service = service + "-proxy",
            Kind = ServiceKinds.Sidecar,
            Proxy = new() { DestinationServiceName = service, Upstreams = [.. _services.Select(UpstreamOf)] },
        },
    };

    private static UpstreamRecord UpstreamOf(string service) => new() { DestinationType = "service", DestinationName = service };

    /// <summary>An extension that the proxy cannot run replaces the intentions of its service with a denial.</summary>
    private static ConfigEntry RandomEntry(SeededRandom random)
    {
        string name = _names[random.Next(_names.Length)];
        if (name != MeshNames.Wildcard && random.Next(5) == 0)
        {
            return new ServiceDefaultsEntry { Name = name, EnvoyExtensions = random.Next(4) == 0 ? [new() { Name = "builtin/lua" }] : [] };
        }

        IEnumerable<IntentionSource> sources = Enumerable.Range(0, random.Next(4)).Select(_ => new IntentionSource
        {
            Name = _names[random.Next(_names.Length)],
            Peer = random.Next(4) == 0 ? "peer" : string.Empty,
            Action = random.Next(2) == 0 ? Intention.Allow : Intention.Deny,
        });
        return new ServiceIntentionsEntry { Name = name, Sources = [.. sources] };
    }
}
