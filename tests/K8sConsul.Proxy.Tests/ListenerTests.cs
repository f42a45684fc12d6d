using System.Net;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

[CiTier]
public sealed class ListenerTests : MeshTest
{
    private readonly int _port = Ports.Take();

    [Fact]
    public async Task An_exposed_path_opens_no_other()
    {
        Sidecar db = await AddServiceAsync();
        int local = db.Proxy.LocalServicePort;
        db.Proxy = db.Proxy with { Expose = new() { Paths = [new() { ListenerPort = _port, LocalPathPort = local, Path = "/health" }] } };
        Apply(DenyWeb);

        Assert.Equal("200 db GET /health?full", await CallAsync(_port, "GET /admin/../health?full"));
        Assert.Equal("404 no route", await CallAsync(_port, "GET /health/../admin"));
        Assert.Equal("404 no route", await CallAsync(_port, "GET /healthy"));
    }

    [Fact]
    public async Task The_dialed_address_picks_the_upstream_or_leaves_the_mesh()
    {
        Sidecar db = await AddServiceAsync();
        Web.Proxy = Web.Proxy with { Mode = "transparent", TransparentProxy = new() { OutboundListenerPort = _port } };
        Apply(Http);
        Assert.Equal("closed", await CallAsync(_port));

        Dialed = IPEndPoint.Parse($"127.0.0.240:{Ports.Take()}");
        Assert.Equal("200 db GET /", await CallAsync(_port));

        Dialed = new IPEndPoint(IPAddress.Loopback, await StartServerAsync(TestServer.Echo("outside")));
        await using Stream open = await ConnectAsync(_port);
        Assert.Equal("200 outside GET /", await SendRawAsync(open));

        Apply("{'Kind':'mesh','TransparentProxy':{'MeshDestinationsOnly':true}}");
        Assert.Equal("closed", await SendRawAsync(open));
        Assert.Equal("closed", await CallAsync(_port));

        db.Proxy = db.Proxy with { TransparentProxy = new() { DialedDirectly = true } };
        Apply();
        Assert.Equal("200 db GET /", await CallAsync(_port));
    }

    [Theory]
    [InlineData("db", "other-0")]
    [InlineData("other-0", "db")]
    public async Task A_false_claim_to_an_address_does_not_block_the_instance_that_runs_there(string owner, string claimant)
    {
        await AddServiceAsync(name: owner);
        Sidecar absent = await AddServiceAsync(name: claimant);
        absent.Credentials = TestCa.Shared.Credentials(owner);
        Web.ImplicitUpstreams = 1;
        Web.Proxy = Web.Proxy with { Mode = "transparent", TransparentProxy = new() { OutboundListenerPort = _port } };
        Apply("{'Kind':'proxy-defaults','Name':'global','TransparentProxy':{'DialedDirectly':true}}");

        Dialed = new IPEndPoint(IPAddress.Loopback, Ports.Take());

        Assert.Equal($"200 {owner} GET /", await CallAsync(_port));
    }

    [Fact]
    public async Task Permissive_mode_admits_plaintext_to_the_port_of_the_service_until_it_is_strict()
    {
        Sidecar db = await AddServiceAsync();
        db.Proxy =
            db.Proxy with { Mode = "transparent", MutualTlsMode = "permissive", TransparentProxy = new() { OutboundListenerPort = _port } };
        Apply();
        Assert.Equal("closed", await CallAsync(db.Port));

        Dialed = new IPEndPoint(IPAddress.Loopback, db.Proxy.LocalServicePort);
        await using Stream open = await ConnectAsync(db.Port);
        Assert.Equal("200 db GET /", await SendRawAsync(open));

        db.Proxy = db.Proxy with { MutualTlsMode = "strict" };
        Apply();
        Assert.Equal("closed", await SendRawAsync(open));
        Assert.Equal("closed", await CallAsync(db.Port));
    }

    [Theory]
    [InlineData("{'Name':'*'}", "db.ingress.consul:8080", "200")]
    [InlineData("{'Name':'*'}", "other.ingress.consul", "404")]
    [InlineData("{'Name':'db','Hosts':['*.example.com'],'PassiveHealthCheck':{'MaxFailures':2}}", "Shop.Example.com:443", "200")]
    [InlineData("{'Name':'db','Hosts':['*.example.com']}", "badexample.com", "404")]
    public async Task An_ingress_gateway_routes_by_host(string service, string host, string status)
    {
        await AddServiceAsync();
        Web.Kind = "ingress-gateway";
        Apply(Http, $$"""
            {'Kind':'ingress-gateway','Name':'web','TLS':{'Enabled':true},
            'Listeners':[{'Port':{{_port}},'Protocol':'http','Services':[{{service}}]}]}
            """);
        await using Stream tls = await ConnectTlsAsync(_port, credentials: null);

        Assert.StartsWith(status, await SendRawAsync(tls, host: host));
    }

    [Fact]
    public async Task An_ingress_gateway_is_subject_to_intentions()
    {
        await AddServiceAsync();
        Web.Kind = "ingress-gateway";
        string gateway = $$"""{'Kind':'ingress-gateway','Name':'web','Listeners':[{'Port':{{_port}},'Services':[{'Name':'db'}]}]}""";

        Apply(gateway);
        Assert.Equal("200 db GET /", await CallAsync(_port));
        Apply(gateway, DenyWeb);
        Assert.Equal("closed", await CallAsync(_port));
    }

    [Theory]
    [InlineData("envoy_public_listener_json")]
    [InlineData("Envoy_Local_Cluster_JSON")]
    public async Task A_setting_that_makes_the_agent_deny_all_callers_is_logged_with_that_effect(string key)
    {
        (await AddServiceAsync()).Config[key] = "{}";

        Apply(Http, "{'Kind':'service-intentions','Name':'db','Sources':[{'Name':'*','Action':'deny'}]}");

        string warning = Assert.Single(Log.Lines, line => line.Contains(key, StringComparison.OrdinalIgnoreCase));
        Assert.Contains("denies all callers", warning);
        Assert.Contains("remove that key", warning);
    }

    [Theory]
    [InlineData("envoy_statsd_url", "udp://x", "envoy_statsd_url is not supported")]
    [InlineData("local_request_timeout_ms", "soon", "local_request_timeout_ms has an invalid value")]
    [InlineData("envoy_stats_tags", "=a", "envoy_stats_tags: use at most")]
    [InlineData("envoy_prometheus_bind_addr", "nowhere", "missing port")]
    public async Task A_setting_without_effect_warns_once_and_does_not_hold_back_intentions(string key, string value, string warning)
    {
        (await AddServiceAsync()).Config[key] = value;
        Apply(Http);
        Apply(Http, DenyWeb);

        Assert.Single(Log.Lines, line => line.Contains(warning));
        Assert.StartsWith("403", await CallAsync());
    }
}
