using System.Net;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Tests.Dns;
using K8sConsul.Agent.Views;
using K8sConsul.Dns;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Views;

/// <summary>Cached DNS answers follow data, rights and age. Forwarded lookups fail here, so SERVFAIL shows that no view was used.</summary>
public sealed class DnsViewTests : IDisposable
{
    private const string Web = "web.service.consul";
    private const string Node = "n1.node.consul";

    private readonly ManualTime _time = new();
    private readonly InMemoryDnsCatalog _forwarded = new() { Fault = DnsLookupStatus.Failed };
    private readonly TestReplica _server;
    private TestLink? _link;
    private string _token = TestReplica.Token;

    public DnsViewTests()
    {
        _server = new TestReplica(_time);
        _server.Apply(TestReplica.Register(1));
    }

    public static MatrixTheoryData<bool, string, string> Revocations =>
        new([true, false], [Web, Node], ["policy", "delete", "expire", "swap"]);

    public void Dispose() => _link?.Dispose();

    [Theory]
    [MemberData(nameof(Revocations))]
    public async Task A_cached_answer_ends_with_the_rights_of_its_token(bool isServer, string name, string revocation)
    {
        _server.Apply(TestReplica.SetToken(_time.GetUtcNow().AddSeconds(5)));
        DnsResponder dns = isServer ? AtServer() : AtClient();
        Assert.Equal(RCode.NoError, await AskAsync(dns, name));
        Action revoke = revocation switch
        {
            "policy" => () => _server.Apply(TestReplica.SetRules(string.Empty)),
            "delete" => () => _server.Apply(TestReplica.DeleteToken),
            "expire" => () => _time.Advance(TimeSpan.FromSeconds(5)),
            _ => () => _token = string.Empty,
        };
        revoke();
        Assert.NotEqual(RCode.NoError, await AskAsync(dns, name));
    }

    [Fact]
    public async Task Answers_follow_health_without_a_forwarded_lookup()
    {
        DnsResponder dns = AtClient();
        Assert.Equal(RCode.NoError, await AskAsync(dns, Web));
        Assert.Equal(RCode.NameError, await AskAsync(dns, "t2." + Web));
        _server.Apply(TestReplica.Register(1, status: "critical"));
        Assert.Equal(RCode.NameError, await AskAsync(dns, Web));
        _server.Apply(TestReplica.Register(2));
        Assert.Equal(RCode.NoError, await AskAsync(dns, "t2." + Web));
        Assert.Equal(0, _forwarded.LookUps);
    }

    [Theory]
    [InlineData(Web, false)]
    [InlineData(Node, false)]
    [InlineData("web.service.dc2.consul", true)]
    [InlineData("web.service.east.peer.consul", true)]
    public async Task Fresh_and_remote_lookups_are_forwarded(string name, bool allowStale) =>
        Assert.Equal(RCode.ServerFailure, await AskAsync(AtClient(new DnsOptions { AllowStale = allowStale }), name));

    [Theory]
    [InlineData("max_stale", RCode.ServerFailure)]
    [InlineData("down_policy", RCode.ServerFailure)]
    [InlineData("expiry", RCode.ServerFailure)]
    [InlineData("none", RCode.NoError)]
    public async Task Without_servers_a_view_answers_until_its_limit(string limit, RCode afterTenSeconds)
    {
        _server.Lag = TimeSpan.FromSeconds(4);
        _server.Apply(TestReplica.SetToken(limit == "expiry" ? _time.GetUtcNow().AddSeconds(10) : null));
        DnsResponder dns = AtClient(
            limit == "max_stale" ? new DnsOptions { MaxStale = TimeSpan.FromSeconds(10) + _server.Lag } : null,
            limit == "down_policy" ? new ViewOptions { AclTimeout = TimeSpan.FromSeconds(10) + _server.Lag } : null);
        await AskAsync(dns, Web);
        _link!.Dispose();
        _link = null;

        _time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal(RCode.NoError, await AskAsync(dns, Web));
        Assert.Equal(RCode.ServerFailure, await AskAsync(dns, "never-asked.service.consul"));
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(afterTenSeconds, await AskAsync(dns, Web));
    }

    private DnsResponder AtServer() => Responder(
        new StoreDnsCatalog(_server.Store, new DnsAuthorizer(_server.Authorities, () => _token, _time), () => default, "dc1", _forwarded),
        new DnsOptions());

    private DnsResponder AtClient(DnsOptions? dns = null, ViewOptions? options = null)
    {
        var views = new ViewStore(options ?? new ViewOptions(), _time);
        _link = new TestLink(views, _server);
        return Responder(new ViewDnsCatalog(views, () => _token, "dc1", _forwarded), dns ?? new DnsOptions());
    }

    private DnsResponder Responder(IDnsCatalog catalog, DnsOptions options) => new(
        catalog, new Recursor(_time, NullLogger.Instance), new CountingMetrics(), OurDns.Configure(options), _time, 1, NullLogger.Instance);

    private async Task<RCode> AskAsync(DnsResponder dns, string name)
    {
        byte[] query = DnsClient.Query(name, RRType.A);
        byte[] reply = new byte[DnsLimits.MessageLengthMax];
        var scratch = new DnsScratch(1);
        _link?.Sync();
        if (dns.TryRespond(query, DnsTransport.Udp, scratch, reply, out _) == RespondResult.Pending)
        {
            var peer = new IPEndPoint(IPAddress.Loopback, 1);
            Task<int> pending = dns.CompleteAsync(query, DnsTransport.Udp, peer, scratch, reply, CancellationToken.None).AsTask();
            _link?.Sync();
            await pending.InTimeAsync();
        }

        Assert.True(DnsHeader.TryRead(reply, out DnsHeader header));
        return header.RCode;
    }
}
