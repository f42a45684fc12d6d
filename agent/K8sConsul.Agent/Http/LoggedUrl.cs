using K8sConsul.Api;

namespace K8sConsul.Agent.Http;

/// <summary>A request's URL for the log and the audit log: percent-encoded, bounded, and without tokens.</summary>
internal static class LoggedUrl
{
    private const string Hidden = "<hidden>";
    private const int LengthMax = 2048;

    /// <summary>So that one long parameter does not push the others out.</summary>
    private const int ParameterLengthMax = 256;

    /// <summary>An OIDC provider sends the browser back to the web UI with an authorization code in this parameter.</summary>
    private const string OidcCode = "code";

    /// <summary>The output of a TTL check.</summary>
    private const string CheckNote = "note";

    /// <summary>A wrong separator, or a client that escapes the query, makes this a part of the path or of another parameter.</summary>
    private const string MistypedToken = "token=";

    /// <summary>The legacy ACL endpoints take a token's secret in the path.</summary>
    private static readonly string[] SecretPaths = ["/v1/acl/info/", "/v1/acl/clone/", "/v1/acl/destroy/"];

    /// <param name="path">Decoded.</param>
    /// <param name="rawQuery">Left out if it cannot be parsed.</param>
    public static string Of(string path, string rawQuery) =>
        ApiQuery.Parse(rawQuery) is { Parameters.Count: > 0 } query ? $"{OfPath(path)}?{OfQuery(query)}" : OfPath(path);

    /// <param name="path">Decoded. One that is not clean gets a redirect, but has the same secret.</param>
    public static string OfPath(string path)
    {
        string clean = GoPath.Clean(path);
        foreach (string endpoint in SecretPaths)
        {
            if (path.StartsWith(endpoint, StringComparison.Ordinal) || clean.StartsWith(endpoint, StringComparison.Ordinal))
            {
                return endpoint + Hidden;
            }
        }

        return TextBeforeToken(path) is { } before ? Encode(before) + MistypedToken + Hidden : Encode(path);
    }

    public static string OfQuery(ApiQuery query) =>
        Cut(string.Join('&', query.Parameters.Select(static parameter => Describe(parameter.Key, parameter.Value))), LengthMax);

    private static string Describe(string name, string value)
    {
        if (TextBeforeToken(name) is { } before)
        {
            return Cut(Uri.EscapeDataString(before), ParameterLengthMax) + MistypedToken + Hidden;
        }

        string logged = Cut(Uri.EscapeDataString(name), ParameterLengthMax);
        if (value.Length == 0)
        {
            return logged;
        }

        // A mistyped URL, such as ?recurse?token=... or ?dc=a;token=..., has the secret in another parameter.
        bool isSecret = name is OidcCode or CheckNote
            || name.EndsWith("token", StringComparison.OrdinalIgnoreCase)
            || TextBeforeToken(value) is not null;
        return $"{logged}={(isSecret ? Hidden : Cut(Uri.EscapeDataString(value), ParameterLengthMax))}";
    }

    private static string? TextBeforeToken(string text) =>
        text.IndexOf(MistypedToken, StringComparison.OrdinalIgnoreCase) is >= 0 and int start ? text[..start] : null;

    private static string Encode(string path) => Cut(GoPath.Encode(Cut(path, LengthMax)), LengthMax);

    private static string Cut(string text, int lengthMax) => text.Length > lengthMax ? text[..lengthMax] + "..." : text;
}
