using K8sConsul.Mesh.Rules;
using static K8sConsul.Go.GoText;
using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh;

/// <summary>Validates the settings of a rule that are the same on machines and on Kubernetes.</summary>
public static class GatewayRuleChecks
{
    public const int MirrorsMax = 16;

    /// <summary>For each list of the CORS filter, as in the Gateway API.</summary>
    private const int CorsItemsMax = 64;

    /// <returns>The first error in the rule's redirect, CORS filter, mirrors, guards and exemptions; or null.</returns>
    public static string? Validate(GatewayRule rule) =>
        (rule.Redirect is { } redirect ? Redirect(redirect) : null)
        ?? (rule.Cors is { } cors ? Within("CORS.", Cors(cors)) : null)
        ?? When(rule.Mirrors.Count > MirrorsMax, $"can have at most {MirrorsMax} mirrors")
        ?? Each(rule.Mirrors, Mirror)
        ?? (rule.AllowedAddresses is { } addresses ? AllowedAddresses(addresses) : null)
        ?? JwtFilterRules.Validate(rule.Jwt)
        ?? (rule.ExternalAuth is { } auth ? Within("ExternalAuth.", ExternalAuthRules.Validate(auth)) : null)
        ?? (rule.Limits is { } limits ? Within("Limits.", Limits(limits)) : null)
        ?? HttpRules.Exemptions(rule.ExemptFrom, GuardKinds.Jwt, GuardKinds.Addresses, GuardKinds.Limits, GuardKinds.ExternalAuth);

    private static string? Redirect(GatewayRedirect redirect) =>
        When(redirect.Status is not (0 or 301 or 302 or 303 or 307 or 308), "the status of a redirect must be 301, 302, 303, 307 or 308")
        ?? When(redirect.Scheme is not ("" or "http" or "https"), "the scheme of a redirect must be http or https")
        ?? Between("the port of a redirect", redirect.Port, 0, ushort.MaxValue);

    private static string? Cors(GatewayCors cors) =>
        CorsList("AllowOrigins", cors.AllowOrigins, static origin => When(
            origin != MeshNames.Wildcard && OriginPattern.Parse(origin) is null,
            $"{Quote(origin)} is no origin such as https://example.com or https://*.example.com:8443"))
        ?? CorsList("AllowMethods", cors.AllowMethods, static method => When(
            method != MeshNames.Wildcard && !HttpMatchMethods.All.Contains(method), $"{Quote(method)} is no method in upper case"))
        ?? CorsList("AllowHeaders", cors.AllowHeaders, HttpRules.HeaderName)
        ?? CorsList("ExposeHeaders", cors.ExposeHeaders, HttpRules.HeaderName)
        ?? NotNegative("MaxAge", cors.MaxAge);

    private static string? CorsList(string field, IReadOnlyList<string> items, Func<string, string?> rule) =>
        When(items.Count > CorsItemsMax, $"{field} can have at most {CorsItemsMax} items")
        ?? Each(items, item => Name(field, item) ?? Within($"{field}: ", rule(item)));

    private static string? Mirror(GatewayMirror mirror) => When(
        mirror.Denominator < 1 || mirror.Numerator < 0 || mirror.Numerator > mirror.Denominator,
        "the share of a mirror must be between 0 and 100 percent");

    private static string? AllowedAddresses(IReadOnlyList<string> ranges) =>
        When(ranges.Count == 0, "AllowedAddresses is empty; leave it out to allow every address")
        ?? AddressRanges.Validate("AllowedAddresses", ranges);

    private static string? Limits(GatewayLimits limits) =>
        NotNegative("MaxRequestBytes", limits.MaxRequestBytes) ?? Rate("Rate", limits.Rate) ?? Rate("ClientRate", limits.ClientRate);

    private static string? Rate(string field, GatewayRate? rate) => rate is null
        ? null
        : When(
            rate is not ({ RequestsPerSecond: > 0, RequestsPerMinute: 0 } or { RequestsPerSecond: 0, RequestsPerMinute: > 0 }),
            $"{field} needs either RequestsPerSecond or RequestsPerMinute, above zero")
            ?? NotNegative($"{field}.RequestsMaxBurst", rate.RequestsMaxBurst);
}
