using K8sConsul.Gossip;
using K8sConsul.Mesh;
using K8sConsul.Server.Summaries;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Catalog;

/// <summary>The intention of each edge in a topology is the one that a search through the destination's intentions finds.</summary>
public sealed class TopologyModelTests
{
    private static readonly string[] _services = ["api", "db", "web"];
    private static readonly string[] _names = [.. _services, "Web", MeshNames.Wildcard];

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
