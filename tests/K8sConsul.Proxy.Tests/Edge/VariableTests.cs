using System.Text;
using K8sConsul.Proxy.Tests.ApiGateway;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests.Edge;

[CiTier]
public sealed class VariableTests : EdgeTest
{
    private const string Addresses =
        "%DOWNSTREAM_REMOTE_ADDRESS% %DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT% %DOWNSTREAM_LOCAL_ADDRESS%";

    private const string Header = "PROXY TCP4 203.0.113.9 192.0.2.1 50000 81\r\n";

    [Fact]
    public async Task A_router_can_pass_on_the_addresses()
    {
        string router = RouteAll("'RequestHeaders':{'Set':{'a':'" + Addresses + "'}}");
        await StartAsync(Ingress, new() { TrustedProxies = [Balancer], ProxyProtocol = true }, router);

        Assert.Equal("200 203.0.113.9:50000 127.0.0.1 192.0.2.1:81", await CallFromAsync(Balancer, Header + "GET /a", "a: forged\r\n"));
        Assert.Matches($@"^200 127.0.0.7:\d+ 127.0.0.7 127.0.0.1:{Port}$", await CallFromAsync(Stranger, "GET /a"));
    }

    [Fact]
    public async Task A_route_entry_has_variables_in_both_directions()
    {
        Sidecar db = await AddServiceAsync(ShowHeadersAsync);
        Web.Kind = Api;
        db.Apply(Entries(Http), []);
        string gateway = $"{{'Kind':'api-gateway','Name':'web','Listeners':[{{'Name':'l','Port':{Port},'Protocol':'http'}}]}}";
        const string Route = """
            {'Kind':'http-route','Name':'r','Parents':[{'Name':'web'}],'Rules':[{'Services':[{'Name':'db'}],
            'Filters':{'Headers':[{'Set':{'a':'%PROTOCOL%'}}]},
            'ResponseFilters':{'Headers':[{'Set':{'b':'%RESPONSE_CODE% %REQ(a)%'}}]}}]}
            """;
        Web.Apply(Entries(Http, gateway, Route), [db]);

        using HttpResponseMessage response = await SendAsync("/a");

        Assert.Equal("HTTP/1.1", await response.Content.ReadAsStringAsync());
        Assert.Equal(["200 HTTP/1.1"], response.Headers.GetValues("b"));
    }

    [Fact]
    public async Task The_values_of_the_Gateway_API_are_literal()
    {
        await AddBackendAsync("db", ShowHeadersAsync);
        Serve(Models.Rule("db", "'Filters':{'RequestHeaders':{'Set':{'a':'%PROTOCOL%'}}}"));

        Assert.Equal("200 %PROTOCOL%", await GetAsync("/a"));
    }

    [Fact]
    public async Task The_access_log_has_the_client_also_for_a_refused_request()
    {
        AccessLogs = new() { Enabled = true, TextFormat = "%RESPONSE_CODE% " + Addresses };
        await StartAsync(Api, new() { TrustedProxies = [Balancer] });

        Assert.StartsWith("400", await CallFromAsync(Balancer, "GET /", "X-Forwarded-For: 203.0.113.9\r\n", host: "a,b"));

        await Eventually.TrueAsync(() => Output.Length > 0, "the line is written");
        Assert.Equal($"400 203.0.113.9:0 127.0.0.1 127.0.0.1:{Port}\n", Encoding.UTF8.GetString(Output.ToArray()));
    }
}
