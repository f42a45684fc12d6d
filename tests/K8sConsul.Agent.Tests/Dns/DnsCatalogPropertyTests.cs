using System.Text.Json;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Agent.Tests.Views;
using K8sConsul.Agent.Views;
using K8sConsul.Api;
using K8sConsul.Dns;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Dns;

/// <summary>
/// Random registrations, settings and names. A server's state, a client agent's view and a server's API must each give the answer that a
/// plain model of the rules gives. The names repeat, so cached answers are compared too.
/// </summary>
public sealed class DnsCatalogPropertyTests
{
    private const int Steps = 100;
    private const int QuestionsPerStep = 6;
    private const int InstancesMax = 14;
    private const int Nodes = 5;
    private const int NamedPortOffset = 100;

    private static readonly string[] _tags = ["primary", "QA", "primary.qa", "v1.2"];
    private static readonly string[] _askedTags = ["", "", "", "primary", "qa", "primary.qa", "qa.primary", "v1.2"];
    private static readonly string[] _askedZones = ["", "", "", "a", "b", "c"];
    private static readonly RRType[] _types = [RRType.A, RRType.Aaaa, RRType.Srv];
    private static readonly string[] _statuses = ["passing", "passing", "passing", "passing", "warning", "critical"];
    private static readonly Place[] _places = [new("", ""), new("eu", "a"), new("eu", "A"), new("eu", "b"), new("us", "a"), new("", "b")];

    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task All_catalogs_give_the_answer_of_the_model(int seed)
    {
        await using OurAgent server = await OurAgent.StartAsync(string.Empty);
        await RunAsync(seed, server.Http);
    }

    [Theory]
    [CiTier]
    [InlineData(4)]
    [InlineData(5)]
    public Task A_server_of_the_previous_release_gives_the_same_answers(int seed) => RunAsync(seed, Release.Previous);

    [Theory]
    [FullTier(Part.Upgrades)]
    [InlineData(4)]
    [InlineData(5)]
    public Task A_server_of_the_release_before_rehearsals_gives_the_same_answers(int seed) => RunAsync(seed, Release.BeforeRehearsals);

    [Theory]
    [FullTier(Part.Upgrades)]
    [InlineData(4)]
    [InlineData(5)]
    public Task A_server_of_the_release_before_key_history_gives_the_same_answers(int seed) => RunAsync(seed, Release.BeforeKeyHistory);

    private static async Task RunAsync(int seed, Release release)
    {
        await using Testing.Cluster cluster = await Testing.Cluster.StartWithAsync(release.Program, servers: 1, clients: 0);
        await cluster.Servers[0].WaitUntilRegisteredAsync();
        await RunAsync(seed, cluster.Servers[0].Http);
    }

    private static async Task RunAsync(int seed, HttpClient server)
    {
        var random = new Random(seed);
        using var world = new World(server);
        Question[] questions = [.. Enumerable.Range(0, 4 * QuestionsPerStep).Select(_ => RandomQuestion(random))];
        int byPreference = 0;
        int byTags = 0;
        for (int step = 0; step < Steps; step++)
        {
            await ChangeAsync(world, random, step);
            foreach (Question question in random.GetItems(questions, QuestionsPerStep))
            {
                string expected = Model(world, world.Options, question);
                foreach ((string catalog, CatalogDns dns) in world.Catalogs)
                {
                    string actual = await dns.AskAsync(question.Name, question.Type);
                    Assert.True(expected == actual, $"seed {seed}, step {step}, {catalog}, {question}: [{actual}] instead of [{expected}]");
                }

                byPreference += expected == Model(world, world.Options with { Prefer = Prefer(DnsTier.All) }, question) ? 0 : 1;
                byTags += expected == Model(world, world.Options with { MultipleTags = false }, question) ? 0 : 1;
            }
        }

        SeedCoverage.Require(
            byPreference >= 20 && byTags >= 10,
            $"a preference changed only {byPreference} answers, and several tags {byTags}");
    }

    private static async Task ChangeAsync(World world, Random random, int step)
    {
        if (step % 5 == 0)
        {
            Place place = Pick(random, _places);
            world.Reload(new DnsOptions
            {
                NodeName = $"Node{random.Next(Nodes)}",
                Locality = new DnsLocality(place.Region, place.Zone),
                Prefer = Prefer(Pick(random, [DnsTier.Node, DnsTier.Node, DnsTier.Zone, DnsTier.Zone, DnsTier.Region, DnsTier.All])),
                MultipleTags = random.Next(4) > 0,
                OnlyPassing = random.Next(4) == 0,
            });
        }

        int id = 1 + (step < InstancesMax ? step : random.Next(InstancesMax));
        if (world.Instances.TryGetValue(id, out Instance? present) && random.Next(6) == 0)
        {
            await world.DeregisterAsync(present);
            return;
        }

        // A registration that keeps the instance may still move its node, and so the node's other instances.
        Instance instance = present is not null && random.Next(3) == 0 ? present : new Instance(id)
        {
            Tags = [.. _tags.Where(_ => random.Next(2) == 0)],
            Place = random.Next(2) == 0 ? null : Pick(random, _places),
            Status = Pick(random, _statuses),
            IsIpv6 = random.Next(4) == 0,
            HasNamedPort = random.Next(3) > 0,
        };
        await world.RegisterAsync(instance, Pick(random, _places));
    }

    private static Question RandomQuestion(Random random) =>
        new(Pick(random, _askedTags), ByPort: random.Next(5) == 0, Pick(random, _askedZones), Pick(random, _types));

    private static T Pick<T>(Random random, T[] values) => values[random.Next(values.Length)];

    private static Dictionary<string, DnsTier> Prefer(DnsTier tier) => new(StringComparer.Ordinal) { ["web"] = tier };

    private static string Model(World world, DnsOptions options, Question question)
    {
        Instance[] matching = [.. world.Instances.Values.Where(one => HasTags(one) && (!question.ByPort || one.HasNamedPort))];
        if (!matching.Any(IsHealthy))
        {
            return nameof(RCode.NameError);
        }

        foreach ((Func<Instance, bool> isInTier, double share) in Tiers(world, options, question, matching))
        {
            Instance[] healthy = [.. matching.Where(isInTier).Where(IsHealthy)];
            Instance[] shown = [.. healthy.Where(one => question.Type == RRType.Srv || one.IsIpv6 == (question.Type == RRType.Aaaa))];
            if (shown.Length > 0 && (double)healthy.Length / matching.Count(isInTier) >= share)
            {
                int offset = question is { ByPort: true, Type: RRType.Srv } ? NamedPortOffset : 0;
                return CatalogDns.Summary(shown.Select(one => one.Id + offset));
            }
        }

        return string.Empty;

        bool IsHealthy(Instance one) => one.Status == "passing" || (one.Status == "warning" && !options.OnlyPassing);

        bool HasTags(Instance one) => question.Tag.Length == 0
            || one.Tags.Any(tag => Same(tag, question.Tag))
            || (options.MultipleTags && question.Tag.Split('.').All(label => one.Tags.Any(tag => Same(tag, label))));
    }

    private static IEnumerable<(Func<Instance, bool> IsInTier, double Share)> Tiers(
        World world, DnsOptions options, Question question, Instance[] matching)
    {
        if (question.Zone.Length > 0)
        {
            Place[] inZone = [.. matching.Select(world.PlaceOf).Where(place => Same(place.Zone, question.Zone))];
            yield return (one => inZone.Contains(world.PlaceOf(one)), 0.7);
            yield return (one => inZone.Any(place => place.Region.Length > 0 && place.Region == world.PlaceOf(one).Region), 0.7);
        }
        else
        {
            (string region, string zone) = options.Locality;
            DnsTier nearest = options.Prefer["web"];
            yield return (one => nearest == DnsTier.Node && Same(one.Node, options.NodeName), 0);
            yield return (one => nearest <= DnsTier.Zone && zone.Length > 0 && IsIn(one, region, zone), 0.7);
            yield return (one => nearest <= DnsTier.Region && region.Length > 0 && world.PlaceOf(one).Region == region, 0.7);
        }

        yield return (static _ => true, 0);

        bool IsIn(Instance one, string region, string zone) => world.PlaceOf(one).Region == region && Same(world.PlaceOf(one).Zone, zone);
    }

    private static bool Same(string left, string right) => string.Equals(left, right, StringComparison.OrdinalIgnoreCase);

    private sealed record Place(string Region, string Zone);

    private sealed record Question(string Tag, bool ByPort, string Zone, RRType Type)
    {
        public string Name =>
            (Tag.Length > 0 ? Tag + "." : "") + (ByPort ? "grpc.port." : "") + "web.service" + (Zone.Length > 0 ? $".{Zone}.zone" : "");
    }

    /// <param name="Id">Also its default port, and the last byte of its address.</param>
    private sealed record Instance(int Id)
    {
        public required string[] Tags { get; init; }

        public required Place? Place { get; init; }

        public required string Status { get; init; }

        public required bool IsIpv6 { get; init; }

        public required bool HasNamedPort { get; init; }

        public string Name => $"web{Id}";

        public string Node => $"node{Id % Nodes}";

        public string Address => IsIpv6 ? $"fd00::{Id:x}" : $"10.0.0.{Id}";

        public NamedPort[] Ports => HasNamedPort ? [new("http", Id, Default: true), new("grpc", Id + NamedPortOffset, Default: false)] : [];
    }

    /// <summary>The same catalog three times: in a replica with a view of it, in a server behind its API, and for the model.</summary>
    private sealed class World : IDisposable
    {
        private const string NodeAddress = "10.9.9.9";

        private readonly Dictionary<string, Place> _nodePlaces = new(StringComparer.Ordinal);
        private readonly HttpClient _server;
        private readonly TestReplica _replica;
        private readonly TestLink _link;

        public World(HttpClient server)
        {
            _server = server;
            var time = new ManualTime();
            var views = new ViewStore(new ViewOptions(), time);
            _replica = new TestReplica(time);
            _link = new TestLink(views, _replica);

            var failing = new InMemoryDnsCatalog { Fault = DnsLookupStatus.Failed };
            var rights = new DnsAuthorizer(_replica.Authorities, static () => TestReplica.Token, time);
            var store = new StoreDnsCatalog(_replica.Store, rights, static () => default, "dc1", failing);
            var view = new ViewDnsCatalog(views, static () => TestReplica.Token, "dc1", failing);
            var rpc = new RpcDnsCatalog(new HttpCluster(server), static () => new ApiSource("n", "dc1", ""), static () => "", "dc1");
            Catalogs =
            [
                ("state", new CatalogDns(store, Options)),
                ("view", new CatalogDns(view, Options, () => _link.Sync())),
                ("RPC", new CatalogDns(rpc, Options)),
            ];
        }

        public (string Name, CatalogDns Dns)[] Catalogs { get; }

        public DnsOptions Options { get; private set; } = new();

        public SortedDictionary<int, Instance> Instances { get; } = [];

        public Place PlaceOf(Instance instance) => instance.Place is null or ("", "") ? _nodePlaces[instance.Node] : instance.Place;

        public void Reload(DnsOptions options)
        {
            Options = options;
            foreach ((_, CatalogDns dns) in Catalogs)
            {
                dns.Reload(options);
            }
        }

        public Task RegisterAsync(Instance instance, Place nodePlace)
        {
            Instances[instance.Id] = instance;
            _nodePlaces[instance.Node] = nodePlace;
            (string node, string id) = (instance.Node, instance.Name);
            _replica.Apply(new RegisterCommand
            {
                Node = new NodeRecord { Node = node, Address = NodeAddress, Datacenter = "dc1", Locality = RecordOf(nodePlace) },
                Service = new ServiceRecord
                {
                    Node = node,
                    Id = id,
                    Service = "web",
                    Address = instance.Address,
                    Port = instance.Id,
                    Ports = instance.Ports,
                    Tags = instance.Tags,
                    Locality = RecordOf(instance.Place),
                },
                Checks = [new CheckRecord { Node = node, CheckId = id, ServiceId = id, Status = instance.Status }],
            });
            return PutAsync("register", new
            {
                Node = node,
                Address = NodeAddress,
                Locality = nodePlace,
                Service = new
                {
                    ID = id,
                    Service = "web",
                    instance.Address,
                    Port = instance.HasNamedPort ? 0 : instance.Id,
                    instance.Ports,
                    instance.Tags,
                    Locality = instance.Place,
                },
                Check = new { CheckID = id, Name = id, ServiceID = id, instance.Status },
            });
        }

        public Task DeregisterAsync(Instance instance)
        {
            Instances.Remove(instance.Id);
            _replica.Apply(new DeregisterCommand(instance.Node, instance.Name, string.Empty));
            return PutAsync("deregister", new { instance.Node, ServiceID = instance.Name });
        }

        public void Dispose() => _link.Dispose();

        private static LocalityRecord? RecordOf(Place? place) =>
            place is null ? null : new LocalityRecord { Region = place.Region, Zone = place.Zone };

        private async Task PutAsync(string operation, object value)
        {
            using var body = new StringContent(JsonSerializer.Serialize(value));
            using HttpResponseMessage response = await _server.PutAsync("/v1/catalog/" + operation, body);
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    /// <summary>An agent forwards requests whole, so a server's HTTP port gives the responses that its RPC port does.</summary>
    private sealed class HttpCluster(HttpClient server) : IClusterApi
    {
        public async ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken) =>
            ApiResponse.Text(200, await server.GetStringAsync($"{request.Path}?{request.Query.Encode()}", cancellationToken));
    }
}
