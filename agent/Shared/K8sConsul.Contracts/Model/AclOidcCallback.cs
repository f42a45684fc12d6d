namespace K8sConsul.Contracts.Model;

/// <summary>The body of <c>POST /v1/acl/oidc/callback</c>.</summary>
public sealed class AclOidcCallback
{
    public string AuthMethod { get; set; } = string.Empty;

    public string State { get; set; } = string.Empty;

    public string Code { get; set; } = string.Empty;

    public string ClientNonce { get; set; } = string.Empty;
}
