namespace K8sConsul.Go;

/// <summary>
/// What Go's HTTP client checks before it sends a request, with its error texts. .NET writes unvalidated headers and verbatim targets as
/// they are, so a line break in one would add headers or a second request.
/// </summary>
public static class GoHttp
{
    /// <summary>Whether the text can be a method or the name of a header (RFC 9110 §5.6.2).</summary>
    public static bool IsToken(string text) =>
        text.Length > 0 && text.All(static c => char.IsAsciiLetterOrDigit(c) || "!#$%&'*+-.^_`|~".Contains(c, StringComparison.Ordinal));

    /// <summary>Whether the header says where the body ends. Only the client may set it, or a body could pass for a request.</summary>
    public static bool IsFraming(string name) =>
        name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase)
        || name.Equals("Transfer-Encoding", StringComparison.OrdinalIgnoreCase);

    /// <returns>Null for a header that can be sent (RFC 9110 §5.5). The text omits the value, which may be a secret.</returns>
    public static string? FindHeaderProblem(string name, params IEnumerable<string> values)
    {
        if (!IsToken(name))
        {
            return $"net/http: invalid header field name {GoText.Quote(name)}";
        }

        bool hasControl = values.Any(static value => value.Any(static c => IsControl(c) && c != '\t'));
        return hasControl ? $"net/http: invalid header field value for {GoText.Quote(name)}" : null;
    }

    /// <returns>The problem of the first header that cannot be sent, or null.</returns>
    public static string? FindHeadersProblem(IEnumerable<KeyValuePair<string, IReadOnlyList<string>>> headers) =>
        headers.Select(static header => FindHeaderProblem(header.Key, header.Value)).FirstOrDefault(static problem => problem is not null);

    /// <returns>Null for a path and query that can be sent without escaping.</returns>
    public static string? FindTargetProblem(string target) => target.Any(IsControl) ? "net/url: invalid control character in URL" : null;

    private static bool IsControl(char letter) => letter is < ' ' or '\x7f';
}
