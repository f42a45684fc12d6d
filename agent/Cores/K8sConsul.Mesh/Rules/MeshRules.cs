using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh.Rules;

internal static class MeshRules
{
    /// <summary>In ascending order, after the default.</summary>
    private static readonly string[] TlsVersions = ["TLS_AUTO", "TLSv1_0", "TLSv1_1", "TLSv1_2", "TLSv1_3"];

    private static readonly string[] CipherSuites =
    [
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_RSA_WITH_AES_128_GCM_SHA256",
        "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "TLS_RSA_WITH_AES_256_GCM_SHA384",
        "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "TLS_RSA_WITH_AES_128_CBC_SHA",
        "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "TLS_RSA_WITH_AES_256_CBC_SHA",
        "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
    ];

    public static string? Validate(MeshEntry entry) =>
        Within("error in incoming TLS configuration: ", Tls(entry.Tls?.Incoming))
        ?? Within("error in outgoing TLS configuration: ", Tls(entry.Tls?.Outgoing))
        ?? Normalization(entry.Http?.Incoming?.RequestNormalization ?? new());

    public static string? Tls(string min, string max, IReadOnlyList<string> cipherSuites) =>
        OneOf("TLSMinVersion", min, TlsVersions)
        ?? OneOf("TLSMaxVersion", max, TlsVersions)
        ?? When(
            Array.IndexOf(TlsVersions, max) is > 0 and var highest && highest < Array.IndexOf(TlsVersions, min),
            $"configuring max version {max} less than the configured min version {min} is invalid")
        ?? When(max is "TLSv1_0" or "TLSv1_1", $"TLSMaxVersion {max} is not supported: the proxy requires TLS 1.2 or later")
        ?? When(min == "TLSv1_3" && cipherSuites.Count > 0, "CipherSuites only apply to TLS 1.2, but TLSMinVersion is TLSv1_3")
        ?? Each(cipherSuites, static suite =>
            When(suite.Length == 0, "CipherSuites contains an empty name") ?? OneOf("CipherSuites", suite, CipherSuites));

    private static string? Tls(DirectionalTlsConfig? tls) =>
        tls is null ? null : Tls(tls.TlsMinVersion, tls.TlsMaxVersion, tls.CipherSuites);

    private static string? Normalization(RequestNormalization options) =>
        OneOf(
            "PathWithEscapedSlashesAction",
            options.PathWithEscapedSlashesAction,
            ["IMPLEMENTATION_SPECIFIC_DEFAULT", "KEEP_UNCHANGED", "REJECT_REQUEST", "UNESCAPE_AND_REDIRECT", "UNESCAPE_AND_FORWARD"])
        ?? OneOf("HeadersWithUnderscoresAction", options.HeadersWithUnderscoresAction, "ALLOW", "REJECT_REQUEST", "DROP_HEADER");
}
