using K8sConsul.Mesh;
using K8sConsul.Proxy.Tests.Jwt;
using Microsoft.AspNetCore.Http;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.ApiGateway;

/// <summary>A request such as <c>/Admin</c> keeps its rule, and must also pass the guard of <c>/admin</c>.</summary>
public sealed class CoveringGuardTests : GatewayTest
{
    private const string Admin = "'Match':{'PathPrefix':'/admin'},";
    private const string Closed = "'AllowedAddresses':['192.0.2.1']";
    private const string Sso = "'JWT':{'Providers':[{'Name':'sso'}]}";

    [Theory]
    [InlineData("'PathPrefix':'/admin'", "GET /Admin,GET /ADMIN/x,GET //Admin", "GET /Administrator,GET /About")]
    [InlineData("'PathExact':'/admin'", "GET /admin/,GET /Admin/", "GET /Admin/x")]
    [InlineData("'PathExact':'/admin/'", "GET /admin", "GET /admin/x")]
    [InlineData("'PathPrefix':'/café'", "GET /CAF%C3%89/x", "GET /CAF%C3%89s")]
    [InlineData("'PathRegex':'/v[0-9]/userList'", "GET /v1/userlist,GET /V1/userList/", "GET /v1/users")]
    [InlineData("'PathPrefix':'/admin','Methods':['GET']", "HEAD /admin,head /Admin", "POST /Admin")]
    public async Task A_guard_covers_other_spellings_unless_guards_are_exact(string match, string covered, string others)
    {
        await AddBackendAsync("a");
        GatewayRule[] rules = [Rule("a", "'Match':{" + match + "}," + Closed), Rule("a")];

        Serve(rules);
        await ExpectAsync("403", covered);
        await ExpectAsync("200", others);

        ExactGuards = true;
        Serve(rules);
        await ExpectAsync("200", covered);
    }

    [Fact]
    public async Task A_rule_that_names_the_spelling_wins_and_precedence_stays()
    {
        await AddBackendAsync("a");
        GatewayRule[] guarded =
            [Rule("a", "'Match':{'PathPrefix':'/admin/open'}"), Rule("a", Admin + Closed), Rule("a", "'Match':{'PathPrefix':'/Admin'}")];
        Serve(Listener("", Host("open.test", Rule("a")), Host("", [.. guarded, Rule("a")])));

        await ExpectAsync("200", "GET /Admin,GET /Admin/x,GET /ADMIN/open");
        await ExpectAsync("403", "GET /ADMIN,GET /admin");
        Assert.Equal("200 a GET /ADMIN", await GetAsync("/ADMIN", "open.test"));
    }

    [Fact]
    public async Task With_a_token_the_request_reaches_its_own_backend_and_keeps_the_token()
    {
        using var issuer = new TestIssuer();
        await AddBackendAsync("admin");
        await AddBackendAsync("site", context =>
        {
            string text = $"{context.Request.Path} {context.Request.Headers.Authorization.Count} {context.Request.Headers["X-User"]}";
            context.Response.ContentLength = text.Length;
            return context.Response.WriteAsync(text, context.RequestAborted);
        });
        string provider = "{'Kind':'jwt-provider','Name':'sso','Forwarding':{'HeaderName':'X-User'}," + issuer.InlineKeys + "}";
        JwtProviders.Add(JwtProvider.Of(Entries(provider)[0])!);
        Serve(Rule("admin", Admin + Sso), Rule("site"));

        Assert.StartsWith("401", await GetAsync("/Admin"));
        Assert.Equal("200 /Admin 1 eyJhIjoxfQ", await GetAsync("/Admin", headers: issuer.Bearer("'a':1")));

        Serve(Rule("admin", Admin + Sso), Rule("site", "'JWT':{'Providers':[{'Name':'sso','VerifyClaims':[{'Path':'a','Value':'1'}]}]}"));
        Assert.StartsWith("403", await GetAsync("/Admin", headers: issuer.Bearer("'a':2")));
        Assert.Equal("200 /Admin 0 eyJhIjoxfQ", await GetAsync("/Admin", headers: issuer.Bearer("'a':1")));
    }

    [Fact]
    public async Task A_request_counts_once_against_its_own_limit_and_the_covering_one()
    {
        await AddBackendAsync("a");
        GatewayRule Limited(string match, string scope, int rate) =>
            Rule("a", $"{match}'LimitScope':'{scope}','Limits':{{'Rate':{{'RequestsPerMinute':{rate}}}}}");
        Serve(Limited("'Match':{'PathExact':'/admin'},", "admin", 2), Limited(Admin, "admin", 2), Limited("", "site", 3));

        await ExpectAsync("200", "GET /Admin,GET /ADMIN");
        await ExpectAsync("429", "GET /Admin,GET /admin");
        await ExpectAsync("200", "GET /");
        await ExpectAsync("429", "GET /");
    }

    [Theory]
    [InlineData(2, 9)]
    [InlineData(9, 2)]
    public async Task The_smaller_limit_of_a_body_applies(int covering, int own)
    {
        await AddBackendAsync("a");
        Serve(Rule("a", $"{Admin}'Limits':{{'MaxRequestBytes':{covering}}}"), Rule("a", $"'Limits':{{'MaxRequestBytes':{own}}}"));

        Assert.StartsWith("413", await CallAsync(Port, "POST /Admin", "Content-Length: 3\r\n"));
        Assert.StartsWith("413", await CallAsync(Port, "POST /Admin", "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n"));
    }

    [Fact]
    public async Task An_invalid_rule_covers_too_and_a_preflight_needs_no_token()
    {
        await AddBackendAsync("a");
        Serve(
            Rule("", "'Match':{'PathPrefix':'/keys'},'Error':'the filter does not exist'"),
            Rule("a", Admin + Sso + ",'CORS':{'AllowOrigins':['*']}"),
            Rule("a"));

        Assert.StartsWith("500", await GetAsync("/Keys"));
        Assert.StartsWith("20", await CallAsync(Port, "OPTIONS /Admin", "Origin: https://a\r\nAccess-Control-Request-Method: PUT\r\n"));
        Assert.StartsWith("500", await CallAsync(Port, "OPTIONS /Admin"));
    }

    [Fact]
    public async Task A_preflight_reaches_its_own_backend_if_the_covering_rule_needs_no_token()
    {
        await AddBackendAsync("a");
        Serve(Rule("a", Admin + "'Limits':{'MaxRequestBytes':9},'CORS':{'AllowOrigins':['https://b']}"), Rule("a"));

        string response = await CallAsync(Port, "OPTIONS /Admin", "Origin: https://a\r\nAccess-Control-Request-Method: PUT\r\n");

        Assert.Equal("200 a OPTIONS /Admin", response);
    }

    private async Task ExpectAsync(string status, string requests)
    {
        foreach (string request in requests.Split(','))
        {
            Assert.Equal((request, status), (request, (await CallAsync(Port, request, "Connection: close\r\n"))[..3]));
        }
    }
}
