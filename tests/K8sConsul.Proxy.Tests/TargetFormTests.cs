using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests;

/// <summary>The request targets other than a path in ASCII, through two proxies. A character of these texts is one byte.</summary>
[CiTier]
public sealed class TargetFormTests : MeshTest
{
    private const string Cafe = "/caf\u00c3\u00a9";

    [Theory]
    [InlineData("GET http://other:81/a?b", "GET /a?b", "other:81")]
    [InlineData("GET HTTPS://[::1]", "GET /", "[::1]")]
    [InlineData("GET http://other?a=/b", "GET /?a=/b", "other")]
    [InlineData("GET http://other//a/../b", "GET //b", "other")]
    [InlineData("GET /a?b=http://other/", "GET /a?b=http://other/", "db")]
    [InlineData("OPTIONS *", "OPTIONS *", "db")]
    [InlineData("OPTIONS http://other", "OPTIONS *", "other")]
    [InlineData("OPTIONS /", "OPTIONS /", "db")]
    [InlineData($"GET {Cafe}?{Cafe}", $"GET {Cafe}?{Cafe}", "db")]
    [InlineData($"GET http://other{Cafe}", $"GET {Cafe}", "other")]
    [InlineData("GET /caf%C3%A9", "GET /caf%C3%A9", "db")]
    [InlineData($"GET /a/..{Cafe}", "GET /caf%C3%A9", "db")]
    public async Task The_application_gets_the_request_that_the_client_meant(string sent, string line, string host) =>
        Assert.StartsWith($"{line} HTTP/1.1\r\nHost: {host}\r\n", await ForwardAsync(sent));

    [Theory]
    [InlineData("/admin\u00a0", "/admin%A0")]
    [InlineData("/admin\u0085", "/admin%85")]
    [InlineData("/admin\u00c2\u00a0", "/admin%C2%A0")]
    [InlineData("/admin\u00ef\u00bb\u00bf", "/admin%EF%BB%BF")]
    [InlineData("/a/..\u00c0\u00afadmin", "/a/..%C0%AFadmin")]
    public async Task Bytes_that_a_server_might_drop_or_misread_are_escaped(string sent, string target) =>
        Assert.StartsWith($"GET {target} HTTP/1.1\r\n", await ForwardAsync($"GET {sent}"));

    [Theory]
    [InlineData("/café", $"GET {Cafe}/a", "GET /v1/a")]
    [InlineData("/café", "GET /caf%c3%a9/a", "GET /v1/a")]
    [InlineData("/a", $"GET /a{Cafe}", "GET /v1/caf%C3%A9")]
    [InlineData("/", "OPTIONS *", "OPTIONS /v1")]
    public async Task A_route_matches_and_rewrites_every_spelling(string prefix, string sent, string line)
    {
        string router = "{'Kind':'service-router','Name':'db','Routes':[{'Match':{'HTTP':{'PathPrefix':'" + prefix
            + "'}},'Destination':{'PrefixRewrite':'/v1'}}]}";

        Assert.StartsWith($"{line} HTTP/1.1\r\n", await ForwardAsync(sent, router));
    }

    [Theory]
    [InlineData("GET *")]
    [InlineData("OPTIONS *?a")]
    [InlineData("GET ftp://db/")]
    [InlineData("GET http:///a")]
    [InlineData("GET http://:80/")]
    [InlineData("GET http://db@other/")]
    [InlineData(@"GET http://db\other/")]
    [InlineData("GET http://db#a")]
    [InlineData("GET http://db/#a")]
    [InlineData("GET http://café/")]
    [InlineData("CONNECT http://db/")]
    public async Task Other_targets_are_refused(string line)
    {
        await AddServiceAsync();
        Apply(Http);

        Assert.Equal("400 invalid request target", await CallAsync(line));
    }

    [Fact]
    public async Task An_ingress_gateway_routes_by_the_host_of_the_absolute_form()
    {
        await AddServiceAsync(context =>
        {
            context.Response.ContentLength = context.Request.Host.Value!.Length;
            return context.Response.WriteAsync(context.Request.Host.Value, context.RequestAborted);
        });
        int port = Ports.Take();
        Web.Kind = "ingress-gateway";
        Apply(Http, "{'Kind':'ingress-gateway','Name':'web','Listeners':[{'Protocol':'http','Port':" + port
            + ",'Services':[{'Name':'db','Hosts':['db.test']}]}]}");

        Assert.Equal("200 db.test", await CallAsync(port, "GET http://db.test/", host: "other.test"));
        Assert.Equal("404 no route", await CallAsync(port, "GET http://other.test/", host: "db.test"));
    }

    /// <returns>The head that the application receives.</returns>
    private async Task<string> ForwardAsync(string line, params string[] entries)
    {
        using TcpListener application = RawPeer.Listen();
        AddSidecar("db", ((IPEndPoint)application.LocalEndpoint).Port);
        Apply([Http, .. entries]);
        using RawPeer client = await RawPeer.ConnectAsync(Web.UpstreamPort);
        await client.SendAsync($"{line} HTTP/1.1\r\nHost: db\r\n\r\n");
        using RawPeer server = await RawPeer.AcceptAsync(application);
        return await server.ReadHeadAsync();
    }
}
