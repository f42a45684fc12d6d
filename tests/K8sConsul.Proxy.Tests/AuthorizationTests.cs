using System.Net.WebSockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests;

public sealed class AuthorizationTests : MeshTest
{
    /// <summary>
    /// Random targets go to the public listener as HTTP/1.1, and through a calling proxy as HTTP/2. The application must receive the
    /// normalized bytes, exactly when the rule allows them; and decoding them must not reveal a dot segment or the denied prefix.
    /// </summary>
    [Theory]
    [SearchedData(1, false, "KEEP_UNCHANGED", Count = 1)]
    [SearchedData(2, true, "UNESCAPE_AND_FORWARD", Count = 1)]
    [SearchedData(3, false, "REJECT_REQUEST", Count = 1)]
    public async Task The_path_that_was_authorized_is_the_path_that_the_application_receives(int seed, bool merge, string slashes)
    {
        string[] pieces =
            @"/ / / ../ ./ .. admin admin %61dmin %2561dmin a %2e %2E%2e/ %2F %2f %5C \ ; %3B ? %3F # %25 %20 %C3%A9 %ff + { | % @"
            .Split(' ');
        var options = new RequestNormalization { MergeSlashes = merge, PathWithEscapedSlashesAction = slashes };
        string mesh = "{'Kind':'mesh','HTTP':{'Incoming':{'RequestNormalization':" + JsonSerializer.Serialize(options) + "}}}";
        Sidecar db = await AddServiceAsync();
        Apply(Http, mesh, DenyIf("'PathPrefix':'/admin'"));
        await using Stream direct = await ConnectTlsAsync(db.Port, Web.Credentials);
        await using Stream proxied = await ConnectAsync(Web.UpstreamPort);
        var random = new Random(seed);
        SortedSet<string> statuses = [];

        for (int i = 0; i < 400; i++)
        {
            string raw = "/" + string.Concat(random.GetItems(pieces, random.Next(1, 7)));
            var target = RequestTarget.Normalize(raw, options);
            bool hidesParent = Regex.IsMatch(target.Path, @"(?i)(/|%2f|%5c)\.\.($|/|%2f|%5c|;|%3b)");

            // Before "admin" come only empty and "." segments. Servers cut off their parameters before or after they decode.
            string sent = target.Path.ToString();
            bool isAdmin = Regex.IsMatch(Regex.Replace(sent, ";[^/]*", ""), @"(?i)^((/|%2f|%5c)\.?)*(/|%2f|%5c)admin")
                || Regex.IsMatch(Regex.Replace(sent, "(?i)%2f|%5c", "/"), @"(?i)^(/\.?((;|%3b)[^/]*)?)*/admin");
            string expected = target.Action == TargetAction.Reject ? "400 invalid request target"
                : hidesParent || isAdmin ? "403 RBAC: access denied"
                : $"200 db GET {target.Value}";
            string response = await SendRawAsync(direct, $"GET {raw}");
            Assert.Equal((raw, expected), (raw, response));
            Assert.Equal((raw, expected), (raw, await SendRawAsync(proxied, $"GET {raw}")));
            string path = response.Split(' ')[^1].Split('?')[0];
            Assert.DoesNotMatch(@"^/admin|/\.\.?(/|$)|\\", Uri.UnescapeDataString(Regex.Replace(path, "%2[Ff]|%5[Cc]", "_")));
            statuses.Add(response[..3]);
        }

        Assert.Equal("200 400 403", string.Join(' ', statuses));
    }

    [Theory]
    [InlineData("'Methods':['DELETE']", "delete /", "", "403")]
    [InlineData("'Methods':['GET']", "POST /", "Connection: Upgrade\r\nUpgrade: websocket\r\nContent-Length: 0\r\n", "400")]
    [InlineData("'PathPrefix':'/admin'", "GET http://db/admin", "", "403")]
    [InlineData("'PathPrefix':'/admin'", "GET HTTPS://db:1/a/../admin", "", "403")]
    [InlineData("'Header':[{'Name':'Host','Exact':'admin'}]", "GET http://admin/", "", "403")]
    [InlineData("'PathPrefix':'/'", "OPTIONS *", "", "403")]
    [InlineData("'PathExact':'/café'", "GET /café", "", "403")]
    [InlineData("'PathExact':'/café'", "GET /caf%c3%a9", "", "403")]
    [InlineData("'PathPrefix':'/caf%C3%A9'", "GET /café/a", "", "403")]
    [InlineData("'PathRegex':'/café/.*'", "GET //caf%C3%A9/a", "", "403")]
    [InlineData("'PathRegex':'/caf%c3%a9/.*'", "GET /café/a", "", "403")]
    [InlineData("'Header':[{'Name':'x-user','Exact':'zoë'}]", "GET /", "X-User: zoë\r\n", "403")]
    [InlineData("'Header':[{'Name':'x-user','Exact':'a,b'}]", "GET /", "X-User: a\r\nX-User: b\r\n", "403")]
    [InlineData("'Header':[{'Name':'x-user','Present':true}]", "GET /", "X-User:\r\n", "403")]
    public async Task Another_spelling_does_not_avoid_a_deny(string match, string line, string headers, string status)
    {
        Sidecar db = await AddServiceAsync();
        Apply(Http, DenyIf(match));
        await using Stream direct = await ConnectTlsAsync(db.Port, Web.Credentials);

        Assert.StartsWith(status, await SendRawAsync(direct, line, headers));
        Assert.StartsWith(status, await CallAsync(line, headers));
    }

    [Theory]
    [InlineData("GET / HTTP/1.0\r\n\r\n")]
    [InlineData("GET / HTTP/1.1\r\nHost:\r\n\r\n")]
    public async Task A_request_without_a_host_is_judged_with_the_host_that_the_application_would_get(string request)
    {
        await AddServiceAsync();
        Apply(Http, DenyIf("'Header':[{'Name':'Host','Exact':'localhost'}]"));
        using RawPeer client = await RawPeer.ConnectAsync(Web.UpstreamPort);

        await client.SendAsync(request);

        Assert.StartsWith("HTTP/1.1 403", await client.ReadHeadAsync());
    }

    [Fact]
    public async Task The_application_learns_the_caller_from_the_certificate_alone()
    {
        const string Forged = "X-Forwarded-Client-Cert: URI=admin\r\nX_Forwarded_Client_Cert: URI=admin\r\n";
        string seen = "";
        Sidecar db = await AddServiceAsync(context =>
        {
            seen = string.Concat(context.Request.Headers.Where(h => h.Key != "Host").Select(h => h.Value));
            return Task.CompletedTask;
        });
        Apply(Http);
        await using Stream direct = await ConnectTlsAsync(db.Port, Web.Credentials);

        await SendRawAsync(direct, headers: Forged);
        Assert.Matches($"^By={TestCa.UriOf("db")};Hash=[0-9a-f]{{64}};URI={TestCa.UriOf("web")}$", seen);

        const string Mesh = "{'Kind':'mesh','HTTP':{'SanitizeXForwardedClientCert':true,"
            + "'Incoming':{'RequestNormalization':{'HeadersWithUnderscoresAction':'DROP_HEADER'}}}}";
        Apply(Http, Mesh);
        await SendRawAsync(direct, headers: Forged + "a_b: dropped\r\na-b: kept\r\n");
        Assert.Equal("kept", seen);

        Apply(Http, Mesh.Replace("DROP_HEADER", "REJECT_REQUEST"));
        Assert.StartsWith("400", await SendRawAsync(direct, headers: "a_b: 1\r\n"));
    }

    [Fact]
    public async Task A_WebSocket_outlives_the_request_timeout_but_not_its_intention()
    {
        await AddServiceAsync(async context =>
        {
            using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync();
            byte[] message = new byte[1];
            while ((await socket.ReceiveAsync(message, context.RequestAborted)).Count > 0)
            {
                await socket.SendAsync(message, WebSocketMessageType.Binary, endOfMessage: true, context.RequestAborted);
            }
        });
        Apply(Http, RouteAll("'RequestTimeout':'1s'"));
        using var client = new ClientWebSocket();
        await client.ConnectAsync(new Uri($"ws://127.0.0.1:{Web.UpstreamPort}/chat"), Client, CancellationToken.None);
        Time.Advance(TimeSpan.FromMinutes(1));
        byte[] echo = [0];
        await client.SendAsync(new byte[] { 7 }, WebSocketMessageType.Binary, endOfMessage: true, CancellationToken.None);
        await client.ReceiveAsync(echo, CancellationToken.None).InTimeAsync();
        Assert.Equal(7, echo[0]);

        Apply(Http, DenyIf("'PathExact':'/chat'"));

        await Assert.ThrowsAsync<WebSocketException>(() => client.ReceiveAsync(echo, CancellationToken.None).InTimeAsync());
    }

    [Fact]
    public async Task A_deny_by_path_ends_one_stream_of_a_shared_connection()
    {
        var finish = new TaskCompletionSource();
        await AddServiceAsync(async context =>
        {
            await context.Response.Body.FlushAsync(context.RequestAborted);
            await finish.Task.WaitAsync(context.RequestAborted);
            await context.Response.WriteAsync("done", context.RequestAborted);
        });
        Apply(Http);
        using HttpResponseMessage denied = await Client.GetAsync("/secret", HttpCompletionOption.ResponseHeadersRead);
        using HttpResponseMessage allowed = await Client.GetAsync("/public", HttpCompletionOption.ResponseHeadersRead);

        Apply(Http, DenyIf("'PathExact':'/secret'"));

        await Assert.ThrowsAsync<HttpRequestException>(() => denied.Content.ReadAsStringAsync().InTimeAsync());
        finish.SetResult();
        Assert.Equal("done", await allowed.Content.ReadAsStringAsync().InTimeAsync());
        Assert.Contains("rule='web => db Permissions[0]'} 1", await MetricsAsync());
    }
}
