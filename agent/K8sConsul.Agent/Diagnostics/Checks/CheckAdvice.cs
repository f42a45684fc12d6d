namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>The next step for a critical health check, from what the agent has written into its output.</summary>
internal static class CheckAdvice
{
    public const string StartProxy = "Start the proxy. If it runs already or has stopped by itself, its log says why, or the kernel's log "
        + "if it was killed for lack of memory. If it is gone for good, deregister it.";

    private const string Refused = "connection refused";

    private const string OpenPort = "The check gets no response. Check whether the application hangs, and the firewall of its port.";

    private const string CorrectAddress = "The agent cannot reach the check's address. Correct it, or check that machine and its firewall.";

    private const string CheckCredentials = "The application denies the check's request. Send credentials in the check's header.";

    /// <summary>The first match counts. The response of an application follows its status, and may have any text.</summary>
    private static readonly (string Text, string Advice)[] _marks =
    [
        (": 404 ", "The application does not serve the check's path. Correct the check's URL."),
        (": 401 ", CheckCredentials),
        (": 403 ", CheckCredentials),
        ("Client sent an HTTP request to an HTTPS server", "The application serves HTTPS. Begin the check's URL with https://."),
        (" Output: ", "The application responds with an error. Read its log."),
        ("TTL expired", "Nothing updates the check within its TTL. Check that the application runs, and calls /v1/agent/check/pass."),
        ("fork/exec ", "The agent cannot start the check's program. Restore it, or correct its path or its permissions."),
        ("x509: ", "The agent does not accept the application's certificate. Renew it, or correct the check's TLS settings."),
        ("no such host", "The check's host name does not resolve on that machine. Correct it."),
        (Refused, "Nothing listens at the check's address. Start the application, or correct the address and the port."),
        ("server gave HTTP response to HTTPS client", "The application serves plain HTTP. Begin the check's URL with http://."),
        ("no route to host", CorrectAddress),
        ("network is unreachable", CorrectAddress),
        ("i/o timeout", OpenPort),
        ("deadline exceeded", OpenPort),
    ];

    /// <summary>Whether nothing listens at the check's address.</summary>
    public static bool ShowsStop(string output) => output.Contains(Refused, StringComparison.Ordinal);

    /// <returns>Null if the output names no cause.</returns>
    public static string? For(string output, bool isOfSidecar) => isOfSidecar && ShowsStop(output)
        ? $"The sidecar does not listen. {StartProxy}"
        : Array.Find(_marks, mark => output.Contains(mark.Text, StringComparison.Ordinal)).Advice;
}
