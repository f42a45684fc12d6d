using System.Globalization;
using System.Net;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Tests.Dns;
using K8sConsul.Agent.Views;
using K8sConsul.Api.Memory;
using K8sConsul.Dns;
using K8sConsul.Mesh;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Views;

/// <summary>An agent that loses its server answers names that it was never asked. Forwarded lookups fail here.</summary>
public sealed class DnsReserveTests : IDisposable
{
    private const string Web = "web.service.consul";
    private const int RecordsMax = 12;

    private static readonly TimeSpan _second = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();
    private readonly InMemoryDnsCatalog _forwarded = new() { Fault = DnsLookupStatus.Failed };
    private readonly TestReplica _server;
    private ViewStore _views = null!;
    private DnsReserve _reserve = null!;
    private DnsResponder _dns = null!;
    private TestLink? _link;
    private string _token = TestReplica.Token;

    public DnsReserveTests()
    {
        _server = new TestReplica(_time, RecordsMax);
        _server.Apply(TestReplica.Register(1));
    }

    public void Dispose() => _link?.Dispose();

    [Theory]
    [InlineData("5 1 3", 20, "5 1 3")]
    [InlineData("5 1 3", 6, "3 1 2")]
    [InlineData("100 100 0 1", 4, "2 1 0 1")]
    [InlineData("9 9 9", 2, "1 1 0")]
    public void Every_name_gets_a_record_before_any_gets_another(string wanted, int total, string expected)
    {
        int[] counts = [.. wanted.Split(' ').Select(static count => int.Parse(count, CultureInfo.InvariantCulture))];
        Assert.Equal(expected, string.Join(' ', ReserveShares.Deal(counts, total)));
    }

    [Theory]
    [InlineData("Api.service.consul", RRType.A)]
    [InlineData("api.service.consul", RRType.Aaaa)]
    [InlineData("api.service.consul", RRType.Srv)]
    [InlineData("V2.api.service.dc1.consul", RRType.A)]
    [InlineData("admin.port.api.service.consul", RRType.Srv)]
    [InlineData("api.connect.consul", RRType.Srv)]
    [InlineData("api.virtual.consul", RRType.A)]
    [InlineData(Web, RRType.Srv)]
    [InlineData(Web, RRType.Aaaa)]
    [InlineData("n2.node.consul", RRType.Any)]
    public async Task The_reserve_gives_the_reply_that_a_view_gave(string name, RRType type)
    {
        // Services get virtual IPs from the first config entry of the mesh on.
        _server.Apply(new ConfigEntryCommand([new(new ServiceDefaultsEntry { Name = "api" })]));
        RegisterCommand api = TestReplica.Register(2, "api", CheckStatus.Warning);
        _server.Apply(api with
        {
            Node = api.Node with { Meta = StringMap.Of(("rack", "r1")) },
            Service = api.Service! with
            {
                Address = "10.1.0.2",
                TaggedAddresses = [new TaggedAddress("lan_ipv4", "10.1.0.2", 80), new TaggedAddress("lan_ipv6", "fd00::2", 80)],
                Ports = [new NamedPort("http", 80, Default: true), new NamedPort("admin", 81, Default: false)],
                Tags = ["v2"],
                Weights = new ServiceWeights(7, 3),
                ConnectNative = true,
            },
        });
        var options = new DnsOptions { EnableAdditionalNodeMetaTxt = false };
        Start(options);
        byte[] fromView = await ReplyAsync(name, type);
        Assert.Equal(RCode.NoError, CodeOf(fromView));
        LoseServer();

        Start(options);
        LoseServer();
        Assert.Equal(fromView, await ReplyAsync(name, type));
    }

    [Theory]
    [InlineData("nobody.service.consul")]
    [InlineData("sick.service.consul")]
    [InlineData("other-tag." + Web)]
    [InlineData("web.connect.consul")]
    [InlineData("web.virtual.consul")]
    [InlineData("nobody.node.consul")]
    public async Task Without_servers_a_missing_name_gets_SERVFAIL_whether_or_not_it_has_a_view(string name)
    {
        _server.Apply(TestReplica.Register(2, "sick", CheckStatus.Critical));
        Start();
        Assert.Equal(RCode.NameError, await AskAsync(name));
        LoseServer();
        Assert.Equal(RCode.ServerFailure, await AskAsync(name));

        Start();
        LoseServer();
        Assert.Equal(RCode.ServerFailure, await AskAsync(name));
    }

    [Theory]
    [InlineData("""service "web" { policy = "read" } node "n1" { policy = "read" }""", RCode.NoError, RCode.NoError)]
    [InlineData("""service "db" { policy = "read" } node "n1" { policy = "read" }""", RCode.ServerFailure, RCode.NoError)]
    [InlineData("""service "web" { policy = "read" }""", RCode.ServerFailure, RCode.ServerFailure)]
    public async Task The_reserve_has_what_the_token_could_read_last(string rules, RCode ofService, RCode ofNode)
    {
        Start();
        _server.Apply(TestReplica.SetRules(rules));
        LoseServer();
        Assert.Equal(ofService, await AskAsync(Web));
        Assert.Equal(ofNode, await AskAsync("n1.node.consul"));
    }

    [Theory]
    [InlineData("max_stale", RCode.ServerFailure)]
    [InlineData("down_policy", RCode.ServerFailure)]
    [InlineData("expiry", RCode.ServerFailure)]
    [InlineData("another token", RCode.ServerFailure)]
    [InlineData("none", RCode.NoError)]
    public async Task The_reserve_and_its_cached_answers_end_at_the_limit(string limit, RCode afterTenSeconds)
    {
        _server.Apply(TestReplica.SetToken(limit == "expiry" ? _time.GetUtcNow().AddSeconds(10) : null));
        Start(
            limit == "max_stale" ? new DnsOptions { MaxStale = 10 * _second } : null,
            limit == "down_policy" ? new ViewOptions { AclTimeout = 10 * _second } : null);
        LoseServer();

        _time.Advance(8 * _second);
        Assert.Equal(RCode.NoError, await AskAsync(Web));
        _time.Advance(3 * _second);
        _token = limit == "another token" ? "other" : _token;
        Assert.Equal(afterTenSeconds, await AskAsync(Web));
    }

    [Fact]
    public async Task A_catalog_beyond_the_limit_keeps_every_name_and_prefers_passing_instances()
    {
        for (int node = 2; node <= 40; node++)
        {
            _server.Apply(TestReplica.Register(node, "large", node == 40 ? CheckStatus.Passing : CheckStatus.Warning));
        }

        _server.Apply(TestReplica.Register(1, "z"));
        List<SubscribeResponse> snapshot = Start(new DnsOptions { OnlyPassing = true });
        Assert.Equal(RecordsMax, EntriesIn(snapshot));
        LoseServer();
        foreach (string service in (string[])["large", "web", "z"])
        {
            Assert.Equal(RCode.NoError, await AskAsync(service + ".service.consul"));
        }
    }

    [Fact]
    public async Task An_instance_with_large_tags_is_kept_without_them()
    {
        RegisterCommand web = TestReplica.Register(1);
        _server.Apply(web with { Service = web.Service! with { Tags = ["v1", new string('x', DnsReserveTopic.RecordBytesMax)] } });
        Start();
        LoseServer();
        Assert.Equal(RCode.NoError, await AskAsync(Web));
        Assert.Equal(RCode.ServerFailure, await AskAsync("v1." + Web));
    }

    [Fact]
    public async Task Changes_arrive_once_a_second_and_cost_only_the_records_that_differ()
    {
        _server.Apply(TestReplica.Register(1, "db"));
        Start();
        _server.Apply(TestReplica.Register(1, status: CheckStatus.Critical));
        _server.Apply(TestReplica.Register(1, "new"));
        Assert.Equal(0, EntriesIn(_link!.Sync()));
        _time.Advance(_second);
        Assert.Equal(2, EntriesIn(_link.Sync()));

        RegisterCommand db = TestReplica.Register(1, "db");
        _server.Apply(db with { Checks = [db.Checks[0] with { Output = "another text" }] });
        _time.Advance(_second);
        Assert.All(_link.Sync(), static response => Assert.Empty(response.Updates));

        LoseServer();
        Assert.Equal(RCode.ServerFailure, await AskAsync(Web));
        Assert.Equal(RCode.NoError, await AskAsync("new.service.consul"));
    }

    [Fact]
    public async Task A_query_does_not_wait_for_a_silent_server()
    {
        Start();
        using TestLink silent = _link!;
        _link = null;
        _time.Advance(2 * SubscriptionLimits.HeartbeatInterval);
        Assert.Equal(RCode.NoError, await AskAsync(Web));
    }

    [Fact]
    public async Task The_next_server_is_asked_for_the_reserve_last()
    {
        Start();
        Assert.Equal(RCode.NoError, await AskAsync(Web));
        LoseServer();
        Assert.Equal("service-health dns-reserve", string.Join(' ', _views.Connect().Add.Select(static added => added.Topic)));
    }

    [Fact]
    public void The_reserve_is_not_among_the_views_that_are_too_many_for_an_older_server()
    {
        Start();
        for (int name = 0; name < SubscriptionLimits.SubscriptionsPerStreamMax; name++)
        {
            _views.Open(Topics.ServiceHealth, $"s{name}", _token);
        }

        Assert.Equal("dns-reserve", _views.Connect().Add[0].Topic);
    }

    [Theory]
    [InlineData(false, RCode.NoError)]
    [InlineData(true, RCode.ServerFailure)]
    public async Task A_reserve_that_a_full_server_refuses_is_kept_for_an_outage_unless_its_token_is_gone(bool isDeleted, RCode inOutage)
    {
        Start();
        LoseServer();
        if (isDeleted)
        {
            _server.Apply(TestReplica.DeleteToken);
        }

        _server.Hub.Memory.Count(2 * _server.Hub.Memory.CapacityBytes);
        _link = new TestLink(_views, _server);
        Assert.Equal(RCode.ServerFailure, await AskAsync(Web));
        LoseServer();
        Assert.Equal(inOutage, await AskAsync(Web));
    }

    [Fact]
    public async Task A_refused_reserve_is_subscribed_again_when_the_server_has_room()
    {
        Start();
        LoseServer();
        SubscriptionMemory memory = _server.Hub.Memory;
        long full = 2 * memory.CapacityBytes;
        memory.Count(full);
        _link = new TestLink(_views, _server);
        _link.Sync();
        memory.Count(-full);
        _server.Apply(TestReplica.Register(1, "later"));
        _reserve.Renew();
        Assert.Null(_views.TakeRequest());

        _time.Advance(SubscriptionLimits.RefusalPeriod);
        _reserve.Renew();
        LoseServer();
        Assert.Equal(RCode.NoError, await AskAsync("later.service.consul"));
    }

    [Fact]
    public async Task A_restore_replaces_the_reserve_at_once()
    {
        StateSnapshot before = _server.Store.Current;
        _server.Apply(TestReplica.Register(1, "later"));
        Start();
        _server.Restore(before);
        LoseServer();
        Assert.Equal(RCode.NoError, await AskAsync(Web));
        Assert.Equal(RCode.ServerFailure, await AskAsync("later.service.consul"));
    }

    [Fact]
    public async Task Neither_time_nor_other_views_displace_the_reserve()
    {
        Start(views: new ViewOptions { ViewsMax = 2, SizeBytesMax = static () => 1, IdleTimeout = _second });
        foreach (string name in (string[])["n1.node.consul", "a.service.consul", "n1.node.consul"])
        {
            await AskAsync(name);
            _time.Advance(TimeSpan.FromMinutes(1));
        }

        LoseServer();
        Assert.Equal(RCode.NoError, await AskAsync(Web));
    }

    [Fact]
    public async Task The_reserve_follows_a_new_token_and_ends_when_a_server_is_back()
    {
        _token = "not valid";
        Start();
        _token = TestReplica.Token;
        _reserve.Renew();
        LoseServer();
        Assert.Equal(RCode.NoError, await AskAsync(Web));

        _server.Apply(TestReplica.Register(1, status: CheckStatus.Critical));
        _link = new TestLink(_views, _server);
        Assert.Equal(RCode.NameError, await AskAsync(Web));
    }

    private static int EntriesIn(List<SubscribeResponse> responses) =>
        responses.SelectMany(static response => response.Updates).Sum(static update => update.Entries.Count);

    private static RCode CodeOf(byte[] reply)
    {
        Assert.True(DnsHeader.TryRead(reply, out DnsHeader header));
        return header.RCode;
    }

    /// <summary>Starts a new agent, and delivers its reserve.</summary>
    private List<SubscribeResponse> Start(DnsOptions? dns = null, ViewOptions? views = null)
    {
        _views = new ViewStore(views ?? new ViewOptions(), _time);
        _reserve = new DnsReserve(_views, () => _token, "dc1");
        var catalog = new ViewDnsCatalog(_views, () => _token, "dc1", _forwarded, _reserve);
        var recursor = new Recursor(_time, NullLogger.Instance);
        DnsConfiguration configuration = OurDns.Configure(dns ?? new DnsOptions());
        _dns = new DnsResponder(catalog, recursor, new CountingMetrics(), configuration, _time, 1, NullLogger.Instance);
        _reserve.Renew();
        _link = new TestLink(_views, _server);
        return _link.Sync();
    }

    private void LoseServer()
    {
        _link!.Sync();
        _link.Dispose();
        _link = null;
    }

    private async Task<RCode> AskAsync(string name) => CodeOf(await ReplyAsync(name, RRType.A));

    private async Task<byte[]> ReplyAsync(string name, RRType type)
    {
        byte[] query = DnsClient.Query(name, type);
        byte[] reply = new byte[DnsLimits.MessageLengthMax];
        var scratch = new DnsScratch(1);
        _link?.Sync();
        if (_dns.TryRespond(query, DnsTransport.Udp, scratch, reply, out int length) == RespondResult.Pending)
        {
            var peer = new IPEndPoint(IPAddress.Loopback, 1);
            Task<int> pending = _dns.CompleteAsync(query, DnsTransport.Udp, peer, scratch, reply, CancellationToken.None).AsTask();
            _link?.Sync();
            length = await pending.InTimeAsync();
        }

        return reply[..length];
    }
}
