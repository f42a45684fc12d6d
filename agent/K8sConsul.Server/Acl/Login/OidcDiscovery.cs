using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Outside;

namespace K8sConsul.Server.Acl.Login;

/// <summary>What we use of the discovery document of an OpenID Connect provider.</summary>
internal sealed class OidcDiscovery
{
    private readonly string _authorizationUrl;
    private readonly string _tokenUrl;
    private readonly string _userInfoUrl;

    private OidcDiscovery(GoJsonValue document)
    {
        Issuer = document["issuer"].Text;
        KeysUrl = document["jwks_uri"].Text;
        _authorizationUrl = document["authorization_endpoint"].Text;
        _tokenUrl = document["token_endpoint"].Text;
        _userInfoUrl = document["userinfo_endpoint"].Text;
        WantsSecretInBody = AcceptsClients("client_secret_post") && !AcceptsClients("client_secret_basic");

        bool AcceptsClients(string method) => document["token_endpoint_auth_methods_supported"].Items.Any(item => item.Text == method);
    }

    public string Issuer { get; }

    public string KeysUrl { get; }

    public string AuthorizationUrl => Endpoint("authorization_endpoint", _authorizationUrl);

    public string TokenUrl => Endpoint("token_endpoint", _tokenUrl);

    public bool HasUserInfo => _userInfoUrl.Length > 0;

    public string UserInfoUrl => Endpoint("userinfo_endpoint", _userInfoUrl);

    /// <summary>Whether the client's secret belongs in the body. The standard's default is basic authentication.</summary>
    public bool WantsSecretInBody { get; }

    /// <param name="issuer">The method's discovery URL, without a slash at its end.</param>
    /// <exception cref="ApiRefusedException">500: the document belongs to another issuer.</exception>
    public static OidcDiscovery Read(GoJsonValue document, string issuer)
    {
        var provider = new OidcDiscovery(document);

        // Tenants of one provider often share keys, so only the issuer tells them apart.
        return provider.Issuer.TrimEnd('/') == issuer
            ? provider
            : throw ApiRefusedException.Failed($"the provider's issuer {GoText.Quote(provider.Issuer)} does not match OIDCDiscoveryURL");
    }

    /// <summary>Browsers and credentials are sent to these URLs, so none may be less protected than the issuer.</summary>
    private string Endpoint(string name, string text)
    {
        bool allowsHttp = Issuer.StartsWith("http:", StringComparison.OrdinalIgnoreCase);
        if (OutsideUrl.TryParse(text, out Uri? url) && (url.Scheme == "https" || allowsHttp))
        {
            return url.GetLeftPart(UriPartial.Query);
        }

        throw ApiRefusedException.Failed($"the provider's {name} is not an HTTPS URL");
    }
}
