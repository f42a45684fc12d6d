using System.Globalization;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Hints;

/// <summary>Finds the next step for an error message that contains a failed request.</summary>
/// <remarks>
/// Commands wrap failures in texts of their own, but all keep the client's message, which scripts match. That message has two forms:
/// <c>Unexpected response code: STATUS (BODY)</c> and <c>Get "URL": CAUSE</c>. Only the body and the cause are examined, because the
/// rest can contain any name that a user chose.
/// </remarks>
internal static class ErrorHints
{
    private const string StatusMark = "Unexpected response code: ";
    private const int StatusDigits = 3;
    private const string UrlEnd = "\": ";
    private const string RunStatus = "Run \"consul status\"";

    private const string ConnectionLimit = "An agent closes the connections that exceed its limits.http_max_conns_per_client. If its log "
        + "says so, find the program on this machine that holds them (\"ss -tnp\"), or raise the limit.";

    private static readonly string[] _requestMarks = ["Get \"http", "Put \"http", "Post \"http", "Delete \"http"];

    /// <param name="message">What a command printed as an error.</param>
    /// <param name="canReadStale">Whether the command could work without a leader if it were given <c>-stale</c>.</param>
    /// <param name="isLogin">A login needs no token, but the API refuses it with the same texts as a request with a bad token.</param>
    /// <param name="flags">Those of the connection that failed; null for the usual ones.</param>
    /// <returns>Null if the message names no failed request, or one whose text needs no explanation.</returns>
    public static string? For(string message, bool canReadStale, bool isLogin = false, ConnectionFlags? flags = null)
    {
        flags ??= ConnectionFlags.Usual;
        int start = message.IndexOf(StatusMark, StringComparison.Ordinal);
        if (start >= 0)
        {
            string rest = message[(start + StatusMark.Length)..];
            if (rest.Length < StatusDigits || !int.TryParse(rest.AsSpan(0, StatusDigits), CultureInfo.InvariantCulture, out int status))
            {
                return null;
            }

            string body = rest[StatusDigits..].TrimStart(' ', '(');
            return ForRefusal(RefusalTexts.CodeOf(status, body), body, canReadStale, isLogin, flags) ?? ForStatus(status, body, flags);
        }

        foreach (string mark in _requestMarks)
        {
            start = message.IndexOf(mark, StringComparison.Ordinal);
            int end = start < 0 ? -1 : message.IndexOf(UrlEnd, start + mark.Length, StringComparison.Ordinal);
            if (end >= 0)
            {
                return ForConnection(message[(end + UrlEnd.Length)..], isTls: message[start + mark.Length] == 's', flags);
            }
        }

        return null;
    }

    /// <returns>Null unless an agent's error says that it lacks a certificate, or does not accept that of a server.</returns>
    private static string? ForAgentTls(string error)
    {
        ErrorKind kind = ErrorKinds.Of(error);
        bool isAboutServer = Has(error, "rpc error ") || Has(error, "cannot ask a server for its certificate");
        return isAboutServer || kind == ErrorKind.NoCertificate ? ErrorAdvice.ForAgentTls(kind) : null;
    }

    private static string? ForRefusal(RefusalCode code, string body, bool canReadStale, bool isLogin, ConnectionFlags flags) => code switch
    {
        RefusalCode.NoLeader when canReadStale =>
            $"The servers have no leader. {RunStatus} to see why. Add -stale to read from any server; its data may be out of date.",
        RefusalCode.NoLeader => $"The servers have no leader. {RunStatus} to see why.",
        RefusalCode.TokenNotFound when Has(body, "must be bootstrapped") =>
            "The cluster has no tokens yet. Create the bootstrap token with \"consul acl bootstrap\".",
        RefusalCode.TokenNotFound when isLogin =>
            "This datacenter has no auth method of that name. Check -method. An administrator can list the methods with "
            + "\"consul acl auth-method list\".",
        RefusalCode.PermissionDenied when isLogin =>
            "No binding rule grants you anything, or the auth method rejected your credentials. An administrator can list the rules with "
            + "\"consul acl binding-rule list\".",
        RefusalCode.TokenNotFound =>
            $"The token is unknown: it was deleted, has expired or is of another cluster. Give a valid SecretID with {flags.Token}.",
        RefusalCode.PermissionDenied when Has(body, "Permission denied: anonymous token") =>
            $"The request had no ACL token. Give one with {flags.Token}.",
        RefusalCode.PermissionDenied when Has(body, "bootstrap no longer allowed") =>
            "The bootstrap token exists already. If it is lost, write the reset index to the file acl-bootstrap-reset in the leader's "
            + "data directory, and run this command again.",
        RefusalCode.PermissionDenied =>
            $"The token lacks a permission. \"consul acl token read -self\" shows its policies. Give another token with {flags.Token}.",
        RefusalCode.UnknownDatacenter =>
            "The servers cannot reach that datacenter. \"consul catalog datacenters\" lists the known ones, and "
            + "\"consul members -wan\" shows their servers.",
        RefusalCode.UpgradeRequired =>
            "Upgrade all servers first, unless the error names max_format_version or a server that is down. "
            + $"{RunStatus} to see their releases.",
        RefusalCode.UnreadableRules => "The token has rules that the servers cannot parse. Correct them with \"consul acl policy update\".",
        _ => null,
    };

    private static string? ForStatus(int status, string body, ConnectionFlags flags) => status switch
    {
        400 when Has(body, "Client sent an HTTP request to an HTTPS server") =>
            $"This port serves HTTPS. Begin the address in {flags.Address} with https://, and give the CA with {flags.Ca}.",
        401 when Has(body, "ACL support disabled") =>
            "ACLs are disabled on this agent. To use them, set acl.enabled = true on all agents and restart them.",
        404 when body.StartsWith("No service registered with ID", StringComparison.Ordinal) =>
            "Give the ID of the instance, and run the command at the agent of its node. \"consul health SERVICE\" lists both.",
        >= 429 when Has(body, "Not enough memory") && Has(body, "; try again") =>
            $"The agent is short of memory for the moment. Try again. {RunStatus} if this continues.",
        >= 429 when Has(body, "Not enough memory") =>
            $"Raise the memory limit, or store less data. {RunStatus} to see the memory of each server.",
        429 or 503 when Has(body, "rate limit exceeded, try") || Has(body, "rate limit exceeded for operation") =>
            "The server's rate limit was reached. Try again later, or raise limits.request_limits on the servers.",
        429 => "A limit of the agent was reached. Try again later, or raise limits.rpc_rate or limits.http_max_conns_per_client.",
        >= 500 when Has(body, "the server's storage failed") =>
            "The server has stopped, and the write may or may not be stored. Repair its disk or data directory, and start it again.",
        >= 500 when Has(body, "the server's data directory is full") =>
            $"Free disk space on the server; writes then resume by themselves. {RunStatus} to see which server it is.",
        >= 500 when Has(body, "No known Consul servers") =>
            $"This agent knows no running server. If the servers run, check its retry_join setting and its gossip key. {RunStatus} for details.",
        >= 500 when Has(body, "leadership lost while committing log") =>
            $"The leader changed, and the write may or may not be stored. Check before you repeat it. {RunStatus} if this continues.",
        >= 500 when Has(body, "timed out enqueuing operation") =>
            $"The leader has more writes than it can store. Try again. {RunStatus} if this continues.",
        >= 500 when ForAgentTls(body) is { } hint => hint,
        >= 500 when body.StartsWith("rpc error ", StringComparison.Ordinal) =>
            $"The agent's call to a server failed. {RunStatus} to check the servers.",
        _ => null,
    };

    private static string ForConnection(string cause, bool isTls, ConnectionFlags flags)
    {
        if (cause.StartsWith("x509: ", StringComparison.Ordinal))
        {
            return ForCertificate(cause, flags);
        }

        if (cause.StartsWith("reading the response: ", StringComparison.Ordinal))
        {
            return "The agent ended its response early. Try again, and check the agent's log.";
        }

        if (Has(cause, "server gave HTTP response to HTTPS client"))
        {
            return $"This port serves plain HTTP. Give the agent's HTTPS port in {flags.Address}, "
                + "or use http:// and unset CONSUL_HTTP_SSL.";
        }

        if (Has(cause, "connection refused") || Has(cause, "no such file or directory"))
        {
            return "No agent is listening at this address. If one runs, check its ports.http and client_addr, and give its address with "
                + $"{flags.Address}. Otherwise start it.";
        }

        if (Has(cause, "no such host") || Has(cause, "invalid port") || Has(cause, "no Host in request URL"))
        {
            return $"Check the host name and port in {flags.Address}.";
        }

        if (cause.StartsWith("dial unix ", StringComparison.Ordinal))
        {
            return "Check that your user may write to the socket. The agent's unix_sockets setting gives its owner and mode.";
        }

        if (cause.StartsWith("dial ", StringComparison.Ordinal))
        {
            // A firewall refuses or drops a connection. Only a program that has accepted it can reset it.
            return Has(cause, "connection reset")
                ? $"The agent accepted the connection, and closed it at once. {ConnectionLimit}"
                : $"The agent cannot be reached. Check the address in {flags.Address}, and any firewall on the way.";
        }

        if (!isTls)
        {
            return $"The connection ended without a valid response. Check the agent's log, and that {flags.Address} names its HTTP port. "
                + ConnectionLimit;
        }

        // A connection above the limit is closed before its handshake, and so gets no alert.
        string advice = $"The agent ended the connection. It may require a valid client certificate. Give one with {flags.Certificate}.";
        return Has(cause, " alert ") ? advice : $"{advice} {ConnectionLimit}";
    }

    private static string ForCertificate(string cause, ConnectionFlags flags)
    {
        if (Has(cause, "has expired"))
        {
            return "Check this machine's clock. If it is right, renew the agent's certificate (\"consul tls cert create\"), "
                + "and send the agent SIGHUP.";
        }

        if (Has(cause, "unknown authority"))
        {
            return $"Give the CA that signed the agent's certificate with {flags.Ca}.";
        }

        return Has(cause, "valid for ") || Has(cause, "IP SANs")
            ? $"The agent's certificate is for another name. Give that name with {flags.ServerName}."
            : "The agent's certificate is not usable for a TLS server. Issue a new one with \"consul tls cert create\".";
    }

    private static bool Has(string text, string part) => text.Contains(part, StringComparison.Ordinal);
}
