namespace K8sConsul.Contracts.Client;

/// <summary>
/// Derives a <see cref="RefusalCode"/> from a response that carries none: an HTTP response, or the RPC reply of a server before 2.1.
/// This is the only place that compares the API's error texts.
/// </summary>
/// <remarks>
/// Error texts quote names that users choose. A rule therefore needs the right status, and matches only the start of the text.
/// </remarks>
public static class RefusalTexts
{
    /// <summary>HashiCorp's Consul puts these before the cause, and the first one once for each hop.</summary>
    private static readonly string[] _wrappers =
    [
        "rpc error making call: ", "rpc error getting client: ", "rpc error: code = Unknown desc = ",
        "rpc error: code = ResourceExhausted desc = ", "rpc error: code = Unavailable desc = ", "rpc error: ",
        "token does not exist: ", "ACL system must be bootstrapped before making any requests that require authorization: ",
    ];

    /// <summary>The subjects of the refusal "... cannot be stored yet".</summary>
    private static readonly string[] _newerData =
    [
        "fields that are new in version ", "service mesh records", "prepared queries", "peerings", "exported services",
        "records of format version ",
        "templated policies",
    ];

    /// <param name="status">The HTTP status of the response.</param>
    /// <param name="text">The body of the response.</param>
    /// <returns><see cref="RefusalCode.None"/> for a success, and for an error that has no code.</returns>
    public static RefusalCode CodeOf(int status, string text)
    {
        string cause = Unwrap(text);
        return status switch
        {
            400 when Begins(cause, "Request decode failed: json: unknown field ") => RefusalCode.UnknownField,
            403 when Begins(cause, "Permission denied") => RefusalCode.PermissionDenied,
            403 when Begins(cause, "ACL not found") => RefusalCode.TokenNotFound,
            429 when Begins(cause, "rate limit exceeded, try a different server") => RefusalCode.RequestRateLimit,
            429 when Begins(cause, "rate limit exceeded, try again later or against a different server") => RefusalCode.RequestRateLimit,
            429 when Begins(cause, "Rate limit reached, try again later") => RefusalCode.SigningRateLimit,
            500 when Begins(cause, "No cluster leader") => RefusalCode.NoLeader,
            500 when Begins(cause, "No path to datacenter") => RefusalCode.UnknownDatacenter,
            500 when Begins(cause, "No peering with the name ") => RefusalCode.UnknownPeer,
            500 when Begins(cause, "Unknown service ") => RefusalCode.UnknownService,
            500 when Begins(cause, "Invalid Auth Method: error decoding config: json: unknown field ") => RefusalCode.UnknownField,
            500 when Begins(cause, "Invalid Auth Method: error decoding config: 1 error(s) decoding:\n\n* '' has invalid keys: ") =>
                RefusalCode.UnknownField,
            500 when Begins(cause, "policy \"") || IsAboutOneToken(cause) => RefusalCode.UnreadableRules,
            500 when IsAboutNewerData(cause) => RefusalCode.UpgradeRequired,
            503 when Begins(cause, "rate limit exceeded, try again later") => RefusalCode.WriteRateLimit,
            503 when Begins(cause, "rate limit exceeded for operation that can only be performed by the leader") =>
                RefusalCode.WriteRateLimit,
            _ => RefusalCode.None,
        };
    }

    /// <summary>Whether the error of an operation in a transaction says that a lock was attempted without a session.</summary>
    internal static bool IsMissingSession(string error) => Begins(error, "missing session");

    private static string Unwrap(string text)
    {
        int start = 0;
        while (Array.Find(_wrappers, wrapper => text.AsSpan(start).StartsWith(wrapper, StringComparison.Ordinal)) is { } found)
        {
            start += found.Length;
        }

        return text[start..];
    }

    private static bool IsAboutNewerData(string text) =>
        Array.Exists(_newerData, subject => Begins(text, subject)) && text.Contains(" cannot be stored yet: ", StringComparison.Ordinal);

    /// <summary>The error in the rules of a legacy token begins with <c>token ACCESSOR: </c>.</summary>
    private static bool IsAboutOneToken(string text) =>
        text.Split(": ", 2) is [var subject, _] && subject.Split(' ') is ["token", var accessor] && Guid.TryParse(accessor, out _);

    private static bool Begins(string text, string start) => text.StartsWith(start, StringComparison.Ordinal);
}
