using System.Collections.Concurrent;
using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Tests.ApiGateway;
using K8sConsul.Proxy.Tests.Jwt;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.Guards;

/// <summary>The backend <c>shop</c> is guarded by <c>login</c>, which admits every request as the user ann by default.</summary>
public sealed class ExternalAuthTests : GatewayTest
{
    private const string Forged = "X-User: eve\r\nX_User: eve\r\nx.user: eve\r\nX-Groups: admin\r\n";

    private static readonly GatewayExternalAuth _guard =
        new() { Service = "login", Path = "/auth?a=b", ResponseHeaders = ["X-User", "X-Groups"] };

    private static readonly GatewayExternalAuth _prefixed = _guard with { Path = "", PathPrefix = "/check/" };

    /// <summary>The request lines and the headers that the two have received.</summary>
    private readonly ConcurrentQueue<string> _asked = new();
    private readonly ConcurrentQueue<string> _served = new();

    private RequestDelegate _decide = context =>
    {
        context.Response.Headers["X-User"] = "ann";
        context.Response.Headers["X-Other"] = "1";
        return Task.CompletedTask;
    };

    [Theory]
    [InlineData(false, "GET /auth?a=b", true)]
    [InlineData(true, "POST /check/orders?id=1", false)]
    public async Task The_service_learns_the_request_from_the_gateway_alone(bool hasPrefix, string line, bool getsCookies)
    {
        await ServeAsync((hasPrefix ? _prefixed : _guard) with { RequestHeaders = ["X-Key", "X-Forwarded-Uri", "Content-Length"] });
        const string Headers = "Cookie: s=1\r\nCookie: t=2\r\nAuthorization: a\r\nX-Key: k\r\nX-Private: p\r\nContent-Length: 4\r\n"
            + "X-Forwarded-For: 10.0.0.1\r\nX-Forwarded-Uri: /open\r\nX-Original-URL: http://a/open\r\nSCRIPT_NAME: /x\r\n";

        Assert.StartsWith("HTTP/1.1 200", await ExchangeAsync("POST /x/../orders?id=1", Headers, "body"));

        string[] asked = Assert.Single(_asked).Split('\n');
        Assert.Equal(line, asked[0]);
        Assert.Equal(
            [
                "authorization=a", "host=shop.test", "x-forwarded-for=127.0.0.1", "x-forwarded-host=shop.test", "x-forwarded-method=POST",
                "x-forwarded-proto=http", "x-forwarded-uri=/orders?id=1", "x-key=k", "x-original-method=POST",
                "x-original-url=http://shop.test/orders?id=1", "x-real-ip=127.0.0.1",
            ],
            asked[1..].Except(["cookie=s=1; t=2", "content-length=0"]).Order(StringComparer.Ordinal));
        Assert.Equal(getsCookies, asked.Contains("cookie=s=1; t=2"));
        Assert.Contains("content-length=4", Assert.Single(_served));
    }

    [Theory]
    [InlineData("/", "x-user=ann")]
    [InlineData("/public", "")]
    [InlineData("/blog", "x-groups=admin x-user=eve x.user=eve x_user=eve")]
    public async Task A_backend_gets_its_identity_headers_only_from_the_service(string path, string expected)
    {
        await ServeAsync(_guard);
        string trailers = $"0\r\n{Forged}\r\n";

        await ExchangeAsync($"POST {path}", Forged + "Transfer-Encoding: chunked\r\n", path == "/blog" ? "0\r\n\r\n" : trailers);

        IEnumerable<string> lines = Assert.Single(_served).Split('\n').Where(it => it.Contains("user") || it.Contains("groups"));
        Assert.Equal(expected, string.Join(' ', lines.Order(StringComparer.Ordinal)));
        Assert.DoesNotContain("x-other", _served.Single());
    }

    [Theory]
    [InlineData("SCRIPT_NAME", false)]
    [InlineData("X-HTTP-Method-Override", false)]
    [InlineData("X-HTTP-Method-Override", true)]
    public async Task A_header_that_changes_the_request_reaches_the_backend_only_if_the_service_has_seen_it(string name, bool isListed)
    {
        await ServeAsync(_guard with { RequestHeaders = isListed ? [name] : [] });

        Assert.StartsWith("HTTP/1.1 200", await ExchangeAsync("POST /", $"{name}: DELETE\r\nContent-Length: 0\r\n"));

        Assert.Equal((isListed, isListed), (Assert.Single(_asked).Contains("=DELETE"), Assert.Single(_served).Contains("=DELETE")));
    }

    [Fact]
    public async Task Another_spelling_of_such_a_header_reaches_neither()
    {
        await ServeAsync(_guard with { RequestHeaders = ["X-HTTP-Method-Override"] });

        Assert.StartsWith("HTTP/1.1 200", await ExchangeAsync("POST /", "X_HTTP_Method_Override: DELETE\r\nContent-Length: 0\r\n"));

        Assert.DoesNotContain("=DELETE", Assert.Single(_asked) + Assert.Single(_served));
    }

    [Theory]
    [InlineData("failing", "/public")]
    [InlineData("no room", "/public")]
    [InlineData("wildcard", "/public")]
    [InlineData("wildcard", "/")]
    [InlineData("two ports", "/public")]
    public async Task No_other_rule_and_no_omitted_header_lets_a_client_name_its_groups(string setup, string path)
    {
        await AddBackendAsync("login", _decide);
        await AddBackendAsync("ns/shop:80", context => NoteAsync(context, _served));
        await AddBackendAsync("ns/shop:81", context => NoteAsync(context, _served));
        GatewayExternalAuth guard = _guard with { ResponseHeaders = [setup == "wildcard" ? "*" : "Remote-Groups"] };
        GatewayRule guarded = Rule(setup == "no room" ? "ns/shop:82" : "ns/shop:80") with { ExternalAuth = guard };
        bool fails = setup is "failing" or "no room";
        Serve(
            Rule(setup == "two ports" ? "ns/shop:81" : "ns/shop:80", "'Match':{'PathPrefix':'/public'}"),
            fails ? guarded.Failing(setup) : guarded);

        Assert.StartsWith("HTTP/1.1 200", await ExchangeAsync($"GET {path}", "Remote-Groups: admins\r\n"));

        Assert.DoesNotContain("admins", Assert.Single(_served));
        Assert.StartsWith(fails ? "HTTP/1.1 500" : "HTTP/1.1 200", await ExchangeAsync("GET /"));
    }

    [Fact]
    public async Task A_wildcard_takes_all_headers_that_cannot_change_the_request()
    {
        _decide = context =>
        {
            context.Response.Headers["X-User"] = "ann";
            context.Response.Headers["SCRIPT_NAME"] = "/x";
            context.Response.Headers.Host = "other.test";
            context.Response.ContentType = "text/html";
            return context.Response.WriteAsync("ok");
        };
        await ServeAsync(_prefixed with { ResponseHeaders = ["*"] });

        Assert.StartsWith("200", await GetAsync(headers: "X_User: eve\r\n"));

        Assert.Contains("x-user=ann", Assert.Single(_served));
        Assert.DoesNotMatch("eve|script_name|other.test|text/html", _served.Single());
    }

    [Theory]
    [InlineData(202, false, 200)]
    [InlineData(202, true, 403)]
    [InlineData(304, false, 403)]
    [InlineData(302, false, 302)]
    [InlineData(401, true, 401)]
    [InlineData(403, false, 403)]
    [InlineData(404, false, 404)]
    [InlineData(500, false, 503)]
    public async Task Only_the_status_of_the_contract_admits(int status, bool hasPrefix, int expected)
    {
        _decide = Handlers.Of(context => context.Response.StatusCode = status);
        await ServeAsync(hasPrefix ? _prefixed : _guard);

        Assert.StartsWith($"HTTP/1.1 {expected}", await ExchangeAsync("GET /"));
        Assert.Equal(expected == 200 ? 1 : 0, _served.Count);
    }

    [Fact]
    public async Task A_refusal_with_a_gRPC_status_stays_a_refusal()
    {
        _decide = Handlers.Of(context =>
        {
            context.Response.StatusCode = 403;
            context.Response.Headers["grpc-status"] = "7";
        });
        await ServeAsync(_guard);

        Assert.StartsWith("HTTP/1.1 403", await ExchangeAsync("GET /"));
    }

    [Fact]
    public async Task The_status_200_of_a_failed_gRPC_call_admits_nothing()
    {
        _decide = Handlers.Of(context => context.Response.Headers["grpc-status"] = "14");
        await ServeAsync(_guard with { RequestHeaders = ["Content-Type"] });

        using HttpResponseMessage response = await SendAsync("/", isGrpc: true);

        Assert.DoesNotContain("application/grpc", Assert.Single(_asked));
        Assert.Empty(_served);
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(KeepingStream.BodyBytesMax, false)]
    [InlineData(KeepingStream.BodyBytesMax, true)]
    [InlineData(KeepingStream.BodyBytesMax + 1, false)]
    public async Task A_refusal_reaches_the_client_with_its_headers_and_a_bounded_body(int bytes, bool http2)
    {
        _decide = context =>
        {
            context.Response.StatusCode = 401;
            context.Response.Headers.Location = "https://id.test/";
            context.Response.Headers.SetCookie = new(["a=1", "b=2"]);
            context.Response.Headers.WWWAuthenticate = "Basic";
            return context.Response.WriteAsync(new string('x', bytes));
        };
        await ServeAsync(_guard);

        using HttpResponseMessage response = await SendAsync("/", http2);

        Assert.Equal((HttpStatusCode.Unauthorized, new Uri("https://id.test/")), (response.StatusCode, response.Headers.Location));
        Assert.Equal(["a=1", "b=2"], response.Headers.GetValues("Set-Cookie"));
        Assert.Equal("Basic", response.Headers.WwwAuthenticate.ToString());
        Assert.Equal(bytes > KeepingStream.BodyBytesMax ? 0 : bytes, (await response.Content.ReadAsByteArrayAsync()).Length);

        using HttpResponseMessage grpc = await SendAsync("/", isGrpc: true);
        Assert.Equal(["16"], grpc.Headers.GetValues("grpc-status"));
    }

    [Theory]
    [InlineData("/start", "GET /a?b=c&d", "302 .*Location: /start.rd=%2Fa%3Fb%3Dc%26d\r")]
    [InlineData("/start", "GET //other.test", "302 .*Location: /start.rd=%2Fother.test\r")]
    [InlineData("https://id.test/?a=b", "HEAD /a", "302 .*Location: https://id.test/.a=b&rd=http%3A%2F%2Fshop.test%2Fa\r")]
    [InlineData("/start", "DELETE /a", "401 ")]
    public async Task A_browser_without_a_session_is_sent_to_sign_in(string signIn, string line, string expected)
    {
        _decide = Handlers.Of(context => context.Response.StatusCode = 401);
        await ServeAsync(_guard with { SignInUrl = signIn });

        Assert.Matches("(?s)^HTTP/1.1 " + expected, await ExchangeAsync(line));
    }

    [Fact]
    public async Task A_renewed_session_reaches_the_client()
    {
        _decide = Handlers.Of(context => context.Response.Headers.SetCookie = new(["s_0=1", "s_1=2"]));
        await ServeAsync(_guard);

        Assert.Contains("Set-Cookie: s_0=1\r\nSet-Cookie: s_1=2\r\n", await ExchangeAsync("GET /"));
    }

    [Theory]
    [InlineData("hangs", 503, "the request timeout of 5000 ms has passed")]
    [InlineData("stalls", 503, "the request timeout of 5000 ms has passed")]
    [InlineData("crashes", 503, "cannot ask login")]
    [InlineData("idle", 503, "cannot ask idle")]
    [InlineData("absent", 500, "the backend absent is missing")]
    [InlineData("db", 503, "check its intentions")]
    public async Task Without_a_verdict_the_request_is_refused(string fault, int status, string cause)
    {
        _decide = async context =>
        {
            await (fault == "stalls" ? context.Response.WriteAsync("begun") : Task.CompletedTask);
            await Task.Delay(fault == "crashes" ? 0 : Timeout.Infinite, context.RequestAborted);
            context.Abort();
        };
        Backends.AddRange([Fixed("idle"), InMesh("db")]);
        UseMesh(await AddServiceAsync(), Http, DenyIf("'PathPrefix':'/'"));
        await ServeAsync(_guard with { Service = fault is "idle" or "absent" or "db" ? fault : "login" });

        Task<string> call = GetAsync();
        if (fault is "hangs" or "stalls")
        {
            await Eventually.TrueAsync(() => !_asked.IsEmpty, "the service is asked");
            Time.Advance(TimeSpan.FromSeconds(5));
        }

        Assert.StartsWith($"{status}", await call);
        Assert.Empty(_served);
        Assert.Contains(Log.Lines, line => line.Contains("route shop: ") && line.Contains(cause));
    }

    [Fact]
    public async Task A_client_that_leaves_ends_the_call_to_the_service()
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _decide = context =>
        {
            context.RequestAborted.Register(ended.SetResult);
            return ended.Task;
        };
        await ServeAsync(_guard);
        using var leave = new CancellationTokenSource();
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{Port}/")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        Task call = Client.SendAsync(request, leave.Token);
        await Eventually.TrueAsync(() => !_asked.IsEmpty, "the service is asked");

        await leave.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await ended.Task.InTimeAsync();
        Assert.Empty(_served);
    }

    [Fact]
    public async Task A_listener_gives_the_guard_to_its_rules_and_the_service_is_asked_once()
    {
        await ServeAsync(_guard);
        GatewayHost host = Host("", Rule("shop", "'Match':{'PathPrefix':'/public'},'ExemptFrom':['external-auth']"), Rule("shop"));
        ListenerPolicy policy = new() { ExternalAuth = _guard };

        Serve(Listener("", host) with { Default = policy });
        int[] byDefault = [await CountQuestionsAsync("/"), await CountQuestionsAsync("/public"), await CountQuestionsAsync("/public/../a")];
        Serve(Listener("", host) with { Default = policy, Override = new() { ExternalAuth = _guard with { } } });
        int[] byOverride = [await CountQuestionsAsync("/"), await CountQuestionsAsync("/public")];

        Assert.Equal([1, 0, 1], byDefault);
        Assert.Equal([1, 1], byOverride);
    }

    [Fact]
    public async Task The_service_gets_the_token_that_a_JWT_guard_removes_and_only_valid_ones()
    {
        using var issuer = new TestIssuer();
        JwtProviders.Add(JwtProvider.Of(Entries($"{{'Kind':'jwt-provider','Name':'sso',{issuer.InlineKeys}}}")[0])!);
        await ServeAsync(_guard);
        Serve(Rule("shop", "'JWT':{'Providers':[{'Name':'sso'}]}") with { ExternalAuth = _guard });

        Assert.StartsWith("401", await GetAsync());
        Assert.StartsWith("200", await GetAsync(headers: issuer.Bearer()));

        Assert.Contains("authorization=Bearer", Assert.Single(_asked));
        Assert.DoesNotContain("authorization", Assert.Single(_served));
    }

    [Fact]
    public async Task A_dry_run_asks_the_service_and_not_the_backend()
    {
        _decide = Handlers.Of(context => context.Response.StatusCode = 401);
        await ServeAsync(_guard with { SignInUrl = "/start" });

        Explanation explanation = await ExplainAsync("http://shop.test:8080/a", client: "192.0.2.1");

        Assert.Equal((302, "/start?rd=%2Fa"), (explanation.Status, explanation.Location));
        Assert.Equal("route shop: login has responded with status 401", Assert.Single(explanation.Guards).Cause);
        Assert.Contains("x-forwarded-for=192.0.2.1", Assert.Single(_asked));
        Assert.Empty(_served);
    }

    private static async Task NoteAsync(HttpContext context, ConcurrentQueue<string> requests)
    {
        await context.Request.Body.CopyToAsync(Stream.Null);
        IHttpRequestTrailersFeature trailers = context.Features.GetRequiredFeature<IHttpRequestTrailersFeature>();
        IEnumerable<string> fields = context.Request.Headers
            .Concat(trailers.Available ? trailers.Trailers : new HeaderDictionary())
            .Select(it => $"{it.Key.ToLowerInvariant()}={it.Value}");
        string line = $"{context.Request.Method} {context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget}";
        requests.Enqueue(string.Join('\n', fields.Prepend(line)));
    }

    private async Task ServeAsync(GatewayExternalAuth guard)
    {
        await AddBackendAsync("login", async context =>
        {
            await NoteAsync(context, _asked);
            await _decide(context);
        });
        await AddBackendAsync("shop", context => NoteAsync(context, _served));
        await AddBackendAsync("blog", context => NoteAsync(context, _served));
        Serve(
            Rule("blog", "'Match':{'PathPrefix':'/blog'}"),
            Rule("shop", "'Match':{'PathPrefix':'/public'}"),
            Rule("shop") with { ExternalAuth = guard });
    }

    private async Task<int> CountQuestionsAsync(string path)
    {
        _asked.Clear();
        Assert.StartsWith("200", await GetAsync(path));
        return _asked.Count;
    }

    private async Task<string> ExchangeAsync(string line, string headers = "", string body = "")
    {
        using RawPeer client = await RawPeer.ConnectAsync(Port);
        await client.SendAsync($"{line} HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n{headers}\r\n{body}");
        return await client.ReadThroughAsync(end: null);
    }
}
