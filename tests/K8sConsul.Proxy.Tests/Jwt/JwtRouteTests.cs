using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Tests.ApiGateway;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests.Jwt;

/// <summary>An API gateway enforces the JWT requirements of its routes.</summary>
public sealed class JwtRouteTests : GatewayTest
{
    private const string Admins = "'JWT':{'Providers':[{'Name':'sso','VerifyClaims':[{'Path':['role'],'Value':'admin'}]}]}";

    [Fact]
    public async Task A_refusal_says_whether_another_token_would_help()
    {
        using var issuer = new TestIssuer();
        using var other = new TestIssuer();
        await AddBackendAsync("shop");
        AddProvider(issuer.InlineKeys);
        Serve(Models.Rule("shop", Admins));

        Assert.Equal("401 Bearer", await ChallengeAsync("/"));
        Assert.Equal("401 Bearer error=\"invalid_token\"", await ChallengeAsync("/?access_token=" + other.Sign("'role':'admin'")));
        Assert.Equal("403 ", await ChallengeAsync("/?access_token=" + issuer.Sign("'role':'user'")));
        Assert.Equal("200 shop GET /a", await GetAsync("/a?access_token=" + issuer.Sign("'role':'admin'")));

        using HttpResponseMessage call = await SendAsync("/", isGrpc: true);
        Assert.Equal((HttpStatusCode.OK, "16"), (call.StatusCode, call.Headers.GetValues("grpc-status").Single()));
    }

    [Fact]
    public async Task A_route_without_its_provider_or_its_keys_fails()
    {
        using var issuer = new TestIssuer();
        await AddBackendAsync("shop");
        Serve(Models.Rule("shop", Admins));
        Assert.StartsWith("500", await GetAsync(headers: issuer.Bearer("'role':'admin'")), StringComparison.Ordinal);

        int port = await StartServerAsync(context => context.Response.WriteAsync("{}", context.RequestAborted));
        AddProvider("'JSONWebKeySet':{'Remote':{'URI':'http://127.0.0.1:" + port + "'}}");
        Serve(Models.Rule("shop", Admins));
        Assert.StartsWith("503", await GetAsync(headers: issuer.Bearer("'role':'admin'")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_open_route_passes_no_forged_payload()
    {
        using var issuer = new TestIssuer();
        await AddBackendAsync("shop", context =>
        {
            string user = context.Request.Headers["X-User"].ToString();
            context.Response.ContentLength = user.Length;
            return context.Response.WriteAsync(user, context.RequestAborted);
        });
        AddProvider(issuer.InlineKeys + ",'Forwarding':{'HeaderName':'X-User'}");
        Serve(Models.Rule("shop", "'Match':{'PathPrefix':'/admin'}," + Admins), Models.Rule("shop"));

        Assert.Equal("200 ", await GetAsync("/", headers: "X-User: root\r\n"));
        Assert.Equal(
            "200 " + TestIssuer.Encode("{'role':'admin'}"),
            await GetAsync("/admin", headers: "X-User: root\r\n" + issuer.Bearer("'role':'admin'")));
    }

    [Fact]
    public async Task A_payload_cannot_be_forged_as_a_trailer()
    {
        const string Rest = "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\nX-User: root\r\nx_user: root\r\nChecksum: 1\r\n";
        using var issuer = new TestIssuer();
        await AddBackendAsync("shop", Edge.EdgeTest.ShowTrailersAsync);
        AddProvider(issuer.InlineKeys + ",'Forwarding':{'HeaderName':'X-User'}");
        Serve(Models.Rule("shop", "'Match':{'PathPrefix':'/admin'}," + Admins), Models.Rule("shop"));

        Assert.Equal("200 Checksum", await CallAsync(Port, "POST /", Rest));
        Assert.Equal("200 Checksum", await CallAsync(Port, "POST /admin", issuer.Bearer("'role':'admin'") + Rest));
    }

    private void AddProvider(string members) =>
        JwtProviders.Add(JwtProvider.Of(Entries("{'Kind':'jwt-provider','Name':'sso'," + members + "}")[0])!);

    private async Task<string> ChallengeAsync(string target)
    {
        using HttpResponseMessage response = await SendAsync(target);
        return $"{(int)response.StatusCode} {response.Headers.WwwAuthenticate}";
    }
}
