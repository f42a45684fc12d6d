using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;

namespace K8sConsul.Server.Acl.Login;

/// <summary>The discovery document of an OpenID Connect provider.</summary>
internal sealed class OidcDiscovery(GoJsonValue document)
{
    public string Issuer => document["issuer"].Text;

    public string KeysUrl => document["jwks_uri"].Text;

    public string AuthorizationUrl => Endpoint("authorization_endpoint");

    public string TokenUrl => Endpoint("token_endpoint");

    /// <summary>Null if the provider has none.</summary>
    public string? UserInfoUrl => document["userinfo_endpoint"].Text.Length == 0 ? null : Endpoint("userinfo_endpoint");

    /// <summary>Whether the client's secret belongs in the body. The standard's default is basic authentication.</summary>
    public bool WantsSecretInBody => AcceptsClients("client_secret_post") && !AcceptsClients("client_secret_basic");

    /// <exception cref="ApiRefusedException">500: the provider does not respond, or is another issuer.</exception>
    public static async Task<OidcDiscovery> FetchAsync(JwtSettings settings, CancellationToken cancellationToken)
    {
        string url = settings.DiscoveryUrl.TrimEnd('/');
        var provider = new OidcDiscovery(await IdentityProviderClient.SendAsync(
            url + "/.well-known/openid-configuration", settings.DiscoveryAuthorities, credentials: null, content: null, cancellationToken)
            .ConfigureAwait(false));

        // Tenants of one provider often share keys, so only the issuer tells them apart.
        return provider.Issuer.TrimEnd('/') == url
            ? provider
            : throw ApiRefusedException.Failed($"the provider's issuer {GoText.Quote(provider.Issuer)} does not match OIDCDiscoveryURL");
    }

    private bool AcceptsClients(string method) => document["token_endpoint_auth_methods_supported"].Items.Any(item => item.Text == method);

    /// <summary>Browsers and credentials are sent to these URLs, so none may be less protected than the issuer.</summary>
    private string Endpoint(string name)
    {
        bool allowsHttp = Issuer.StartsWith("http:", StringComparison.OrdinalIgnoreCase);
        if (Uri.TryCreate(document[name].Text, UriKind.Absolute, out Uri? url)
            && (url.Scheme == "https" || (url.Scheme == "http" && allowsHttp)))
        {
            return url.GetLeftPart(UriPartial.Query);
        }

        throw ApiRefusedException.Failed($"the provider's {name} is not an HTTPS URL");
    }
}
