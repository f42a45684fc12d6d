using K8sConsul.Mesh;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Tests.Support;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.ApiGateway;

[CiTier]
public sealed class CorsTests : GatewayTest
{
    private const string Origin = "Origin: https://app.test\r\n";
    private const string Preflight = Origin + "Access-Control-Request-Method: PUT\r\nAccess-Control-Request-Headers: a, b\r\n";

    [Theory]
    [InlineData("https://app.test", "https://app.test https://APP.test:443", "http://app.test https://app.test:8443 https://xapp.test")]
    [InlineData("https://app.test", "https://app.test", "null https://app.test.evil.test https://app.test/ https://evil.test@app.test")]
    [InlineData("https://*.app.test", "https://a.app.test https://b.a.app.test", "https://app.test https://xapp.test https://.app.test")]
    [InlineData("https://*.app.test", "https://a.app.test", "https://evil.test/.app.test https://evil.test,https://a.app.test")]
    [InlineData("http://*:8080", "http://a:8080 http://192.0.2.1:8080", "http://a https://a:8080")]
    [InlineData("*", "https://a.test:1 null", "")]
    public void An_origin_matches_by_scheme_host_and_port(string pattern, string allowed, string others)
    {
        var policy = new CorsPolicy(new GatewayCors { AllowOrigins = [pattern] });
        string? Answer(string origin)
        {
            var request = new MessageHead(new HeaderList()) { Method = "GET" };
            request.Headers.Add("Origin", origin);
            return policy.HeadersFor(request).AllowOrigin;
        }

        Assert.All(allowed.Split(' '), origin => Assert.Equal(origin, Answer(origin)));
        Assert.All(others.Split(' ', StringSplitOptions.RemoveEmptyEntries), origin => Assert.Null(Answer(origin)));
    }

    [Theory]
    [InlineData("'AllowOrigins':['https://other.test'],'AllowMethods':['PUT']", "200")]
    [InlineData("'AllowOrigins':['*']", "200|Allow-Origin: https://app.test|Max-Age: 5")]
    [InlineData(
        "'AllowOrigins':['*'],'AllowMethods':['GET','POST'],'AllowHeaders':['c'],'ExposeHeaders':['d','e'],'MaxAge':60",
        "200|Allow-Origin: https://app.test|Allow-Methods: GET, POST|Allow-Headers: c|Expose-Headers: d, e|Max-Age: 60")]
    [InlineData(
        "'AllowOrigins':['*'],'AllowMethods':['*'],'AllowHeaders':['*'],'AllowCredentials':true",
        "200|Allow-Origin: https://app.test|Allow-Credentials: true|Allow-Methods: PUT|Allow-Headers: a, b|Max-Age: 5")]
    public async Task The_gateway_responds_to_a_preflight_request_itself(string cors, string expected)
    {
        Backends.Add(Fixed("empty"));
        Serve(Rule("empty", $"'CORS':{{{cors}}}"));

        Assert.Equal(expected, Summary(await HeadAsync("OPTIONS", Preflight)));
    }

    [Theory]
    [InlineData("GET", Origin, "201|Allow-Origin: https://app.test")]
    [InlineData("OPTIONS", Origin, "201|Allow-Origin: https://app.test")]
    [InlineData("GET", Preflight, "201|Allow-Origin: https://app.test")]
    [InlineData("GET", "Origin: https://other.test\r\n", "201")]
    [InlineData("GET", "", "201")]
    public async Task The_route_decides_in_place_of_the_backend(string method, string headers, string expected)
    {
        await AddBackendAsync("a", context =>
        {
            context.Response.StatusCode = 201;
            context.Response.Headers.AccessControlAllowOrigin = "*";
            context.Response.Headers.AccessControlAllowCredentials = "true";
            context.Response.Headers.Vary = "Accept";
            return Task.CompletedTask;
        });
        Serve(Rule("a", "'CORS':{'AllowOrigins':['https://app.test']},'Filters':{'RequestHeaders':{'Remove':['Origin']}}"));

        string head = await HeadAsync(method, headers);

        Assert.Equal(expected, Summary(head));
        Assert.Contains("Vary: Accept\r\n", head, StringComparison.Ordinal);
        Assert.Contains("Vary: Origin\r\n", head, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_script_can_read_a_refusal_and_a_preflight_request_takes_no_token()
    {
        await AddBackendAsync("a");
        const string Cors = "'CORS':{'AllowOrigins':['*'],'ExposeHeaders':['*'],'AllowCredentials':true}";
        Serve(Rule("a", Cors + ",'Limits':{'Rate':{'RequestsPerSecond':1}}"));

        Assert.StartsWith("200", Summary(await HeadAsync("OPTIONS", Preflight)));
        Assert.StartsWith("200", Summary(await HeadAsync("GET", Origin)));
        Assert.Equal(
            "429|Allow-Origin: https://app.test|Allow-Credentials: true|Expose-Headers: Content-Type, Retry-After",
            Summary(await HeadAsync("GET", Origin)));
    }

    /// <summary>The status, and the headers of CORS without their common prefix.</summary>
    private static string Summary(string head)
    {
        const string Prefix = "Access-Control-";
        IEnumerable<string> lines = head.Split("\r\n").Where(line => line.StartsWith(Prefix, StringComparison.Ordinal));
        return string.Join('|', [head[9..12], .. lines.Select(line => line[Prefix.Length..])]);
    }

    private async Task<string> HeadAsync(string method, string headers)
    {
        using RawPeer client = await RawPeer.ConnectAsync(Port);
        await client.SendAsync($"{method} / HTTP/1.1\r\nHost: shop.test\r\n{headers}\r\n");
        return await client.ReadHeadAsync();
    }
}
