using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Acl;

[Collection(nameof(SecuredAgents))]
public sealed class OidcLoginTests(SecuredAgents agents) : IAsyncLifetime
{
    private const string RedirectUri = "http://localhost:8550/oidc/callback";
    private const string Anonymous = "";

    private readonly string _name = Guid.NewGuid().ToString();
    private OurAgent _agent = agents.Primary;
    private FakeOidcProvider _provider = null!;

    public async ValueTask InitializeAsync() => _provider = await FakeOidcProvider.StartAsync();

    public ValueTask DisposeAsync() => _provider.DisposeAsync();

    [Theory]
    [InlineData("dc1")]
    [InlineData("dc2")]
    public async Task A_login_gives_a_token_once_and_a_logout_deletes_it(string datacenter)
    {
        _agent = datacenter == "dc1" ? agents.Primary : agents.Replicating;
        await CreateAsync();
        (string State, string Code) grant = _provider.Authorize(await BeginAsync());

        JsonNode token = JsonNode.Parse((await CompleteAsync(grant)).Body)!;

        Assert.Equal(1, _provider.Discoveries);
        Assert.Equal("web", token["ServiceIdentities"]![0].Text("ServiceName"));
        Assert.Equal("""token created via OIDC login: {"host":"a"}""", token.Text("Description"));
        Assert.Equal(TimeSpan.FromHours(1), (DateTimeOffset)token["ExpirationTime"]! - (DateTimeOffset)token["CreateTime"]!);
        AssertRefused(await CompleteAsync(grant), "start the login again");
        await _agent.JsonAsync("POST acl/logout", token: token.Text("SecretID"));
        Assert.Equal(403, await _agent.StatusAsync(token.Text("SecretID"), "GET acl/token/self"));
    }

    [Fact]
    public async Task A_secondary_datacenter_forwards_a_login_and_the_logout_of_its_global_token()
    {
        await CreateAsync(locality: "global");
        _agent = agents.SecondaryClient;
        (string State, string Code) grant = _provider.Authorize(await BeginAsync("?dc=dc1"));
        string secret = JsonNode.Parse((await CompleteAsync(grant, query: "?dc=dc1")).Body).Text("SecretID");
        await agents.Replicating.UntilAsync(
            "the token is replicated", async () => await agents.Replicating.StatusAsync(secret, "GET acl/token/self") == 200);

        await agents.Replicating.JsonAsync("POST acl/logout", token: secret);

        Assert.Equal(403, await agents.Primary.StatusAsync(secret, "GET acl/token/self"));
    }

    [Theory]
    [InlineData("""{"iss":"http://127.0.0.1/other"}""", "invalid issuer")]
    [InlineData("""{"aud":"other"}""", "aud claim")]
    [InlineData("""{"aud":"bound"}""", "another client")]
    [InlineData("""{"aud":["consul","bound"],"azp":"bound"}""", "another client")]
    [InlineData("""{"exp":1000}""", "expired")]
    [InlineData("""{"exp":null}""", "(exp)")]
    [InlineData("""{"sub":null}""", "(sub)")]
    [InlineData("""{"nonce":"other"}""", "(nonce)")]
    [InlineData("""{"nonce":null}""", "(nonce)")]
    [InlineData("""{"acr":"password"}""", "OIDCACRValues")]
    [InlineData("""{"team":null,"sub":"eve"}""", "another subject")]
    public async Task An_ID_token_for_another_login_is_refused(string claims, string reason)
    {
        await CreateAsync("""{"BoundAudiences":["consul","bound"],"OIDCACRValues":["mfa"]}""");
        AssertRefused(await CompleteAsync(_provider.Authorize(await BeginAsync(), claims)), reason);
    }

    [Fact]
    public async Task A_mapped_claim_that_the_ID_token_lacks_comes_from_UserInfo()
    {
        await CreateAsync();
        _provider.UserInfo = """{"sub":"ada","team":"db"}""";
        (_, string body) = await CompleteAsync(_provider.Authorize(await BeginAsync(), """{"team":null}"""));
        Assert.Equal("db", JsonNode.Parse(body)!["ServiceIdentities"]![0].Text("ServiceName"));
    }

    [Theory]
    [InlineData("""{"sub":"ada","team":"db"}""", null)]
    [InlineData("""{"sub":"ada","team":"db","aud":["consul"]}""", null)]
    [InlineData("""{"sub":"ada","team":"db","aud":"other"}""", "(iss, aud)")]
    [InlineData("""{"sub":"ada","team":"db","iss":"other"}""", "(iss, aud)")]
    [InlineData("""{"sub":"eve","team":"db"}""", "another subject")]
    [InlineData("eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJhZGEiLCJ0ZWFtIjoiZGIifQ.AAAA", "no known key")]
    [InlineData("eyJhbGciOiJub25lIn0.eyJzdWIiOiJhZGEiLCJ0ZWFtIjoiZGIifQ.", "algorithm \"none\"")]
    public async Task Signed_UserInfo_is_verified(string userInfo, string? reason)
    {
        await CreateAsync();
        _provider.SignsUserInfo = true;
        _provider.UserInfo = userInfo;

        (int Status, string Body) response = await LoginAsync("""{"team":null}""");

        Assert.Equal(reason is null, response.Status == 200);
        Assert.Contains(reason ?? "\"db\"", response.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("value.team == web", true)]
    [InlineData("guest not in list.groups and value.team == db", true)]
    [InlineData("ops in list.groups", false)]
    [InlineData("guest not in list.groups", false)]
    public async Task A_refused_UserInfo_request_fails_the_login_only_if_a_rule_needs_it(string selector, bool succeeds)
    {
        await CreateAsync("""{"ListClaimMappings":{"groups":"groups"}}""");
        await _agent.JsonAsync("PUT acl/binding-rule", new { AuthMethod = _name, Selector = selector, BindType = "node", BindName = "n" });
        _provider.UserInfoStatus = 401;

        (int Status, string Body) response = await LoginAsync();

        Assert.Equal(succeeds, response.Status == 200);
        Assert.Contains(succeeds ? "SecretID" : "/userinfo answered 401", response.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_place_of_the_client_secret_is_found_and_remembered()
    {
        await CreateAsync();
        _provider.WantsSecretInBody = true;
        Assert.Equal(200, (await LoginAsync()).Status);
        Assert.Equal(200, (await LoginAsync()).Status);
        AssertRefused(await CompleteAsync((_provider.Authorize(await BeginAsync()).State, "wrong")), "(invalid_grant)");
        Assert.Equal(["/.well-known/openid-configuration", "/token", "/token", "/keys", "/token", "/token"], _provider.Requests);

        _provider.WantsSecretInBody = false;
        Assert.Equal(200, (await LoginAsync()).Status);
    }

    [Theory]
    [InlineData(503, 1)]
    [InlineData(400, 2)]
    public async Task A_failure_at_the_known_place_of_the_secret_is_not_blamed_on_the_secret(int status, int requests)
    {
        await CreateAsync();
        Assert.Equal(200, (await LoginAsync()).Status);
        _provider.Requests.Clear();
        _provider.TokenFailure = status;

        AssertRefused(await LoginAsync(), $"/token answered {status}");

        Assert.Equal(requests, _provider.Requests.Count);
    }

    [Theory]
    [InlineData("/token", false)]
    [InlineData("/userinfo", false)]
    [InlineData("/keys", true)]
    public async Task Only_a_request_without_credentials_follows_a_redirect_to_another_origin(string path, bool follows)
    {
        await CreateAsync();
        await using FakeOidcProvider other = await FakeOidcProvider.StartAsync();
        _provider.Redirects[path] = other.Issuer + path;
        _provider.UserInfo = """{"sub":"ada","team":"db"}""";

        (int Status, string Body) response = await LoginAsync("""{"team":null}""");

        Assert.Contains(follows ? "SecretID" : "is not followed", response.Body, StringComparison.Ordinal);
        Assert.Equal(follows ? 1 : 0, other.Requests.Count);
    }

    [Fact]
    public async Task Only_the_caller_who_began_a_login_completes_it_with_its_own_code_and_method()
    {
        await CreateAsync();
        AssertRefused(await CompleteAsync(_provider.Authorize(await BeginAsync()), nonce: "other"), "ClientNonce");
        AssertRefused(await CompleteAsync(_provider.Authorize(await BeginAsync()), nonce: ""), "ClientNonce");

        // The provider refuses the code of another login because of PKCE.
        string foreignCode = _provider.Authorize(await BeginAsync()).Code;
        AssertRefused(await CompleteAsync((_provider.Authorize(await BeginAsync()).State, foreignCode)), "(invalid_grant)");

        (string State, string Code) grant = _provider.Authorize(await BeginAsync());
        await _agent.JsonAsync("PUT acl/auth-method/" + _name, Method("""{"OIDCScopes":["email"]}"""));
        AssertRefused(await CompleteAsync(grant), "the method has changed");
        Assert.Equal(1, _provider.Discoveries);
    }

    [Fact]
    public async Task Other_redirect_URIs_large_metadata_and_bearer_tokens_are_refused()
    {
        await CreateAsync();
        var elsewhere = new { AuthMethod = _name, RedirectURI = RedirectUri + "/../x" };
        AssertRefused(await _agent.SendAsync(Anonymous, "POST acl/oidc/auth-url", elsewhere), "AllowedRedirectURIs");
        var large = new { AuthMethod = _name, RedirectURI = RedirectUri, Meta = new { a = new string('x', 1024) } };
        AssertRefused(await _agent.SendAsync(Anonymous, "POST acl/oidc/auth-url", large), "Meta");
        var bearer = new { AuthMethod = _name, BearerToken = "a.b.c" };
        AssertRefused(await _agent.SendAsync(Anonymous, "POST acl/login", bearer), "no bearer token");
    }

    [Fact]
    public async Task A_slow_provider_blocks_neither_writes_nor_other_logins()
    {
        await CreateAsync();
        var reached = new TaskCompletionSource();
        var released = new TaskCompletionSource();
        _provider.BeforeTokenResponse = () => reached.TrySetResult() ? released.Task : Task.CompletedTask;
        Task<(int Status, string Body)> slow = CompleteAsync(_provider.Authorize(await BeginAsync()));
        await reached.Task;

        Assert.Equal(200, (await CompleteAsync(_provider.Authorize(await BeginAsync()))).Status);
        await _agent.JsonAsync("DELETE acl/auth-method/" + _name);
        released.SetResult();

        Assert.Equal(403, (await slow).Status);
    }

    [Fact]
    public async Task Only_acl_write_shows_the_client_secret_and_anonymous_callers_see_only_names()
    {
        await CreateAsync();
        string reader = await _agent.TokenAsync("""acl = "read" """);

        string read = "GET acl/auth-method/" + _name;
        Assert.Equal("<hidden>", (await _agent.JsonAsync(read, token: reader))["Config"].Text("oidcclientsecret"));
        Assert.Equal(FakeOidcProvider.ClientSecret, (await _agent.JsonAsync(read))["Config"].Text("oidcclientsecret"));
        JsonNode listed = await _agent.JsonAsync("GET internal/ui/oidc-auth-methods", token: Anonymous);
        Assert.Contains($$"""{"Name":"{{_name}}","DisplayName":"Company"}""", listed.AsArray().Select(static one => one!.ToJsonString()));
    }

    [Theory]
    [InlineData("""{"OIDCDiscoveryURL":"example"}""", "OIDCDiscoveryURL")]
    [InlineData("""{"OIDCDiscoveryCACert":"text"}""", "OIDCDiscoveryCACert")]
    [InlineData("""{"OIDCClientID":""}""", "OIDCClientID")]
    [InlineData("""{"oidcclientsecret":"<hidden>"}""", "OIDCClientSecret")]
    [InlineData("""{"AllowedRedirectURIs":[]}""", "AllowedRedirectURIs")]
    [InlineData("""{"AllowedRedirectURIs":["/ui/oidc/callback"]}""", "AllowedRedirectURIs")]
    [InlineData("""{"JWTSupportedAlgs":["HS256"]}""", "unsupported signing algorithm")]
    [InlineData("""{"BoundIssuer":"i"}""", "'BoundIssuer' must not be set")]
    [InlineData("""{"MaxJWTAge":"1h"}""", "'MaxJWTAge' must not be set")]
    [InlineData("""{"OIDCClientAssertion":{"PrivateKey":"k"}}""", "not supported")]
    [InlineData("""{"Later":1}""", "unknown field")]
    [InlineData("{}", "MaxTokenTTL", "0s")]
    public async Task A_setting_that_would_not_be_enforced_is_refused(string config, string reason, string ttl = "1h") =>
        AssertRefused(await _agent.SendAsync(AclHttp.Root, "PUT acl/auth-method", Method(config, ttl)), reason);

    private static void AssertRefused((int Status, string Body) response, string reason)
    {
        Assert.NotEqual(200, response.Status);
        Assert.Contains(reason, response.Body, StringComparison.Ordinal);
        Assert.DoesNotContain(FakeOidcProvider.ClientSecret, response.Body, StringComparison.Ordinal);
    }

    private object Method(string changes, string ttl = "1h", string locality = "local")
    {
        // Keys are accepted in any case, so the secret must be hidden in any case too.
        var config = new JsonObject
        {
            ["OIDCDiscoveryURL"] = _provider.Issuer,
            ["OIDCClientID"] = FakeOidcProvider.ClientId,
            ["oidcclientsecret"] = FakeOidcProvider.ClientSecret,
            ["AllowedRedirectURIs"] = new JsonArray(RedirectUri),
            ["ClaimMappings"] = new JsonObject { ["team"] = "team" },
        };
        foreach ((string name, JsonNode? value) in JsonNode.Parse(changes)!.AsObject())
        {
            config[name] = value?.DeepClone();
        }

        return new { Name = _name, Type = "oidc", DisplayName = "Company", MaxTokenTTL = ttl, TokenLocality = locality, Config = config };
    }

    private async Task CreateAsync(string changes = "{}", string locality = "local")
    {
        await _agent.UntilAsync("the token is known", async () => await _agent.StatusAsync(AclHttp.Root, "GET acl/auth-methods") == 200);
        await _agent.JsonAsync("PUT acl/auth-method", Method(changes, locality: locality));
        await _agent.JsonAsync("PUT acl/binding-rule", new { AuthMethod = _name, BindType = "service", BindName = "${value.team}" });
    }

    private async Task<(int Status, string Body)> LoginAsync(string claims = "{}") =>
        await CompleteAsync(_provider.Authorize(await BeginAsync(), claims));

    private async Task<string> BeginAsync(string query = "")
    {
        var login = new { AuthMethod = _name, RedirectURI = RedirectUri, ClientNonce = "mine", Meta = new { host = "a" } };
        return (await _agent.JsonAsync("POST acl/oidc/auth-url" + query, login, Anonymous)).Text("AuthURL");
    }

    private Task<(int Status, string Body)> CompleteAsync((string State, string Code) grant, string nonce = "mine", string query = "") =>
        _agent.SendAsync(
            Anonymous, "POST acl/oidc/callback" + query, new { AuthMethod = _name, grant.State, grant.Code, ClientNonce = nonce });
}
