using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;

namespace K8sConsul.Agent.Tests.Audit;

/// <summary>Alice logs in at a client agent, and says in her metadata that she is Bob.</summary>
public sealed class AuditedLoginTests(AuditedAgents agents) : IClassFixture<AuditedAgents>
{
    private const string RedirectUri = "http://localhost:8550/oidc/callback";
    private const string Alice = "alice@example.com (u-1)";

    /// <summary>One test, because the first use of a format version cannot be undone.</summary>
    [Fact]
    public async Task A_login_is_logged_with_its_subject_which_local_tokens_keep_once_format_10_is_in_use()
    {
        await using FakeOidcProvider provider = await FakeOidcProvider.StartAsync();
        await CreateMethodAsync(provider, "local");
        await CreateMethodAsync(provider, "global");

        (int status, _) = await LoginAsync(provider, "local", team: "none");
        Assert.Equal(403, status);
        foreach (AuditTrail trail in new[] { agents.OfClient, agents.OfServer })
        {
            JsonNode denied = (await trail.CompletionAsync("/v1/acl/oidc/callback"))["response"]!;
            Assert.Equal($$$"""{"status":"403","token":{"auth_method":"local","subject":"{{{Alice}}}"}}""", denied.ToJsonString());
        }

        Assert.Null(await SubjectOfNewTokenAsync(provider, "local"));
        await agents.Server.JsonAsync("PUT kv-retention/app/");
        Assert.Equal(Alice, await SubjectOfNewTokenAsync(provider, "local"));
        Assert.Null(await SubjectOfNewTokenAsync(provider, "global"));
    }

    /// <summary>Logs in, checks the event of the login, has the token updated, and makes a request with it.</summary>
    /// <returns>The subject in the events of that request.</returns>
    private async Task<string?> SubjectOfNewTokenAsync(FakeOidcProvider provider, string method)
    {
        JsonNode token = JsonNode.Parse((await LoginAsync(provider, method, team: "web")).Body)!;
        string accessor = token.Text("AccessorID");
        Assert.DoesNotContain("alice", token.ToJsonString());
        await Eventually.TrueAsync(
            () => agents.OfServer.Of("/v1/acl/oidc/callback").Any(one =>
                one["response"]?["token"] is { } made && (string?)made["accessor_id"] == accessor && made.Text("subject") == Alice),
            "the login is logged");

        await agents.Server.JsonAsync("PUT acl/token/" + accessor, new { Description = "changed", Local = method == "local" });
        await agents.Client.SendAsync(token.Text("SecretID"), "GET kv/" + accessor);

        JsonNode atClient = (await agents.OfClient.CompletionAsync("/v1/kv/" + accessor))["auth"]!;
        JsonNode atServer = (await agents.OfServer.CompletionAsync("/v1/kv/" + accessor))["auth"]!;
        Assert.Equal(atServer.ToJsonString(), atClient.ToJsonString());
        Assert.Equal(method, atServer.Text("auth_method"));
        string[] secrets = [token.Text("SecretID"), FakeOidcProvider.ClientSecret];
        Assert.All(secrets, secret => Assert.DoesNotContain(secret, agents.OfClient.Text + agents.OfServer.Text));
        return (string?)atServer["subject"];
    }

    private async Task CreateMethodAsync(FakeOidcProvider provider, string locality)
    {
        var config = new
        {
            OIDCDiscoveryURL = provider.Issuer,
            OIDCClientID = FakeOidcProvider.ClientId,
            OIDCClientSecret = FakeOidcProvider.ClientSecret,
            AllowedRedirectURIs = new[] { RedirectUri },
            ClaimMappings = new { team = "team" },
        };
        await agents.Server.JsonAsync(
            "PUT acl/auth-method", new { Name = locality, Type = "oidc", MaxTokenTTL = "1h", TokenLocality = locality, Config = config });
        await agents.Server.JsonAsync(
            "PUT acl/binding-rule", new { AuthMethod = locality, Selector = "value.team == web", BindType = "service", BindName = "web" });
    }

    private async Task<(int Status, string Body)> LoginAsync(FakeOidcProvider provider, string method, string team)
    {
        var login = new { AuthMethod = method, RedirectURI = RedirectUri, Meta = new { user = "bob" } };
        string url = (await agents.Client.JsonAsync("POST acl/oidc/auth-url", login, token: "")).Text("AuthURL");
        (string state, string code) = provider.Authorize(url, $$"""{"sub":"u-1","email":"alice@example.com","team":"{{team}}"}""");
        return await agents.Client.SendAsync("", "POST acl/oidc/callback", new { AuthMethod = method, State = state, Code = code });
    }
}
