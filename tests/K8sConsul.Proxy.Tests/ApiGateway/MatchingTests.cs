using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Gateways.Api;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.ApiGateway;

/// <summary>Which rule takes a request, and what becomes of its path.</summary>
public sealed class MatchingTests
{
    [Theory]
    [InlineData("a.shop.test", "a.shop.test *.shop.test *.test -")]
    [InlineData("A.Shop.Test.:8443", "a.shop.test *.shop.test *.test -")]
    [InlineData("x.a.shop.test", "*.a.shop.test *.shop.test *.test -")]
    [InlineData("shop.test", "*.test -")]
    [InlineData(".shop.test", "*.test -")]
    [InlineData("myshop.test", "*.test -")]
    [InlineData("a-very-long-label.and-another.shop.test", "*.shop.test *.test -")]
    [InlineData("test", "-")]
    [InlineData("[::1]:80", "[::1] -")]
    [InlineData("", "-")]
    public void Host_names_are_tried_from_the_most_specific(string authority, string expected)
    {
        var index = new HostIndex<string>(["", "*.test", "a.shop.test", "*.a.shop.test", "*.shop.test", "[::1]"], pattern => pattern);
        List<string> found = [];
        for (int position = 0; index.FindNext(HostNames.Of(authority), ref position) is { } pattern;)
        {
            found.Add(pattern.Length > 0 ? pattern : "-");
        }

        Assert.Equal(expected, string.Join(' ', found));
    }

    [Theory]
    [InlineData("'PathPrefix':'/cart'", "/cart", true)]
    [InlineData("'PathPrefix':'/cart'", "/cart/", true)]
    [InlineData("'PathPrefix':'/cart/'", "/cart?x", true)]
    [InlineData("'PathPrefix':'/cart'", "/cart/7/items", true)]
    [InlineData("'PathPrefix':'/cart'", "/carts", false)]
    [InlineData("'PathPrefix':'/cart'", "/Cart", false)]
    [InlineData("'PathPrefix':'/cart','CaseInsensitive':true", "/CART/7", true)]
    [InlineData("'PathPrefix':'/'", "//x", true)]
    [InlineData("'PathPrefix':'/%7Eann'", "/~ann/x", true)]
    [InlineData("'PathExact':'/caf%C3%A9'", "/caf%c3%a9", true)]
    [InlineData("'PathExact':'/cart'", "/cart/", false)]
    [InlineData("'PathRegex':'/v[0-9]+/.*'", "/v12/x", true)]
    [InlineData("'PathRegex':'/v[0-9]+'", "/v12/x", false)]
    [InlineData("'PathRegex':'('", "/(", false)]
    [InlineData("'Methods':['POST']", "/", false)]
    [InlineData("'Header':[{'Name':'x-plan','Exact':'gold'}]", "/", true)]
    [InlineData("'Header':[{'Name':'x-plan','Regex':'go'}]", "/", false)]
    [InlineData("'QueryParam':[{'Name':'size','Exact':'m'}]", "/?color=red&size=m", true)]
    [InlineData("'QueryParam':[{'Name':'size','Exact':'m'}]", "/?size=s&size=m", false)]
    public void Conditions_are_matched(string match, string target, bool matches) =>
        Assert.Equal(matches, Compile(Host("", Rule("a", $"'Match':{{{match}}}"))).Match("h", new Request(target)) is not null);

    [Fact]
    public void A_request_without_a_rule_for_its_exact_host_tries_the_wildcards()
    {
        VirtualListener listener = Compile(Host("*.test", Rule("wide")), Host("a.test", Rule("own", "'Match':{'PathPrefix':'/own'}")));

        Assert.Equal("own", listener.Match("a.test", new Request("/own"))?.Route);
        Assert.Equal("wide", listener.Match("a.test", new Request("/other"))?.Route);
        Assert.Null(listener.Match("a.example", new Request("/own")));
    }

    [Fact]
    [Searched]
    public void The_index_finds_the_same_rule_as_trying_all_in_order()
    {
        var random = new Random(FreshSeed.Or(41));
        string Path() => string.Concat(Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.GetItems(["/a", "/ab", "/A", "/"], 1)[0]));
        for (int round = 0; round < 200; round++)
        {
            GatewayRule[] rules =
            [
                .. Enumerable.Range(0, 12).Select(i => Rule($"{i}") with
                {
                    Match = (random.Next(2) == 0 ? new HttpMatch { PathExact = Path() } : new HttpMatch { PathPrefix = Path() }) with
                    {
                        Methods = random.Next(3) == 0 ? ["POST"] : [],
                    },
                }),
            ];
            VirtualListener listener = Compile(Host("", rules));
            foreach (string path in Enumerable.Range(0, 20).Select(_ => Path()))
            {
                GatewayRule? expected = rules.FirstOrDefault(rule => rule.Match.Methods.Count == 0 && (rule.Match.PathExact.Length > 0
                    ? rule.Match.PathExact == path
                    : (path + "/").StartsWith(rule.Match.PathPrefix.TrimEnd('/') + "/", StringComparison.Ordinal)));
                Assert.Equal(expected?.Route, listener.Match("h", new Request(path))?.Route);
            }
        }
    }

    [Theory]
    [InlineData("h{0}.test", "PathPrefix", "/")]
    [InlineData("*.h{0}.test", "PathPrefix", "/")]
    [InlineData("", "PathPrefix", "/app/{0}")]
    [InlineData("", "PathExact", "/app/{0}/x")]
    public void Of_a_thousand_routes_a_request_tries_one(string host, string kind, string path)
    {
        VirtualListener listener = Compile(
        [
            .. Enumerable.Range(0, 1000).Select(i =>
                Host(host.Replace("{0}", $"{i}"), Rule($"{i}", $"'Match':{{'{kind}':'{path.Replace("{0}", $"{i}")}'}}"))),
        ]);
        var request = new Request("/app/987/x");

        Assert.Equal("987", listener.Match(host.StartsWith('*') ? "www.h987.test" : "h987.test", request)?.Route);
        Assert.Equal(1, request.TriedRules);
    }

    [Theory]
    [InlineData("/old", true, "/new", "/old/x?q=1", "/new/x?q=1")]
    [InlineData("/old", true, "/new/", "/old/x", "/new/x")]
    [InlineData("/old", true, "/new", "/old/", "/new/")]
    [InlineData("/old", true, "/new", "/old", "/new")]
    [InlineData("/old", true, "/", "/old/x", "/x")]
    [InlineData("/old", true, "", "/old?q", "/?q")]
    [InlineData("", true, "/new", "/x", "/new/x")]
    [InlineData("/old", false, "/new/", "/old/x?q=1", "/new/?q=1")]
    [InlineData("/old", false, "a b?\r\né", "/old", "/a%20b%3F%0D%0A%C3%A9")]
    public void Paths_are_changed(string matched, bool replacesPrefix, string value, string target, string expected) =>
        Assert.Equal(expected, new PathChange(new() { ReplacesPrefix = replacesPrefix, Value = value }).Apply(target, matched.Length));

    [Theory]
    [InlineData(false, 80, "", 0, "http://h")]
    [InlineData(false, 8080, "", 0, "http://h:8080")]
    [InlineData(false, 8080, "https", 0, "https://h")]
    [InlineData(false, 80, "https", 80, "https://h:80")]
    [InlineData(false, 8080, "", 80, "http://h")]
    [InlineData(true, 443, "", 0, "https://h")]
    [InlineData(true, 8443, "http", 0, "http://h")]
    [InlineData(true, 443, "", 9443, "https://h:9443")]
    public void A_redirect_omits_the_usual_port(bool usesTls, int listenerPort, string scheme, int port, string expected) =>
        Assert.Equal(expected, Redirects.Origin(new GatewayRedirect { Scheme = scheme, Port = port }, usesTls, "h", listenerPort));

    [Fact]
    public void Targets_are_chosen_by_their_weights()
    {
        int[] weights = [0, int.MaxValue / 3, int.MaxValue];
        GatewayRule weighted = Rule("") with { Targets = [.. weights.Select(it => new GatewayTarget { Weight = it, Error = $"{it}" })] };
        ApiRule rule = Compile(Host("", weighted)).Match("h", new Request("/"))!;
        var random = new Random(41);

        int[] chosen = [.. Enumerable.Range(0, 4000).Select(_ => rule.Choose(random).Weight)];

        Assert.DoesNotContain(0, chosen);
        Assert.InRange(chosen.Count(weight => weight == int.MaxValue), 2900, 3100);
    }

    [Fact]
    public void A_port_with_conflicting_listeners_is_left_out_and_the_others_stay()
    {
        ProxyConfig config = Compile(
            new GatewayListener { Port = 1, Protocol = "http" },
            new GatewayListener { Port = 1, Protocol = "http", Hostname = "a", Tls = new() },
            new GatewayListener { Port = 2, Protocol = "udp" },
            new GatewayListener { Port = 3, Protocol = "tcp" });

        Assert.EndsWith(":3", Assert.Single(config.Listeners).Address.ToString());
        Assert.Equal(["port 1", "port 2"], config.Warnings.Select(warning => warning[..6]));
    }

    [Fact]
    public void A_headless_Service_in_the_mesh_selects_its_pods_by_their_port()
    {
        string[] frontends =
        [
            "10.0.0.1:81,cluster=a,headless", "10.0.0.2:82,cluster=a,headless", "10.0.0.3:81,cluster=b,headless", "10.96.0.1:81,cluster=a",
        ];
        CatalogInstance[] pods = [.. frontends.Select(text => Frontend.Parse(text)!).Select(PodBehind)];

        IReadOnlyList<CatalogInstance> selected = new Selection(Frontend.Parse("0.0.0.0:81,cluster=a,headless")!, Node: null).Apply(pods);

        Assert.Equal(["10.0.0.1:20000 81"], selected.Select(pod => $"{pod.Address.EndPoint} {pod.Address.TargetPort}"));

        static CatalogInstance PodBehind(Frontend frontend) =>
            new(new InstanceAddress(new IPEndPoint(frontend.Address.Address, 20000), "db", "dc1"))
            {
                Mappings = [new PortMapping(frontend, frontend.Address.Port)],
            };
    }

    [Fact]
    public void A_local_service_does_not_stand_in_for_that_of_a_peer()
    {
        var model = new GatewayModel { Backends = [InMesh("db") with { Peer = "east" }] };
        static ProxyFeed FeedWith(string peer) =>
            new() { Upstreams = [new() { Upstream = new() { DestinationName = "db", DestinationPeer = peer } }] };

        Assert.False(BackendSource.Covers(FeedWith(peer: ""), model));
        Assert.True(BackendSource.Covers(FeedWith(peer: "east"), model));
    }

    private static ProxyConfig Compile(params GatewayListener[] listeners) => ConfigCompiler.Compile(
        new BackendSource("web").EmptyFeed, new GatewayModel { Listeners = listeners }, new Dictionary<string, ServerCertificate>());

    private static VirtualListener Compile(params GatewayHost[] hosts) =>
        ((ApiListenerConfig)Compile(new GatewayListener { Port = 80, Protocol = "http", Hosts = hosts }).Listeners[0]).Listeners.Values[0];

    /// <summary>A GET with the header <c>x-plan: gold</c>.</summary>
    private sealed class Request(string target) : IHttpRequestView
    {
        /// <summary>Each rule reads the method first.</summary>
        public int TriedRules { get; private set; }

        public ReadOnlySpan<char> Method
        {
            get
            {
                TriedRules++;
                return "GET";
            }
        }

        public ReadOnlySpan<char> Path => target.Split('?')[0];

        public ReadOnlySpan<char> Query => target.Split('?').ElementAtOrDefault(1);

        public string? Header(string name) => name == "x-plan" ? "gold" : null;

        public string? OtherSpellings(string name) => null;
    }
}
