// The enumerated values of config entries. Add a value with ValueSet.With, which takes its format version.
namespace K8sConsul.Mesh;

public static class ProxyModes
{
    public static ValueSet All { get; } = new("direct", "transparent");
}

public static class MutualTlsModes
{
    public static ValueSet All { get; } = new("strict", "permissive");
}

public static class MeshGatewayModes
{
    public const string None = "none";
    public const string Local = "local";
    public const string Remote = "remote";

    public static ValueSet All { get; } = new(None, Local, Remote);
}

public static class ExposeProtocols
{
    public static ValueSet All { get; } = new(ServiceProtocols.Http, ServiceProtocols.Http2);
}

public static class ConnectionBalancers
{
    public static ValueSet All { get; } = new("exact_balance");
}

public static class AccessLogTypes
{
    public static ValueSet All { get; } = new("file", "stderr", "stdout");
}

/// <summary>In ascending order, after the default.</summary>
public static class TlsVersions
{
    public static ValueSet All { get; } = new("TLS_AUTO", "TLSv1_0", "TLSv1_1", "TLSv1_2", "TLSv1_3");
}

public static class TlsCipherSuites
{
    public static ValueSet All { get; } = new(
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_RSA_WITH_AES_128_GCM_SHA256",
        "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "TLS_RSA_WITH_AES_256_GCM_SHA384",
        "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "TLS_RSA_WITH_AES_128_CBC_SHA",
        "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "TLS_RSA_WITH_AES_256_CBC_SHA",
        "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");
}

public static class EscapedSlashActions
{
    public static ValueSet All { get; } = new(
        "IMPLEMENTATION_SPECIFIC_DEFAULT", "KEEP_UNCHANGED", "REJECT_REQUEST", "UNESCAPE_AND_REDIRECT", "UNESCAPE_AND_FORWARD");
}

public static class UnderscoreHeaderActions
{
    public static ValueSet All { get; } = new("ALLOW", "REJECT_REQUEST", "DROP_HEADER");
}

public static class LoadBalancerPolicies
{
    public const string PeakEwma = "peak_ewma";

    public static ValueSet All { get; } =
        new ValueSet("random", "round_robin", "least_request", "ring_hash", "maglev").With(FormatVersion.Release24, PeakEwma);
}

public static class LocalityModes
{
    public static ValueSet All { get; } = new("none", LocalityPriority.Failover);
}

public static class HashPolicyFields
{
    public static ValueSet All { get; } = new("header", "cookie", "query_parameter");
}

/// <summary>The class is partial so that a test build can add a value.</summary>
public static partial class HttpMatchMethods
{
    public static ValueSet All { get; } = new("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "CONNECT", "OPTIONS", "TRACE");
}

public static class RetryOnConditions
{
    public static ValueSet All { get; } = new(
        "5xx", "gateway-error", "reset", "connect-failure", "envoy-ratelimited", "retriable-4xx", "refused-stream", "cancelled",
        "deadline-exceeded", "internal", "resource-exhausted", "unavailable");
}

/// <summary>The kinds of guards from which a rule or a permission can be exempt.</summary>
public static class GuardKinds
{
    public const string Deny = "deny";
    public const string Jwt = "jwt";
    public const string Addresses = "addresses";
    public const string Limits = "limits";
    public const string ExternalAuth = "external-auth";

    public static ValueSet All { get; } = new ValueSet(Deny, Jwt, Addresses, Limits).With(FormatVersion.Release25, ExternalAuth);
}

public static class IntentionActions
{
    public static ValueSet All { get; } = new(Intention.Allow, Intention.Deny);
}

public static class IntentionSourceTypes
{
    public const string Consul = "consul";

    public static ValueSet All { get; } = new(Consul);
}
