using System.Text;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Tests.Terminating;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests.Jwt;

/// <summary>The sidecar of <c>db</c> enforces the JWT requirements of its intentions.</summary>
public sealed class JwtIntentionTests : MeshTest
{
    private const string Sso = "'JWT':{'Providers':[{'Name':'sso'}]}";
    private const string Admins = "'JWT':{'Providers':[{'Name':'sso','VerifyClaims':[{'Path':['role'],'Value':'admin'}]}]}";
    private const string AllowWeb = "'Sources':[{'Name':'web','Action':'allow'}]";
    private const string Denied = "403 RBAC: access denied";

    [Fact]
    public async Task The_entry_and_the_permission_each_require_their_token()
    {
        const string Permission = "{'Action':'allow','HTTP':{'PathPrefix':'/admin'}," + Admins + "}";
        using var issuer = new TestIssuer();
        await AddServiceAsync();
        Apply(Http, Provider(issuer.InlineKeys), Intentions(Sso + ",'Sources':[{'Name':'web','Permissions':[" + Permission + "]}]"));

        Assert.Equal(Denied, await CallAsync("GET /"));
        Assert.Equal("200 db GET /?a", await CallAsync($"GET /?a&access_token={issuer.Sign()}"));
        Assert.Equal(Denied, await CallAsync("GET /admin", issuer.Bearer()));
        Assert.Equal(Denied, await CallAsync("GET //admin", issuer.Bearer()));
        Assert.Equal("200 db GET /admin", await CallAsync("GET /admin", issuer.Bearer("'role':'admin'")));
        Assert.Contains(Log.Lines, line => line.Contains("JWT provider sso: the claim role does not match", StringComparison.Ordinal));
        Assert.DoesNotContain(Log.Lines, line => line.Contains("eyJ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_permission_sees_the_token_and_the_application_does_not()
    {
        using var issuer = new TestIssuer();
        await AddServiceAsync(context =>
        {
            context.Response.StatusCode = context.Request.Headers.ContainsKey("Authorization") ? 400 : 200;
            return Task.CompletedTask;
        });
        Apply(Http, Provider(issuer.InlineKeys), Intentions(BearersAreAdmins("allow")));

        Assert.Equal(Denied, await CallAsync("GET /", issuer.Bearer("'role':'user'")));
        Assert.Equal("200 ", await CallAsync("GET /", issuer.Bearer("'role':'admin'")));
        Assert.Equal("200 ", await CallAsync("GET /"));
    }

    [Theory]
    [InlineData(Sso + ",'Sources':[{'Name':'api','Action':'allow'}]", false)]
    [InlineData(Sso + ",'Sources':[{'Name':'*','Action':'allow'},{'Name':'web','Action':'deny'}]", true)]
    [InlineData("'Sources':[{'Name':'api','Permissions':[{'Action':'allow','HTTP':{'PathPrefix':'/'}," + Sso + "}]}]", false)]
    public async Task CVE_2023_3518_a_valid_token_does_not_admit_another_service(string members, bool allowsByDefault)
    {
        using var issuer = new TestIssuer();
        (await AddServiceAsync()).AllowsByDefault = allowsByDefault;
        Apply(Http, Provider(issuer.InlineKeys), Intentions(members));

        Assert.Equal(Denied, await CallAsync("GET /", issuer.Bearer()));
    }

    [Fact]
    public async Task A_caller_that_needs_no_token_cannot_forge_the_payload()
    {
        using var issuer = new TestIssuer();
        await AddServiceAsync(context =>
        {
            string user = context.Request.Headers["X-User"].ToString();
            context.Response.ContentLength = user.Length;
            return context.Response.WriteAsync(user, context.RequestAborted);
        });
        string provider = Provider(issuer.InlineKeys + ",'Forwarding':{'HeaderName':'X-User'}");

        Apply(Http, provider, Intentions(Sso + ",'Sources':[{'Name':'api','Action':'allow'}]"));
        Assert.Equal("200 ", await CallAsync("GET /", "X-User: root\r\n"));

        Apply(Http, provider, Intentions($"{Sso},{AllowWeb}"));
        Assert.Equal("200 eyJhIjoxfQ", await CallAsync("GET /", "X-User: root\r\n" + issuer.Bearer("'a':1")));
    }

    [Fact]
    public async Task Without_the_provider_or_without_HTTP_nothing_passes()
    {
        using var issuer = new TestIssuer();
        await AddServiceAsync();

        Apply(Http, Intentions($"{Sso},{AllowWeb}"));
        Assert.Equal(Denied, await CallAsync("GET /", issuer.Bearer()));
        Assert.Contains(Log.Lines, line => line.Contains("no token of the JWT provider sso is accepted", StringComparison.Ordinal));

        Apply(Provider(issuer.InlineKeys), Intentions($"{Sso},{AllowWeb}"));
        Assert.Equal("closed", await CallAsync("GET /", issuer.Bearer()));
    }

    [Theory]
    [InlineData("'role':'admin'", null, "200 ")]
    [InlineData("'role':'user'", null, Denied)]
    [InlineData("'role':'admin'", "deny", "200 ")]
    [InlineData("'role':'user'", "allow", Denied)]
    public async Task A_new_requirement_ends_the_requests_whose_tokens_do_not_meet_it(string claims, string? others, string expected)
    {
        using var issuer = new TestIssuer();
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await AddServiceAsync(_ =>
        {
            arrived.SetResult();
            return released.Task;
        });
        Apply(Http, Provider(issuer.InlineKeys), Intentions($"{Sso},{AllowWeb}"));
        Task<string> call = CallAsync("GET /", issuer.Bearer(claims));
        await arrived.Task.InTimeAsync();

        Apply(Http, Provider(issuer.InlineKeys), Intentions(others is null ? $"{Admins},{AllowWeb}" : BearersAreAdmins(others)));
        released.SetResult();

        Assert.Equal(expected, await call);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Keys_are_fetched_once_for_all_requests_and_again_after_the_cache_duration(bool waitsForRequest)
    {
        using var issuer = new TestIssuer();
        using var successor = new TestIssuer("two");
        int fetches = 0;
        int port = await StartServerAsync(context =>
        {
            TestIssuer present = Interlocked.Increment(ref fetches) == 1 ? issuer : successor;
            return context.Response.WriteAsync(present.KeySet, context.RequestAborted);
        });
        Sidecar db = await AddServiceAsync();
        Apply(Http);
        string remote = $"'URI':'http://127.0.0.1:{port}/keys','CacheDuration':'2s','FetchAsynchronously':'{waitsForRequest}'";
        db.Apply(Entries(Http, Provider("'JSONWebKeySet':{'Remote':{" + remote + "}}"), Intentions($"{Sso},{AllowWeb}")), []);
        await Eventually.TrueAsync(() => waitsForRequest || Volatile.Read(ref fetches) == 1, "the keys are fetched before a request");

        string bearer = issuer.Bearer();
        string[] responses = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => CallAsync("GET /", bearer)));
        Assert.All(responses, response => Assert.Equal("200 db GET /", response));
        Assert.Equal(1, fetches);

        Time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(Denied, await CallAsync("GET /", bearer));
    }

    /// <summary>The server responds with something else than keys, which shows that the handshake has succeeded.</summary>
    [Theory]
    [InlineData("none", false)]
    [InlineData("InlineBytes", true)]
    [InlineData("Filename", true)]
    public async Task The_server_of_the_keys_needs_a_trusted_certificate(string source, bool isTrusted)
    {
        using var site = new TlsSite();
        site.Serve("127.0.0.1");
        TlsDirectories.Add(site.Folder);
        string pem = await File.ReadAllTextAsync(site.PathOf("ca.pem"), TestContext.Current.CancellationToken);
        string value = source == "Filename" ? site.PathOf("ca.pem") : Convert.ToBase64String(Encoding.UTF8.GetBytes(pem));
        string cluster = isTrusted ? "'TLSCertificates':{'TrustedCA':{'" + source + "':'" + value + "'}}" : "";
        await AddServiceAsync();

        string remote = $"'URI':'https://127.0.0.1:{site.Port}','JWKSCluster':{{{cluster}}}";
        Apply(Http, Provider("'JSONWebKeySet':{'Remote':{" + remote + "}}"), Intentions($"{Sso},{AllowWeb}"));

        Assert.Contains(isTrusted ? "not a JSON Web Key Set" : "certificate", await KeyFailureAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_of_keys_must_be_in_a_permitted_directory()
    {
        using var issuer = new TestIssuer();
        using var site = new TlsSite();
        await File.WriteAllTextAsync(site.PathOf("keys.json"), issuer.KeySet, TestContext.Current.CancellationToken);
        await AddServiceAsync();
        Apply(Http, Provider("'JSONWebKeySet':{'Local':{'Filename':'" + site.PathOf("keys.json") + "'}}"), Intentions($"{Sso},{AllowWeb}"));
        Assert.Equal(Denied, await CallAsync("GET /", issuer.Bearer()));
        Assert.Contains("-tls-dir", await KeyFailureAsync(), StringComparison.Ordinal);

        TlsDirectories.Add(site.Folder);
        Time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("200 db GET /", await CallAsync("GET /", issuer.Bearer()));
    }

    /// <param name="others">The action for requests without the header of a token.</param>
    private static string BearersAreAdmins(string others) =>
        "'Sources':[{'Name':'web','Permissions':[{'Action':'allow','HTTP':{'Header':[{'Name':'Authorization','Present':true}]},"
        + Admins + "},{'Action':'" + others + "','HTTP':{'PathPrefix':'/'}}]}]";

    private static string Provider(string members) => "{'Kind':'jwt-provider','Name':'sso'," + members + "}";

    private static string Intentions(string members) => "{'Kind':'service-intentions','Name':'db'," + members + "}";

    private Task<string> KeyFailureAsync() => Eventually.GetAsync(
        "the failure is logged",
        () => Task.FromResult(Log.Lines.FirstOrDefault(line => line.Contains("Cannot read the keys", StringComparison.Ordinal))));
}
