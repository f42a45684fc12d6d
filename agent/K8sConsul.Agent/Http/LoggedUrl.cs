using K8sConsul.Api;

namespace K8sConsul.Agent.Http;

/// <summary>A request's URL for the log: percent-encoded, bounded, and without tokens.</summary>
internal static class LoggedUrl
{
    private const string Hidden = "<hidden>";
    private const int LengthMax = 2048;

    /// <summary>An OIDC provider sends the browser back to the web UI with an authorization code in this parameter.</summary>
    private const string OidcCode = "code";

    /// <summary>The legacy ACL endpoints take a token's secret in the path.</summary>
    private static readonly string[] SecretPaths = ["/v1/acl/info/", "/v1/acl/clone/", "/v1/acl/destroy/"];

    /// <param name="path">Decoded.</param>
    /// <param name="rawQuery">Left out if it cannot be parsed.</param>
    public static string Of(string path, string rawQuery)
    {
        string url = Array.Find(SecretPaths, prefix => path.StartsWith(prefix, StringComparison.Ordinal)) is { } endpoint
            ? endpoint + Hidden
            : GoPath.Encode(path);
        if (ApiQuery.Parse(rawQuery) is { Parameters.Count: > 0 } query)
        {
            url += "?" + string.Join('&', query.Parameters.Select(static parameter => Describe(parameter.Key, parameter.Value)));
        }

        return url.Length > LengthMax ? url[..LengthMax] + "..." : url;
    }

    private static string Describe(string name, string value) =>
        name.Equals("token", StringComparison.OrdinalIgnoreCase) || name == OidcCode ? $"{name}={Hidden}"
        : value.Length == 0 ? Uri.EscapeDataString(name)
        : $"{Uri.EscapeDataString(name)}={Uri.EscapeDataString(value)}";
}
