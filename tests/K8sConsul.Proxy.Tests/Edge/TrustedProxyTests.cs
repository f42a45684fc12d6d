using System.Net.Sockets;
using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Tests.ApiGateway;

namespace K8sConsul.Proxy.Tests.Edge;

[CiTier]
public sealed class TrustedProxyTests : EdgeTest
{
    private const string Claims = "X-Forwarded-For: 6.6.6.6, 203.0.113.9\r\nX-Forwarded-Proto: https\r\n";
    private const string Uuid = "^200 [0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$";

    private static readonly GatewayForwarding _trusting = new() { TrustedProxies = [Balancer] };

    [Theory]
    [InlineData(Api)]
    [InlineData(Ingress)]
    public async Task A_trusted_proxy_names_the_client_and_its_scheme(string kind)
    {
        await StartAsync(kind, _trusting);

        Assert.Equal("200 203.0.113.9,127.0.0.1 https 443 203.0.113.9", await CallFromAsync(Balancer, Who, Claims));
        Assert.Equal(
            "200 203.0.113.9,127.0.0.1 https 8443 203.0.113.9",
            await CallFromAsync(Balancer, Who, Claims + "Connection: x-forwarded-for, X-Forwarded-Proto\r\n", "shop.test:8443"));
        Assert.Equal("200 unknown,127.0.0.1 -", await CallFromAsync(Balancer, "GET /x-forwarded-for/x-real-ip", "X-Forwarded-For: _a\r\n"));
    }

    [Theory]
    [InlineData(Api)]
    [InlineData(Ingress)]
    public async Task No_other_caller_can_forge_a_forwarding_header(string kind)
    {
        await StartAsync(kind, _trusting);
        string[] names =
        [
            "Forwarded", "X_Forwarded_For", "x-forwarded_proto", "X_Real_IP", "True-Client-IP", "X-Forwarded-Ssl", "X_Forwarded_User",
        ];
        string forged = Claims + string.Concat(names.Append("X-Forwarded-User").Append("X-Forwarded-Host").Select(it => $"{it}: evil\r\n"));
        string shown = $"GET /x-forwarded-host/x-forwarded-user/{string.Join('/', names)}";

        Assert.Matches(@"^200 127.0.0.7 http \d{4,5} 127.0.0.7$", await CallFromAsync(Stranger, Who, forged + "X-Real-IP: 6.6.6.6\r\n"));
        Assert.Equal("200 shop.test - - - - - - - -", await CallFromAsync(Stranger, shown, forged));
        Assert.Equal("200 shop.test evil - - - - - - -", await CallFromAsync(Balancer, shown, forged));
        Assert.Equal("200 -", await CallFromAsync(Balancer, "GET /x-forwarded-prefix", "X-Forwarded-Prefix: /evil\r\n"));
        Assert.Equal("200 -", await CallFromAsync(Stranger, "GET /client-cert", "Client-Cert: :AA==:\r\n"));
    }

    [Theory]
    [InlineData(Api)]
    [InlineData(Ingress)]
    public async Task No_header_names_another_host_or_path_than_the_rules_have_seen(string kind)
    {
        await StartAsync(kind, _trusting);
        string[] names = ["X-Host", "X-Original-Host", "X-Original-URL", "X_Original_URI", "X-Rewrite-URL", "X-Envoy-Original-Path"];
        string forged = string.Concat(names.Select(name => $"{name}: /admin\r\n"));

        Assert.Equal("200 - - - - - -", await CallFromAsync(Stranger, $"GET /{string.Join('/', names)}", forged));
        Assert.Equal("200 - - - - - -", await CallFromAsync(Balancer, $"GET /{string.Join('/', names)}", forged));
    }

    [Theory]
    [InlineData(Api)]
    [InlineData(Ingress)]
    public async Task Without_settings_the_gateway_appends_and_adds_nothing_else(string kind)
    {
        await StartAsync(kind, forwarding: null);

        Assert.Equal(
            "200 6.6.6.6, 203.0.113.9,127.0.0.1 http - -",
            await CallFromAsync(Balancer, "GET /x-forwarded-for/x-forwarded-proto/x-real-ip/x-request-id", Claims));
    }

    [Theory]
    [InlineData(Api)]
    [InlineData(Ingress)]
    public async Task Only_a_trusted_proxy_chooses_the_ID_of_a_request(string kind)
    {
        const string Id = "GET /x-request-id";
        await StartAsync(kind, _trusting with { GenerateRequestId = true });

        Assert.Equal("200 abc", await CallFromAsync(Balancer, Id, "X-Request-Id: abc\r\n"));
        Assert.Matches(Uuid, await CallFromAsync(Balancer, Id, "X-Request-Id: abc\r\nX-Request-Id: def\r\n"));
        Assert.Matches(Uuid, await CallFromAsync(Stranger, Id, "X-Request-Id: abc\r\n"));
        Assert.NotEqual(await CallFromAsync(Balancer, Id), await CallFromAsync(Balancer, Id));
    }

    [Fact]
    public async Task A_forwarding_header_cannot_be_forged_as_a_trailer()
    {
        await AddBackendAsync("db", ShowTrailersAsync);
        Forwarding = _trusting;
        Serve(Models.Rule("db"));
        const string Body = $"\r\n1\r\na\r\n0\r\n{Claims}X_Real_IP: 6.6.6.6\r\nClient-Cert: :AA==:\r\nChecksum: 1\r\n";

        Assert.Equal("200 Checksum", await CallFromAsync(Stranger, "POST /", "Transfer-Encoding: chunked\r\n" + Body));
    }

    [Fact]
    public async Task A_redirect_keeps_the_scheme_of_the_client()
    {
        Forwarding = _trusting;
        Serve(Models.Rule("", "'Redirect':{'Hostname':'new.test'}"));
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{Port}/a") { Headers = { Host = "shop.test" } };
        request.Headers.Add("X-Forwarded-Proto", "https");

        using HttpResponseMessage response = await Client.SendAsync(request);

        Assert.Equal("https://new.test/a", response.Headers.Location!.OriginalString);
    }

    [Theory]
    [InlineData(Api)]
    [InlineData(Ingress)]
    public async Task The_PROXY_protocol_is_required_from_trusted_proxies_and_taken_from_nobody_else(string kind)
    {
        const string Header = "PROXY TCP4 203.0.113.9 192.0.2.1 50000 81\r\n";
        await StartAsync(kind, _trusting with { ProxyProtocol = true });

        Assert.Equal("200 203.0.113.9 http 81 203.0.113.9", await CallFromAsync(Balancer, Header + Who, Claims));
        Assert.Equal("closed", await CallFromAsync(Balancer, Who));
        Assert.StartsWith("400", await CallFromAsync(Stranger, Header + Who));
        Assert.StartsWith("200 127.0.0.7 http ", await CallFromAsync(Stranger, Who));
        Assert.Matches(@"^200 unknown http \d+ -$", await CallFromAsync(Balancer, "PROXY UNKNOWN\r\n" + Who, Claims));
        Assert.Contains(Log.Lines, line => line.Contains("does not begin with a header", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_header_that_stalls_is_closed()
    {
        await StartAsync(Api, _trusting with { ProxyProtocol = true });
        await using NetworkStream stream = await ConnectFromAsync(Balancer, Port);
        await stream.WriteAsync(Encoding.ASCII.GetBytes("PROXY TCP4 203.0.113.9"));

        await Time.AdvanceWhenArmedAsync(Security.MeshTls.HandshakeTimeout);

        await Eventually.TrueAsync(
            () => Log.Lines.Any(line => line.Contains("no header arrived in time", StringComparison.Ordinal)), "the timeout is logged");
        Assert.Equal(0, await stream.ReadAsync(new byte[1]).AsTask().InTimeAsync());
    }

    [Theory]
    [InlineData(Api)]
    [InlineData(Ingress)]
    public async Task A_gateway_takes_no_more_than_max_inbound_connections(string kind)
    {
        int application = await StartServerAsync(ShowHeadersAsync);
        Support.Sidecar db = AddSidecar("db", application);
        Web.Kind = kind;
        Web.Config[ConfigKeys.MaxInboundConnections] = 1L;
        string[] entries = kind == Api
            ? [$"{{'Kind':'api-gateway','Name':'web','Listeners':[{{'Name':'l','Port':{Port}}}]}}",
                "{'Kind':'tcp-route','Name':'r','Parents':[{'Name':'web'}],'Services':[{'Name':'db'}]}"]
            : [$"{{'Kind':'ingress-gateway','Name':'web','Listeners':[{{'Port':{Port},'Services':[{{'Name':'db'}}]}}]}}"];
        db.Apply([], []);
        Web.Apply(Entries(entries), [db]);
        await using NetworkStream first = await ConnectAsync(Port);
        Assert.Equal("200 db", await SendRawAsync(first, "GET /host"));

        Assert.Equal("closed", await CallAsync(Port, "GET /host"));

        Assert.Equal("200 db", await SendRawAsync(first, "GET /host"));
    }
}
