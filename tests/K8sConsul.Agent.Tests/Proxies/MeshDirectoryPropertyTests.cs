using System.Text;
using K8sConsul.Agent.Proxies;
using K8sConsul.Agent.Tests.Views;
using K8sConsul.Mesh;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>Under random writes, a feed from the shared directory equals that from a server's list, and its changes add up to it.</summary>
public sealed class MeshDirectoryPropertyTests
{
    private const string Restricted = "restricted";

    [Theory]
    [SearchedData(1)]
    [CiTierData(2)]
    [CiTierData(3)]
    [CiTierData(4)]
    public async Task The_directory_gives_the_feed_of_the_list_and_changes_give_the_whole_feed(int seed)
    {
        using var rig = new FeedRig();
        var writes = new Writes(seed);
        rig.Server.Apply(Writes.RulesHiding("api"));
        rig.Server.Apply(new AclSetCommand(new TokenRecord { AccessorId = "b", SecretId = Restricted, Policies = [new("b", "b")] }));
        Caller[] callers = Callers();
        var last = new (EncodedFeed Encoded, ProxyFeed AtProxy)?[callers.Length];
        int fromDirectory = 0;
        for (int step = 0; step < 250; step++)
        {
            rig.Server.Apply(Writes.At(step) ?? writes.Next());
            foreach ((int at, Caller caller) in callers.Index())
            {
                ProxyQuery query = FeedRig.QueryOf(caller.Proxy, caller.Policy) with { Format = caller.Format };
                rig.Sync(query, caller.Token);
                ProxyInputs inputs = await rig.ReadViewsAsync(query, caller.Token).InTimeAsync();
                EncodedFeed feed = rig.Build(caller.Proxy, inputs, caller.Merges);
                ProxyInputs listing = await rig.ForwardAsync(query, caller.Token);
                EncodedFeed listed = rig.Build(caller.Proxy, listing, caller.Merges);
                ProxyFeed whole = FeedRig.Parse(feed);
                AssertSame(FeedRig.Parse(listed), whole, $"seed {seed}, step {step}, caller {at}");
                AssertAsIfCompiledAlone(listed, caller, listing);
                if (inputs.RefersToDirectory)
                {
                    // A proxy would be reconfigured without end if the ways to do without the directory differed.
                    Assert.Equal(feed.Hash, rig.Build(caller.Proxy, inputs.With(directory: null, listing), caller.Merges).Hash);
                    Assert.Equal(feed.Hash, rig.Build(caller.Proxy, inputs.With(directory: null, listing: null), caller.Merges, feed).Hash);
                }

                ProxyFeed applied = FeedChanges.Apply(last[at]?.AtProxy, FeedRig.Parse(feed, last[at]?.Encoded));
                AssertSame(whole, applied, $"changes of seed {seed}, step {step}, caller {at}");
                last[at] = (feed, applied);
                fromDirectory += inputs.Directory is null ? 0 : 1;
            }
        }

        Assert.InRange(fromDirectory, 250, 250 * callers.Length);
    }

    /// <summary>Compiles each implicit upstream from all inputs of its caller, and shares nothing.</summary>
    private static void AssertAsIfCompiledAlone(EncodedFeed feed, Caller caller, ProxyInputs inputs)
    {
        CentralConfig? central = caller.Merges ? inputs.ToCentralConfig() : null;
        var compiler = new UpstreamCompiler("dc1", "example.consul");
        foreach (ProxyInput input in inputs.Upstreams)
        {
            UpstreamRecord upstream = FeedRecords.ImplicitUpstream(input.Service);
            UpstreamDefinition definition = FeedRecords.Of(central?.Merge(caller.Proxy, upstream) ?? upstream);
            if (feed.Upstreams.All.FirstOrDefault(other => other.Key == input.Key) is { } item)
            {
                Assert.Equal(MeshJson.Serialize(compiler.Compile(definition, input, inputs.Entries)), item.ToJson());
            }
        }
    }

    private static void AssertSame(ProxyFeed expected, ProxyFeed actual, string place)
    {
        string wanted = TextOf(expected);
        string found = TextOf(actual);
        if (wanted != found)
        {
            int shown = Math.Max(wanted.AsSpan().CommonPrefixLength(found) - 100, 0);
            Assert.Fail($"{place}:\nexpected {wanted[shown..]}\nactual {found[shown..]}");
        }

        // The hash comes last, so that a failure shows the member that differs.
        static string TextOf(ProxyFeed feed) => Encoding.UTF8.GetString(MeshJson.Serialize(feed with { Hash = string.Empty })) + feed.Hash;
    }

    /// <summary>They have more profiles than the agent keeps the JSON for.</summary>
    private static Caller[] Callers()
    {
        ServiceRecord db = FeedRig.Sidecar("db");
        return
        [
            new(FeedRig.Sidecar("web")),
            new(FeedRig.Sidecar("web")) { Token = Restricted },
            new(FeedRig.Sidecar("web")) { Policy = "deny" },
            new(FeedRig.Sidecar("web")) { Merges = false },
            new(FeedRig.Sidecar("web")) { Format = FormatVersions.Unstated },
            new(FeedRig.Sidecar("web", Upstream("db"), Upstream("api") with { Datacenter = "dc2" })) { Token = Restricted },
            new(FeedRig.Sidecar("db", Upstream("api"), Upstream("a b") with { Datacenter = "dc2" }, Upstream("api"))),
            new(db with { Proxy = db.Proxy! with { MeshGateway = new() { Mode = "remote" } } }),
            new(db with { Proxy = db.Proxy! with { Mode = string.Empty, MeshGateway = new() { Mode = "none" } } }),
            new(ServiceRecord.Empty with { Kind = ServiceKinds.IngressGateway, Service = "web" }),
            new(ServiceRecord.Empty with { Kind = ServiceKinds.MeshGateway, Service = "web" }),
        ];

        static UpstreamRecord Upstream(string name) => new() { DestinationType = "service", DestinationName = name, LocalBindPort = 1 };
    }

    private sealed record Caller(ServiceRecord Proxy)
    {
        public string Token { get; init; } = TestReplica.Token;

        public string Policy { get; init; } = "allow";

        public bool Merges { get; init; } = true;

        public FormatVersion Format { get; init; } = FormatVersions.Current;
    }

    /// <summary>Adds to <see cref="RandomMesh"/> what differs between callers: settings for upstreams, frontends, peers, ACLs.</summary>
    private sealed class Writes(int seed)
    {
        private readonly RandomMesh _mesh = new(seed);
        private readonly Random _random = new(seed);

        public static StateCommand RulesHiding(string service) => new AclSetCommand(
            new PolicyRecord { Id = "b", Name = "b", Rules = $$"""{{TestReplica.ReadAll}} service "{{service}}" { policy = "deny" }""" });

        public static StateCommand? At(int step) => step switch
        {
            40 => Peering("east"),
            60 => Peering("west"),
            80 => new ConfigEntryCommand([]) { ActivatesLinkedAddresses = true },
            _ => null,
        };

        public StateCommand Next() => _random.Next(16) switch
        {
            0 => RulesHiding(Pick("db", "api", "a b", "Web")),
            1 or 2 => Frontend(),
            < 7 => new ConfigEntryCommand([new(Entry().Normalize())]),
            _ => _mesh.Next(),
        };

        private static PeeringCommand Peering(string name) => new(
            IsDeletion: false, new PeeringRecord { Name = name, State = PeeringState.Active, PeerTrustDomain = name }, ExpectedIndex: 0);

        private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];

        private RegisterCommand Frontend() => new()
        {
            Node = new NodeRecord { Node = "n1", Address = "10.0.0.1" },
            Service = FeedRig.Sidecar(Pick(RandomMesh.Names)) with
            {
                TaggedAddresses = [new($"virtual:{Pick("10.96.1.1", "10.96.1.2")}:80", "10.0.0.1", 8080)],
            },
        };

        private ConfigEntry Entry() => _random.Next(5) switch
        {
            0 => new ProxyDefaultsEntry
            {
                Name = ProxyDefaultsEntry.EntryName,
                Config = new Dictionary<string, object?>(StringComparer.Ordinal) { ["protocol"] = Pick("tcp", "http") },
                MeshGateway = new() { Mode = Pick(string.Empty, "local") },
            },
            1 => new ServiceResolverEntry { Name = Pick(RandomMesh.Names), Redirect = new() { Peer = Pick("east", "west") } },
            2 => new ServiceResolverEntry { Name = Pick(RandomMesh.Names), Redirect = new() { Datacenter = "dc2" } },
            _ => new ServiceDefaultsEntry
            {
                Name = Pick("web", "db"),
                Protocol = Pick(string.Empty, "http", "grpc"),
                MeshGateway = new() { Mode = Pick(string.Empty, "remote") },
                UpstreamConfig = new()
                {
                    Defaults = Settings(string.Empty),
                    Overrides = [Settings(Pick(RandomMesh.Names)) with { Peer = Pick(string.Empty, string.Empty, "east") }],
                },
            },
        };

        private UpstreamConfig Settings(string name) => new()
        {
            Name = name,
            Protocol = Pick(string.Empty, string.Empty, "tcp"),
            ConnectTimeoutMs = _random.Next(3),
            Limits = _random.Next(2) == 0 ? null : new() { MaxConnections = 5 },
            MeshGateway = new() { Mode = Pick(string.Empty, "local") },
        };
    }
}
