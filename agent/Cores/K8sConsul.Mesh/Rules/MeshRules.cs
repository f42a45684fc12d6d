using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh.Rules;

internal static class MeshRules
{
    public static string? Validate(MeshEntry entry) =>
        Within("error in incoming TLS configuration: ", Tls(entry.Tls?.Incoming))
        ?? Within("error in outgoing TLS configuration: ", Tls(entry.Tls?.Outgoing))
        ?? Normalization(entry.Http?.Incoming?.RequestNormalization ?? new());

    public static string? Tls(string min, string max, IReadOnlyList<string> cipherSuites) =>
        OneOf("TLSMinVersion", min, TlsVersions.All)
        ?? OneOf("TLSMaxVersion", max, TlsVersions.All)
        ?? When(
            TlsVersions.All.IndexOf(max) is > 0 and var highest && highest < TlsVersions.All.IndexOf(min),
            $"configuring max version {max} less than the configured min version {min} is invalid")
        ?? When(max is "TLSv1_0" or "TLSv1_1", $"TLSMaxVersion {max} is not supported: the proxy requires TLS 1.2 or later")
        ?? When(min == "TLSv1_3" && cipherSuites.Count > 0, "CipherSuites only apply to TLS 1.2, but TLSMinVersion is TLSv1_3")
        ?? Each(cipherSuites, static suite =>
            When(suite.Length == 0, "CipherSuites contains an empty name") ?? OneOf("CipherSuites", suite, TlsCipherSuites.All));

    private static string? Tls(DirectionalTlsConfig? tls) =>
        tls is null ? null : Tls(tls.TlsMinVersion, tls.TlsMaxVersion, tls.CipherSuites);

    private static string? Normalization(RequestNormalization options) =>
        OneOf("PathWithEscapedSlashesAction", options.PathWithEscapedSlashesAction, EscapedSlashActions.All)
        ?? OneOf("HeadersWithUnderscoresAction", options.HeadersWithUnderscoresAction, UnderscoreHeaderActions.All);
}
