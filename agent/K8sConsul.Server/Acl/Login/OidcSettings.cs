using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Acl.Endpoints;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl.Login;

/// <summary>The configuration of an auth method of type <c>oidc</c>. It is no record, so that it never prints its secret.</summary>
internal sealed class OidcSettings
{
    /// <summary>Consul Enterprise's alternative to the secret. It contains a private key, and may arrive in a snapshot.</summary>
    private const string AssertionKey = "OIDCClientAssertion";

    private OidcSettings()
    {
    }

    /// <summary>How ID tokens are verified, and how their claims are mapped.</summary>
    public JwtSettings IdToken { get; private set; } = new();

    public string ClientId { get; private set; } = string.Empty;

    public string ClientSecret { get; private set; } = string.Empty;

    /// <summary>A login's redirect URI must equal one of these.</summary>
    public IReadOnlyList<string> RedirectUris { get; private set; } = [];

    /// <summary>Requested in addition to <c>openid</c>.</summary>
    public IReadOnlyList<string> Scopes { get; private set; } = [];

    /// <summary>If there are any, they are requested, and the ID token's <c>acr</c> must be one of them.</summary>
    public IReadOnlyList<string> AcrValues { get; private set; } = [];

    public bool UsesPkce { get; private set; } = true;

    public bool LogsClaims { get; private set; }

    /// <exception cref="ApiRefusedException">500: a setting is missing or invalid, or has no effect on this type.</exception>
    public static OidcSettings Read(GoJsonValue config)
    {
        var settings = new OidcSettings();
        List<KeyValuePair<string, GoJsonValue>> shared = [];
        foreach ((string name, GoJsonValue value) in JsonDecode.Members(config, "Config", "ssoauth.Config"))
        {
            string? key = AuthMethodConfigKeys.All.FindKey(name);
            if (key is "OIDCDiscoveryURL" or "OIDCDiscoveryCACert" or "JWTSupportedAlgs" or "BoundAudiences" or "ClaimMappings"
                or "ListClaimMappings")
            {
                shared.Add(KeyValuePair.Create(key, value));
            }
            else if (key is not null)
            {
                settings.Set(key, value);
            }
            else if (name.Equals(AssertionKey, StringComparison.OrdinalIgnoreCase))
            {
                throw Invalid($"'{AssertionKey}' is not supported; use 'OIDCClientSecret'");
            }
            else
            {
                throw JsonDecode.Unknown(name);
            }
        }

        GoJsonValue idToken = GoJsonValue.Of(shared);
        if (!IsHttpUrl(idToken["OIDCDiscoveryURL"].Text))
        {
            throw Invalid("'OIDCDiscoveryURL' must be an HTTP or HTTPS URL for type \"oidc\"");
        }

        JwtSettings jwt = JwtSettings.Read(idToken);
        settings.IdToken = jwt.BoundAudiences.Count > 0 ? jwt : jwt with { BoundAudiences = [settings.ClientId] };
        settings.Validate();
        return settings;
    }

    /// <summary>Replaces the client's credentials in the configuration of any auth method.</summary>
    public static GoJsonValue HideCredentials(GoJsonValue config)
    {
        if (config.Kind != GoJsonKind.Object)
        {
            return config;
        }

        GoJsonValue hidden = GoJsonValue.Of(AclJson.HiddenSecret);
        return GoJsonValue.Of(config.Members.Select(m => IsCredential(m.Key) ? KeyValuePair.Create(m.Key, hidden) : m).ToList());
    }

    private static bool IsCredential(string key) =>
        key.Equals("OIDCClientSecret", StringComparison.OrdinalIgnoreCase) || key.Equals(AssertionKey, StringComparison.OrdinalIgnoreCase);

    private void Set(string key, GoJsonValue value)
    {
        string field = "Config." + key;
        switch (key)
        {
            case "OIDCClientID":
                ClientId = JsonDecode.Text(value, field);
                break;
            case "OIDCClientSecret":
                ClientSecret = JsonDecode.Text(value, field);
                break;
            case "AllowedRedirectURIs":
                RedirectUris = JsonDecode.Texts(value, field);
                break;
            case "OIDCScopes":
                Scopes = JsonDecode.Texts(value, field);
                break;
            case "OIDCACRValues":
                AcrValues = JsonDecode.Texts(value, field);
                break;
            case "OIDCClientUsePKCE":
                UsesPkce = value.IsNull || JsonDecode.Bool(value, field);
                break;
            case "VerboseOIDCLogging":
                LogsClaims = JsonDecode.Bool(value, field);
                break;
            default:
                if (!AclBody.IsEmpty(value))
                {
                    throw Invalid($"'{key}' must not be set for type \"oidc\"");
                }

                break;
        }
    }

    private void Validate()
    {
        Require("OIDCClientID", ClientId.Length > 0);

        // The placeholder comes from a configuration that was read without acl:write.
        Require("OIDCClientSecret", ClientSecret is not ("" or AclJson.HiddenSecret));
        Require("AllowedRedirectURIs", RedirectUris.Count > 0);
        if (RedirectUris.FirstOrDefault(static uri => !IsHttpUrl(uri)) is { } wrong)
        {
            throw Invalid($"{GoText.Quote(wrong)} in 'AllowedRedirectURIs' is not an HTTP or HTTPS URL");
        }

        if (IdToken.DiscoveryAuthorities.Length > 0 && !IdentityProviderClient.HasCertificate(IdToken.DiscoveryAuthorities))
        {
            throw Invalid("'OIDCDiscoveryCACert' contains no certificate");
        }
    }

    private static void Require(string key, bool isSet)
    {
        if (!isSet)
        {
            throw Invalid($"'{key}' must be set for type \"oidc\"");
        }
    }

    private static bool IsHttpUrl(string text) => Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https";

    private static ApiRefusedException Invalid(string reason) => ApiRefusedException.Failed("Invalid Auth Method: " + reason);
}
