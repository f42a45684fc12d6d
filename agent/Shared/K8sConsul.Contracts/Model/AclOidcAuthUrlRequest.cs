namespace K8sConsul.Contracts.Model;

/// <summary>The body of <c>POST /v1/acl/oidc/auth-url</c>.</summary>
public sealed class AclOidcAuthUrlRequest
{
    public string AuthMethod { get; set; } = string.Empty;

    /// <summary>Must equal one of the method's <c>AllowedRedirectURIs</c>.</summary>
    public string RedirectURI { get; set; } = string.Empty;

    /// <summary>A random secret that the callback must repeat, so that nobody else can complete the login.</summary>
    public string ClientNonce { get; set; } = string.Empty;

    public Dictionary<string, string>? Meta { get; set; }
}
