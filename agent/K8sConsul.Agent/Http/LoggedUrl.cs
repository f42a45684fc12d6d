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

    /// <summary>Enough to find a record by its ID. Of a secret, 90 random bits stay unknown.</summary>
    private const int IdLengthShown = 8;

    /// <summary>Below these, a caller may give a token's secret where an ID belongs. Both are UUIDs.</summary>
    private static readonly string[] _idPaths = ["/v1/acl/", "/v1/agent/token/"];

    /// <summary>The legacy ACL endpoints take a token's secret in the path.</summary>
    private static readonly string[] SecretPaths = ["/v1/acl/info/", "/v1/acl/clone/", "/v1/acl/destroy/", "/v1/acl/rules/translate/"];

    /// <param name="path">Decoded.</param>
    /// <param name="rawQuery">Left out if it cannot be parsed.</param>
    public static string Of(string path, string rawQuery) =>
        ApiQuery.Parse(rawQuery) is { Parameters.Count: > 0 } query ? $"{OfPath(path)}?{OfQuery(path, query)}" : OfPath(path);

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

        bool hasIds = HasIds(path) || HasIds(clean);
        string shown = hasIds ? clean : path;
        string? before = TextBeforeToken(shown);
        string encoded = hasIds ? EncodeWithoutIds(before ?? shown) : Encode(before ?? shown);
        return before is null ? encoded : encoded + MistypedToken + Hidden;
    }

    /// <param name="path">Decoded. It decides whether IDs are shortened.</param>
    /// <param name="query">The parameters of a request for that path.</param>
    public static string OfQuery(string path, ApiQuery query)
    {
        bool hasIds = query.Parameters.Count > 0 && (HasIds(path) || HasIds(GoPath.Clean(path)));
        return Cut(string.Join('&', query.Parameters.Select(parameter => Describe(parameter.Key, parameter.Value, hasIds))), LengthMax);
    }

    public static string WithoutMistypedToken(string text) => TextBeforeToken(text) is { } before ? before + MistypedToken + Hidden : text;

    private static bool HasIds(string path) => Array.Exists(_idPaths, endpoint => path.StartsWith(endpoint, StringComparison.Ordinal));

    private static string Describe(string name, string value, bool hasIds)
    {
        if (TextBeforeToken(name) is { } before)
        {
            return EncodeParameter(before, hasIds) + MistypedToken + Hidden;
        }

        string logged = EncodeParameter(name, hasIds);
        if (value.Length == 0)
        {
            return logged;
        }

        // A mistyped URL, such as ?recurse?token=... or ?dc=a;token=..., has the secret in another parameter.
        bool isSecret = name is OidcCode or CheckNote
            || name.EndsWith("token", StringComparison.OrdinalIgnoreCase)
            || name.Contains("secret", StringComparison.OrdinalIgnoreCase)
            || TextBeforeToken(value) is not null;
        return $"{logged}={(isSecret ? Hidden : EncodeParameter(value, hasIds))}";
    }

    /// <summary>With <paramref name="hasIds"/>, the text ends within its first UUID, which may stand anywhere, as in a filter.</summary>
    private static string EncodeParameter(string text, bool hasIds)
    {
        int searched = hasIds ? Math.Min(text.Length, ParameterLengthMax) : 0;
        for (int start = 0; start < searched; start++)
        {
            if (StartsWithId(text.AsSpan(start)))
            {
                return Cut(Uri.EscapeDataString(text[..(start + IdLengthShown)]), ParameterLengthMax) + Hidden;
            }
        }

        return Cut(Uri.EscapeDataString(text), ParameterLengthMax);
    }

    private static bool StartsWithId(ReadOnlySpan<char> text) =>
        text.Length >= Uuid.Length && Guid.TryParseExact(text[..Uuid.Length], "D", out _);

    private static string? TextBeforeToken(string text) =>
        text.IndexOf(MistypedToken, StringComparison.OrdinalIgnoreCase) is >= 0 and int start ? text[..start] : null;

    /// <summary>Shortens each UUID. A configured secret can be any text, so other text in the place of a token is hidden whole.</summary>
    private static string EncodeWithoutIds(string path)
    {
        const string TokenPath = "/v1/acl/token/";
        int firstOfToken = path.StartsWith(TokenPath, StringComparison.Ordinal) ? TokenPath.AsSpan().Count('/') : int.MaxValue;
        return Cut(string.Join('/', Cut(path, LengthMax).Split('/').Select(Show)), LengthMax);

        string Show(string segment, int position)
        {
            if (StartsWithId(segment))
            {
                return Encode(segment[..IdLengthShown]) + Hidden;
            }

            return position >= firstOfToken && segment is not ("" or "self" or "clone") ? Hidden : Encode(segment);
        }
    }

    private static string Encode(string path) => Cut(GoPath.Encode(Cut(path, LengthMax)), LengthMax);

    private static string Cut(string text, int lengthMax) => text.Length > lengthMax ? text[..lengthMax] + "..." : text;
}
