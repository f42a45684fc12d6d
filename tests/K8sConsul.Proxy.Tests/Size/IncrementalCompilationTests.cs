using System.Collections.Immutable;
using System.Net;
using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Gateways.Mesh;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests.Size;

/// <summary>Applies random changes to a mesh whose addresses and names often collide, and compares with a whole compilation.</summary>
public sealed class IncrementalCompilationTests : MeshTest
{
    private const int Steps = 40;
    private const int Names = 70;
    private const int Addresses = 60;

    public static TheoryData<int> Seeds => [2, 3, 4, 5, 6, 617416500];

    [Theory]
    [SearchedData(1)]
    [MemberData(nameof(Seeds))]
    public void A_transparent_proxy_routes_and_watches_as_after_a_whole_compilation(int seed)
    {
        var random = new Random(seed);
        var mesh = new ScriptedMesh();
        List<FeedUpstream> upstreams = [.. Enumerable.Range(0, InitialCount(seed)).Select(_ => RandomUpstream(random))];
        Dictionary<string, string> meta = [];
        ProxyConfig? previous = null;
        HashSet<string> previousWarnings = [];
        for (int step = 0; step < Steps; step++)
        {
            Mutate(upstreams, random, () => RandomUpstream(random));
            if (random.Next(10) == 0)
            {
                meta = new() { [PodMeta.ClusterId] = Pick(random, "east", "west"), [PodMeta.Node] = Pick(random, "a", "b") };
            }

            ProxyFeed feed = ScriptedMesh.Transparent(15001, upstreams);
            feed = feed with { Service = feed.Service with { Meta = meta } };
            ProxyConfig config = mesh.Receive(mesh.Encode(feed, isWhole: random.Next(6) == 0));
            var whole = new WholeDestinations(feed);

            AssertSameRoutes(whole, config);
            Assert.Equal(Sorted(whole.Clusters), Sorted(config.Clusters));
            InstanceQuery[] queries = [.. whole.Clusters.SelectMany(cluster => cluster.Queries).Distinct()];
            Assert.Equal(Sorted(queries.Except(whole.OnDemand)), Sorted(queries.Where(config.Clusters.IsEager)));
            Assert.Equal(Sorted(whole.Warnings), Sorted(config.AllWarnings));
            Assert.Equal(Sorted(whole.Warnings.Except(previousWarnings)), Sorted(config.WarningsSince(previous)));
            previous = config;
            previousWarnings = whole.Warnings;
        }
    }

    /// <summary>Some configurations are skipped, as those are that arrive before the certificates.</summary>
    [Theory]
    [SearchedData(1)]
    [MemberData(nameof(Seeds))]
    public void All_clusters_of_a_watched_query_are_live_and_those_that_stay_are_kept(int seed)
    {
        var random = new Random(seed);
        var mesh = new ScriptedMesh();
        List<FeedUpstream> upstreams = [.. Enumerable.Range(0, InitialCount(seed)).Select(_ => RandomUpstream(random))];
        var snapshot = new ProxySnapshot(Compile(), Web.Credentials, []);
        var set = new ClusterSet(new ServiceContext(Runtime, snapshot, JobBoard.Unread()));
        for (int step = 0; step < Steps; step++)
        {
            for (int count = random.Next(3); count > 0; count--)
            {
                Mutate(upstreams, random, () => RandomUpstream(random));
                snapshot = snapshot with { Config = Compile() };
            }

            ClusterConfig[] all = [.. snapshot.Config.Clusters];
            InstanceQuery[] answered = [.. Pick(random, all).Queries];
            var instances = snapshot.Instances.SetItems(answered.ToImmutableDictionary(query => query, OneInstance));
            snapshot = snapshot with { Instances = instances, Changes = new InstanceChanges(snapshot.Instances, instances, answered) };
            Upstreams.Cluster[] before = [.. set.Current.All];
            set.Update(snapshot);
            Upstreams.Cluster called = set.Current[Pick(random, all)];

            Assert.Contains(called, set.Current.All);
            Assert.Subset(all.ToHashSet(), set.Current.All.Select(cluster => cluster.Config).ToHashSet());
            Assert.All(before.Where(cluster => all.Contains(cluster.Config)), kept => Assert.Same(kept, set.Current.Find(kept.Config)));
            Assert.All(
                all.Where(cluster => cluster.Queries.All(instances.ContainsKey)),
                cluster => Assert.Same(instances[cluster.Query], set.Current.Find(cluster)?.Catalog));
        }

        set.Retire();

        ProxyConfig Compile() => mesh.Receive(mesh.Encode(ScriptedMesh.Transparent(15001, upstreams)));

        static IReadOnlyList<CatalogInstance> OneInstance(InstanceQuery query) =>
            [new CatalogInstance(new InstanceAddress(new IPEndPoint(IPAddress.Loopback, 1), query.Name, query.Datacenter))];
    }

    [Theory]
    [SearchedData(1)]
    [MemberData(nameof(Seeds))]
    public void A_mesh_gateway_routes_as_after_a_whole_compilation(int seed)
    {
        string[] names = ["a", "A", "b", "c", "d", "v1.a", "v1.b", "v2.c"];
        var random = new Random(seed);
        var mesh = new ScriptedMesh();
        SortedDictionary<string, FeedGatewayService> services = new(StringComparer.Ordinal);
        IReadOnlyList<FeedPeer> peers = [];
        for (int step = 0; step < Steps; step++)
        {
            string name = Pick(random, names);
            Dictionary<string, ResolverSubset> subsets = new() { [Pick(random, "v1", "v2")] = new() { Filter = $"filter {step}" } };
            services[name] = new FeedGatewayService { Name = name, Subsets = subsets };
            services.Remove(Pick(random, [.. names, .. names.Select(other => "no " + other)]));
            if (random.Next(4) == 0)
            {
                string[] exports = [.. names.Where(_ => random.Next(2) == 0)];
                peers = random.Next(4) == 0 ? [] : [new FeedPeer { Name = Pick(random, "p", "q"), TrustDomain = "p", Exports = exports }];
            }

            ProxyFeed feed = ScriptedMesh.Gateway(8443, services.Values) with { Peers = peers };
            feed = feed with { MeshGateway = feed.MeshGateway! with { Datacenters = step / 10 % 2 == 0 ? ["dc2"] : [] } };
            ProxyConfig config = mesh.Receive(mesh.Encode(feed, isWhole: random.Next(6) == 0));
            ProxyConfig whole = ConfigCompiler.Compile(feed);

            Assert.Equal(Targets(whole), Targets(config));
            Assert.Equal(Sorted(whole.Clusters), Sorted(config.Clusters));
            Assert.Equal(Sorted(whole.AllWarnings), Sorted(config.AllWarnings));
        }

        IEnumerable<SniTarget?> Targets(ProxyConfig config) =>
            from name in names
            from serverName in (string[])
            [
                SniNames.Service(name, string.Empty, "dc1", TestCa.TrustDomain),
                SniNames.Service(name, "v1", "dc1", TestCa.TrustDomain),
                SniNames.Service(name, string.Empty, "dc2", TestCa.TrustDomain),
                SniNames.Peered(name, "p", TestCa.TrustDomain),
                SniNames.Peered(name, "q", TestCa.TrustDomain),
            ]
            select ((MeshListenerConfig)config.Listeners[0]).Table.Find(serverName);
    }

    [Fact]
    public void A_destination_with_an_invalid_chain_keeps_its_address()
    {
        FeedUpstream shop = ScriptedMesh.Shop(1);
        DiscoveryChain chain = shop.Chain! with { Nodes = shop.Chain.Nodes.ToDictionary(it => it.Key, _ => new ChainNode()) };

        ProxyConfig config = ConfigCompiler.Compile(ScriptedMesh.Transparent(15001, [shop with { Chain = chain }]));

        Split split = TableOf(config).Find(IPEndPoint.Parse("10.96.0.1:80"))!.Upstreams.Single().Routes.Single().Splits.Single();
        Assert.Empty(split.Clusters);
        Assert.EndsWith("is not a resolver", Assert.Single(config.AllWarnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{'Upstreams':[{'Upstream':{}},")]
    [InlineData("{'Upstreams':[7]}")]
    [InlineData("{'Changes':{'Since':'other'},'Upstreams':[]}")]
    [InlineData("{'Changes':{'Since':'1','Upstreams':[{'At':2,'Removed':1}]},'Upstreams':[]}")]
    public void A_malformed_response_is_refused_and_a_whole_feed_can_follow(string json)
    {
        var mesh = new ScriptedMesh();
        mesh.Receive(mesh.Encode(ScriptedMesh.Transparent(15001, [ScriptedMesh.Shop(1)])));
        string service = "{'Service':{'Kind':'connect-proxy','Proxy':{'Mode':'transparent'}},";

        Assert.Throws<MeshFormatException>(() => mesh.Receive(Encoding.UTF8.GetBytes((service + json[1..]).Replace('\'', '"'))));

        ProxyConfig config = mesh.Receive(mesh.Encode(ScriptedMesh.Transparent(15001, [ScriptedMesh.Shop(2)]), isWhole: true));
        Assert.Equal(["shop-2"], config.Clusters.Queries.Select(query => query.Name));
    }

    /// <summary>No response has the same array twice. It only makes the compiler fail after it has begun to replace its groups.</summary>
    [Fact]
    public void A_compilation_that_fails_halfway_loses_no_address_of_the_next_feed()
    {
        var compilers = new MeshCompilers();
        byte[] shop = MeshJson.Serialize(ScriptedMesh.Shop(1));
        ProxyFeed feed = ScriptedMesh.Transparent(15001, []);
        ProxyFeed broken = feed with { Upstreams = new PackedUpstreams([shop, shop]) };
        Assert.Throws<ArgumentException>(() => ConfigCompiler.Compile(broken, compilers));

        ProxyConfig config = ConfigCompiler.Compile(feed with { Upstreams = new PackedUpstreams([shop]) }, compilers);

        Assert.NotNull(TableOf(config).Find(IPEndPoint.Parse("10.96.0.1:80")));
    }

    /// <summary>The seeds 1 to 6 give 20 to 120 upstreams, and larger ones repeat those sizes.</summary>
    private static int InitialCount(int seed) => (((seed + 5) % 6) + 1) * 20;

    private static DestinationTable TableOf(ProxyConfig config) =>
        config.Listeners.OfType<TransparentListenerConfig>().First().Destinations;

    private static void AssertSameRoutes(WholeDestinations whole, ProxyConfig config)
    {
        DestinationTable table = TableOf(config);
        IPEndPoint[] dialed = [.. Enumerable.Range(0, Addresses * 3).Select(i => IPEndPoint.Parse($"10.0.0.{i / 3}:{80 + (i % 3)}"))];
        Assert.Equal(dialed.Select(at => Describe(whole.Find(at))), dialed.Select(at => Describe(table.Find(at))));
        Assert.Equal(whole.Egress.Descriptions, table.Egress.Descriptions);
        Assert.Equal(
            whole.Listeners.Select(Describe), config.Listeners.OfType<UpstreamListenerConfig>().Select(it => Describe(it.Upstream)));
    }

    private static string Describe(Destination? destination) =>
        destination is null ? "plain text" : $"{destination.IsSticky} {string.Join(" or ", destination.Upstreams.Select(Describe))}";

    private static string Describe(RouteTable table) =>
        $"{table.Name}: {string.Join(", ", table.Routes.SelectMany(it => it.Splits).SelectMany(it => it.Clusters).Select(Describe))}";

    private static string Describe(ClusterConfig it) =>
        $"{it.Query.Name} {it.Query.Datacenter} {it.Query.Peer} {it.Query.Filter} {it.Sni} {it.Selection} {it.DialedDirectly} {it.Label}";

    private static string[] Sorted(IEnumerable<ClusterConfig> clusters) => Sorted(clusters.Select(Describe));

    private static string[] Sorted(IEnumerable<InstanceQuery> queries) => Sorted(queries.Select(query => query.ToString()));

    private static string[] Sorted(IEnumerable<string> texts) => [.. texts.Order(StringComparer.Ordinal)];

    private static T Pick<T>(Random random, params T[] choices) => choices[random.Next(choices.Length)];

    private static void Mutate<T>(List<T> items, Random random, Func<T> create)
    {
        for (int count = random.Next(4); count > 0 && items.Count > 10; count--)
        {
            items.RemoveAt(random.Next(items.Count));
        }

        for (int count = random.Next(4); count > 0; count--)
        {
            items.Insert(random.Next(items.Count + 1), create());
        }
    }

    private static FeedUpstream RandomUpstream(Random random)
    {
        string name = $"s{random.Next(Names)}";
        string resolver = $"{{'Kind':'service-resolver','Name':'{name}',";
        string defaults = $"{{'Kind':'service-defaults','Name':'{name}',";
        FeedUpstream upstream = random.Next(16) switch
        {
            0 => ScriptedMesh.Upstream(name, resolver + $"'Failover':{{'*':{{'Service':'t{random.Next(3)}'}}}}}}"),
            1 when name != "s0" => ScriptedMesh.Upstream(name, resolver + "'Redirect':{'Service':'s0'}}"),
            2 => ScriptedMesh.Upstream(name, resolver + "'Redirect':{'Datacenter':'dc2'}}", defaults + "'MeshGateway':{'Mode':'local'}}"),
            3 => ScriptedMesh.Upstream(name, defaults + "'TransparentProxy':{'DialedDirectly':true}}"),
            4 => ScriptedMesh.Upstream(name) with { Destination = new() { Addresses = [$"h{random.Next(3)}.example"], Port = 443 } },
            5 => ScriptedMesh.Upstream(name) with { Chain = null, Error = "denied" },
            _ => ScriptedMesh.Upstream(name),
        };
        return upstream with
        {
            Upstream = upstream.Upstream with { LocalBindSocketPath = random.Next(20) == 0 ? $"/run/{random.Next()}" : string.Empty },
            VirtualIps = [.. Enumerable.Range(0, random.Next(3)).Select(_ => random.Next(30) == 0 ? "invalid" : Address())],
            Frontends = [.. Enumerable.Range(0, random.Next(2) * random.Next(3)).Select(_ => Frontend())],
        };

        string Address() => $"10.0.0.{random.Next(Addresses)}";

        string Frontend() => random.Next(12) == 0
            ? Pick(random, "0.0.0.0:0,headless", $"{Address()}:80,headless")
            : $"{Address()}:{Pick(random, 80, 81)},cluster={Pick(random, "east", "west")}{Pick(random, string.Empty, ",sticky", ",local")}";
    }
}
