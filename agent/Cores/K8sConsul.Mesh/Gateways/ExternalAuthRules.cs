using K8sConsul.Mesh.Rules;
using static K8sConsul.Go.GoText;
using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh;

/// <summary>Validates a <see cref="GatewayExternalAuth"/>.</summary>
internal static class ExternalAuthRules
{
    /// <summary>For each list, as in the Gateway API.</summary>
    private const int HeadersMax = 64;

    private const int UrlBytesMax = 1024;

    private static readonly TimeSpan _timeoutMax = TimeSpan.FromMinutes(1);

    public static string? Validate(GatewayExternalAuth auth) =>
        When(auth.Service is "" or MeshNames.Wildcard, "Service is required, and cannot be a wildcard")
        ?? When(CountSet(auth.Path, auth.PathPrefix) != 1, "Path or PathPrefix is required, but not both")
        ?? Target(auth.Path.Length > 0 ? "Path" : "PathPrefix", auth.Path.Or(auth.PathPrefix))
        ?? When(auth.PathPrefix.Contains('?', StringComparison.Ordinal), "PathPrefix cannot have a query")
        ?? Length("SignInURL", auth.SignInUrl, UrlBytesMax)
        ?? When(auth.SignInUrl.Contains('$', StringComparison.Ordinal), "SignInURL has no variables; for the same host, give only the path")
        ?? When(
            auth.SignInUrl.Length > 0 && !IsLocation(auth.SignInUrl),
            "SignInURL must be a path or a URL with http or https, percent-encoded and without a fragment")
        ?? Headers("RequestHeaders", auth.RequestHeaders)
        ?? When(auth.RequestHeaders.Contains(MeshNames.Wildcard, StringComparer.Ordinal), "RequestHeaders cannot have a wildcard")
        ?? Headers("ResponseHeaders", auth.ResponseHeaders)
        ?? Each(auth.ResponseHeaders, static name => When(
            IdentityHeaders.IsReserved(name), $"ResponseHeaders: the service cannot set the header {Quote(name)} of a request"))
        ?? HttpRules.Timeout("Timeout", auth.Timeout)
        ?? When(auth.Timeout > _timeoutMax, "Timeout can be at most 1m");

    private static string? Target(string field, string target) =>
        Length(field, target, UrlBytesMax)
        ?? When(!RequestTarget.IsOriginForm(target), $"{field} must start with '/' and be percent-encoded");

    private static bool IsLocation(string url)
    {
        bool isPath = url is "/" or ['/', not '/', ..];
        bool isAbsolute = Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) && parsed.Scheme is "http" or "https";
        return (isPath || isAbsolute) && url.All(static next => next is > ' ' and <= '~' and not ('#' or '\\'));
    }

    private static string? Headers(string field, IReadOnlyList<string> names) =>
        When(names.Count > HeadersMax, $"{field} can have at most {HeadersMax} items")
        ?? Each(names, name => Name(field, name) ?? Within($"{field}: ", HttpRules.HeaderName(name)))
        ?? Each(names, name => When(
            name != MeshNames.Wildcard && name.Contains('*', StringComparison.Ordinal),
            $"{field}: {Quote(name)} would be no pattern; list each header"));
}
