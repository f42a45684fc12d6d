using System.Buffers.Text;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Filter;

namespace K8sConsul.Server.Acl.Login;

/// <summary>A person logs in at an OpenID Connect provider in a browser (the authorization code flow).</summary>
internal sealed class OidcMethod(OidcSettings settings, TimeProvider time) : AuthMethod
{
    private readonly JwtMethod _idTokens = new(settings.IdToken, time);

    public OidcSettings Settings => settings;

    public override IReadOnlyList<string> Variables => _idTokens.Variables;

    public override IEnumerable<FilterSchema<VerifiedIdentity>> Schemas => _idTokens.Schemas;

    /// <summary>Always refuses. Otherwise anybody who obtained an ID token could log in with it.</summary>
    public override Task<VerifiedIdentity> VerifyAsync(string bearerToken, CancellationToken cancellationToken) =>
        throw ApiRefusedException.BadRequest(
            "Bad request: an auth method of type \"oidc\" takes no bearer token; use \"consul login -type=oidc\" or the web UI");

    public VerifiedIdentity Identify(GoJsonValue claims) => _idTokens.Identify(claims);

    /// <summary>The provider's page on which the person logs in.</summary>
    public string AuthUrl(OidcDiscovery provider, PendingLogin login)
    {
        var query = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["client_id"] = settings.ClientId,
            ["redirect_uri"] = login.RedirectUri,
            ["response_type"] = "code",
            ["scope"] = string.Join(' ', settings.Scopes.Prepend("openid").Distinct(StringComparer.Ordinal)),
            ["state"] = login.State,
            ["nonce"] = login.Nonce,
        };
        if (settings.UsesPkce)
        {
            query["code_challenge"] = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(login.CodeVerifier)));
            query["code_challenge_method"] = "S256";
        }

        if (settings.AcrValues.Count > 0)
        {
            query["acr_values"] = string.Join(' ', settings.AcrValues);
        }

        string url = provider.AuthorizationUrl;
        char separator = url.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        return url + separator + string.Join('&', query.Select(static pair => $"{pair.Key}={Uri.EscapeDataString(pair.Value)}"));
    }

    /// <summary>Exchanges an authorization code for the person's verified claims.</summary>
    /// <exception cref="ApiRefusedException">500: the provider gives no ID token for the code, or an invalid one.</exception>
    public async Task<GoJsonValue> RedeemAsync(OidcDiscovery provider, PendingLogin login, string code, CancellationToken cancellationToken)
    {
        GoJsonValue tokens = await RequestTokensAsync(provider, login, code, cancellationToken).ConfigureAwait(false);
        if (tokens["id_token"].Text is not { Length: > 0 } idToken)
        {
            throw ApiRefusedException.Failed("the provider's response has no ID token");
        }

        GoJsonValue claims = await _idTokens.VerifyClaimsAsync(idToken, provider, cancellationToken).ConfigureAwait(false);
        if (FindFault(claims, login) is { } fault)
        {
            throw ApiRefusedException.Failed("error validating claims: " + fault);
        }

        // Some providers give claims such as groups only at the UserInfo endpoint.
        return !_idTokens.HasAllMappedClaims(claims) && provider.UserInfoUrl is { } url
            ? await AddUserInfoAsync(claims, url, tokens["access_token"].Text, cancellationToken).ConfigureAwait(false)
            : claims;
    }

    private async Task<GoJsonValue> RequestTokensAsync(
        OidcDiscovery provider, PendingLogin login, string code, CancellationToken cancellationToken)
    {
        var form = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["grant_type"] = "authorization_code",
            ["code"] = code,
            ["redirect_uri"] = login.RedirectUri,
        };
        if (settings.UsesPkce)
        {
            form["code_verifier"] = login.CodeVerifier;
        }

        AuthenticationHeaderValue? credentials = null;
        if (provider.WantsSecretInBody)
        {
            form["client_id"] = settings.ClientId;
            form["client_secret"] = settings.ClientSecret;
        }
        else
        {
            // RFC 6749, section 2.3.1: both parts are percent-encoded first.
            string pair = $"{Uri.EscapeDataString(settings.ClientId)}:{Uri.EscapeDataString(settings.ClientSecret)}";
            credentials = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes(pair)));
        }

        using var content = new FormUrlEncodedContent(form);
        return await IdentityProviderClient
            .SendAsync(provider.TokenUrl, settings.IdToken.DiscoveryAuthorities, credentials, content, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>The rules of OpenID Connect Core, section 3.1.3.7, that go beyond those for any JWT.</summary>
    private string? FindFault(GoJsonValue claims, PendingLogin login)
    {
        if (claims["exp"] is not { Kind: GoJsonKind.Number, Text: not "0" } || claims["sub"].Text.Length == 0)
        {
            return "the ID token lacks an expiration time (exp) or a subject (sub)";
        }

        bool isForClient = claims["aud"].Items.Append(claims["aud"]).Any(audience => audience.Text == settings.ClientId);
        if (!isForClient || (!claims["azp"].IsNull && claims["azp"].Text != settings.ClientId))
        {
            return "the ID token was issued to another client (aud, azp)";
        }

        if (!Secrets.Match(claims["nonce"].Text, login.Nonce))
        {
            return "the ID token belongs to another login (nonce)";
        }

        return settings.AcrValues.Count > 0 && !settings.AcrValues.Contains(claims["acr"].Text, StringComparer.Ordinal)
            ? "the ID token's acr is not one of OIDCACRValues"
            : null;
    }

    /// <summary>A failure fails the login, because a selector with <c>not in</c> would grant more to a person without the claims.</summary>
    private async Task<GoJsonValue> AddUserInfoAsync(
        GoJsonValue claims, string url, string accessToken, CancellationToken cancellationToken)
    {
        if (accessToken.Length == 0 || accessToken.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            throw ApiRefusedException.Failed("the provider's response has no valid access token");
        }

        GoJsonValue info = await IdentityProviderClient
            .AskAsync(url, settings.IdToken.DiscoveryAuthorities, accessToken, body: null, cancellationToken)
            .ConfigureAwait(false);
        if (info["sub"].Text != claims["sub"].Text)
        {
            throw ApiRefusedException.Failed("the provider's UserInfo response is about another subject (sub)");
        }

        // The last member of a name counts, so the signed claims take precedence.
        return GoJsonValue.Of(info.Members.Concat(claims.Members).ToList());
    }
}
