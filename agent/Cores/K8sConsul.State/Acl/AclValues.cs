// The enumerated values of ACL records. Add a value with ValueSet.With, which takes its format version.
using K8sConsul.Mesh;

namespace K8sConsul.State.Acl;

public static class AuthMethodTypes
{
    public static ValueSet All { get; } = new ValueSet("jwt", "kubernetes").With(FormatVersion.Release21, "oidc");
}

/// <summary>The keys of <c>Config</c>, for all types of auth methods.</summary>
public static class AuthMethodConfigKeys
{
    public static ValueSet All { get; } = new ValueSet(
        "JWTSupportedAlgs", "BoundAudiences", "BoundIssuer", "ClaimMappings", "ListClaimMappings", "OIDCDiscoveryURL",
        "OIDCDiscoveryCACert", "JWKSURL", "JWKSCACert", "JWTValidationPubKeys", "ExpirationLeeway", "NotBeforeLeeway", "ClockSkewLeeway",
        "Host", "CACert", "ServiceAccountJWT")
        .With(FormatVersion.Release21, "MaxJWTAge")
        .With(
            FormatVersion.Release21,
            "OIDCClientID", "OIDCClientSecret", "OIDCClientUsePKCE", "OIDCScopes", "OIDCACRValues", "AllowedRedirectURIs",
            "VerboseOIDCLogging");
}

public static class TokenLocalities
{
    public static ValueSet All { get; } = new("local", "global");
}

public static class BindTypes
{
    public static ValueSet All { get; } = new ValueSet("service", "role", "node")
        .With(FormatVersion.TemplatedPolicies, BindingRuleRecord.TemplatedPolicyType)
        .With(FormatVersion.Version2Fields, BindingRuleRecord.PolicyType);
}

public static class PolicyTemplateNames
{
    public static ValueSet All { get; } = new ValueSet(
            "builtin/dns", "builtin/node", "builtin/nomad-client", "builtin/nomad-server", "builtin/service")
        .With(FormatVersion.Release21, "builtin/api-gateway");
}
