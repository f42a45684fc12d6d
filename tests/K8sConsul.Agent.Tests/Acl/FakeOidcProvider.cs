using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Collections.Specialized;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Tests.Acl;

/// <summary>An OpenID Connect provider that issues whatever claims a test wants, which a real one would not.</summary>
internal sealed class FakeOidcProvider : IAsyncDisposable
{
    public const string ClientId = "consul";
    public const string ClientSecret = "top secret:+";

    private static readonly RSA Key = RSA.Create(2048);

    private readonly ConcurrentDictionary<string, (NameValueCollection Request, JsonObject Claims)> _codes = new(StringComparer.Ordinal);
    private readonly WebApplication _server;
    private int _discoveries;

    private FakeOidcProvider(WebApplication server) => _server = server;

    public string Issuer => _server.Urls.Single();

    public int Discoveries => _discoveries;

    public string UserInfo { get; set; } = """{"sub":"ada"}""";

    public int UserInfoStatus { get; set; } = StatusCodes.Status200OK;

    public bool SignsUserInfo { get; set; }

    /// <summary>Whether the client is registered for <c>client_secret_post</c>, which the discovery document does not tell.</summary>
    public bool WantsSecretInBody { get; set; }

    /// <summary>If set, a client with the right secret gets this status from the token endpoint, and no tokens.</summary>
    public int? TokenFailure { get; set; }

    /// <summary>Paths that respond with 307, and their targets.</summary>
    public ConcurrentDictionary<string, string> Redirects { get; } = new(StringComparer.Ordinal);

    /// <summary>The path of each request.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>Runs before each response of the token endpoint.</summary>
    public Func<Task> BeforeTokenResponse { get; set; } = static () => Task.CompletedTask;

    public static async Task<FakeOidcProvider> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();

        builder.WebHost.ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, Ports.Take()));
        var provider = new FakeOidcProvider(builder.Build());
        provider._server.Run(provider.RespondAsync);
        await provider._server.StartAsync();
        return provider;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    /// <summary>Does what happens in the browser.</summary>
    /// <param name="changes">A JSON object with claims to replace. A null removes one.</param>
    public (string State, string Code) Authorize(string authUrl, string changes = "{}")
    {
        NameValueCollection request = HttpUtility.ParseQueryString(new Uri(authUrl).Query);
        long now = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        var claims = new JsonObject
        {
            ["iss"] = Issuer, ["aud"] = ClientId, ["sub"] = "ada", ["nonce"] = request["nonce"], ["iat"] = now, ["exp"] = now + 600,
            ["acr"] = request["acr_values"], ["team"] = "web",
        };
        foreach ((string name, JsonNode? value) in JsonNode.Parse(changes)!.AsObject())
        {
            claims.Remove(name);
            if (value is not null)
            {
                claims[name] = value.DeepClone();
            }
        }

        string code = Guid.NewGuid().ToString();
        _codes[code] = (request, claims);
        return (request["state"]!, code);
    }

    private async Task RespondAsync(HttpContext context)
    {
        Requests.Enqueue(context.Request.Path.Value!);
        if (Redirects.TryGetValue(context.Request.Path.Value!, out string? target))
        {
            context.Response.Redirect(target, permanent: false, preserveMethod: true);
            return;
        }

        RSAParameters key = Key.ExportParameters(includePrivateParameters: false);
        await context.Response.WriteAsync(context.Request.Path.Value switch
        {
            "/token" => await TokenAsync(context),
            "/userinfo" => UserInfoBody(context.Response),
            "/keys" => $$"""{"keys":[{"kty":"RSA","n":"{{Base64Url.EncodeToString(key.Modulus)}}","e":"AQAB"}]}""",
            _ => Discovery(),
        });
    }

    private string UserInfoBody(HttpResponse response)
    {
        response.StatusCode = UserInfoStatus;
        response.ContentType = SignsUserInfo ? "application/jwt; charset=utf-8" : "application/json";
        return SignsUserInfo && UserInfo.StartsWith('{') ? Sign(UserInfo) : UserInfo;
    }

    private string Discovery()
    {
        Interlocked.Increment(ref _discoveries);
        return $$"""
            {"issuer":"{{Issuer}}","jwks_uri":"{{Issuer}}/keys","authorization_endpoint":"{{Issuer}}/authorize?tenant=1",
             "token_endpoint":"{{Issuer}}/token","userinfo_endpoint":"{{Issuer}}/userinfo"}
            """;
    }

    private async Task<string> TokenAsync(HttpContext context)
    {
        await BeforeTokenResponse();
        IFormCollection form = await context.Request.ReadFormAsync();
        string challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(form["code_verifier"].ToString())));
        bool knowsClient = WantsSecretInBody
            ? form["client_id"] == ClientId && form["client_secret"] == ClientSecret && context.Request.Headers.Authorization.Count == 0
            : context.Request.Headers.Authorization == "Basic " + Convert.ToBase64String("consul:top%20secret%3A%2B"u8);
        if (!knowsClient)
        {
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return """{"error":"invalid_client"}""";
        }

        if (TokenFailure is { } status)
        {
            context.Response.StatusCode = status;
            return "{}";
        }

        if (!_codes.TryRemove(form["code"].ToString(), out (NameValueCollection Request, JsonObject Claims) grant)
            || grant.Request["code_challenge"] != challenge
            || grant.Request["redirect_uri"] != form["redirect_uri"])
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return $$"""{"error":"invalid_grant","error_description":"no such code for {{ClientSecret}}"}""";
        }

        return $$"""{"access_token":"a","id_token":"{{Sign(grant.Claims.ToJsonString())}}"}""";
    }

    private static string Sign(string claims)
    {
        string payload = Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims));
        string signed = $"{Base64Url.EncodeToString("""{"alg":"RS256"}"""u8)}.{payload}";
        byte[] signature = Key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return $"{signed}.{Base64Url.EncodeToString(signature)}";
    }
}
