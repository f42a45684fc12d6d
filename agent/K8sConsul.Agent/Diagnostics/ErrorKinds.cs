namespace K8sConsul.Agent.Diagnostics;

/// <summary>Recognizes the errors in reports. Those carry only a text, which may be of any release, a library or the system.</summary>
/// <remarks>A text can quote a user's names. So the result only groups and words problems, and never changes a verdict.</remarks>
public static class ErrorKinds
{
    /// <summary>The first match counts, so a more specific text comes first.</summary>
    private static readonly (string Text, ErrorKind Kind)[] _marks =
    [
        .. JoinStates.All,
        ("has changed, and is not valid", ErrorKind.Other),
        ("an intention denies these calls", ErrorKind.IntentionDenies),
        ("no intention allows these calls", ErrorKind.IntentionDenies),
        ("an intention allows these calls now", ErrorKind.IntentionAllows),
        ("part of wrong datacenter", ErrorKind.WrongDatacenter),
        ("No installed keys could decrypt", ErrorKind.WrongGossipKey),
        ("with this agent's ID", ErrorKind.NodeIdTaken),
        ("connects to the others from", ErrorKind.OtherAddress),
        ("belongs to cluster ", ErrorKind.OtherCluster),
        ("is not a member of the receiver's cluster", ErrorKind.OtherCluster),
        ("a server of another cluster is in the gossip pool", ErrorKind.OtherCluster),
        ("a datacenter has servers of two clusters", ErrorKind.OtherCluster),
        ("no DNS token is set", ErrorKind.NoDnsToken),
        ("relaying to HashiCorp's Consul at", ErrorKind.Relay),
        ("No path to datacenter", ErrorKind.UnknownDatacenter),
        ("set auto_encrypt.allow_tls", ErrorKind.NoSigning),
        ("(auto_encrypt)", ErrorKind.NoCertificate),
        ("x509: certificate has expired", ErrorKind.ExpiredCertificate),
        ("x509: ", ErrorKind.Certificate),
        (", but the peer is spiffe:", ErrorKind.OtherService),
        (": no such service", ErrorKind.NoSuchService),
        ("the caller did not send HTTP", ErrorKind.OtherProtocol),
        ("registered without a sidecar", ErrorKind.NoSidecar),
        ("not visible to the token", ErrorKind.HiddenService),
        ("no instance matches the subset", ErrorKind.EmptySubset),
        ("the peer has no healthy mesh gateway", ErrorKind.NoPeerGateway),
        ("the peer has no mesh gateway", ErrorKind.NoPeerGateway),
        ("exceeds http_max_conns_per_client", ErrorKind.ConnectionLimit),
        ("only servers may call this method", ErrorKind.NoServerCertificate),
        ("ACLs deny the service", ErrorKind.RegistrationDenied),
        ("ACLs deny the check", ErrorKind.RegistrationDenied),
        ("ACLs deny ", ErrorKind.Denied),
        ("Permission denied: ", ErrorKind.Denied),
        ("ACL not found", ErrorKind.Denied),
        ("token does not exist", ErrorKind.Denied),
        ("token has no rules", ErrorKind.Denied),
        ("their token may read no", ErrorKind.Denied),
        ("Not enough memory", ErrorKind.Memory),
        ("the server's data directory is full", ErrorKind.ServerDiskFull),
        ("no space left on device", ErrorKind.DiskFull),
        ("read-only file system", ErrorKind.ReadOnlyDisk),
        ("Access to the path ", ErrorKind.FileDenied),
        ("too many open files", ErrorKind.OpenFiles),
        ("No cluster leader", ErrorKind.NoLeader),
        ("connection refused", ErrorKind.Refused),
        ("connection_refused", ErrorKind.Refused),
        ("no route to host", ErrorKind.Refused),
        ("network is unreachable", ErrorKind.Refused),
        ("timeout", ErrorKind.Timeout),
        ("timed out", ErrorKind.Timeout),
        ("no response", ErrorKind.Timeout),
        ("deadline", ErrorKind.Timeout),
        ("did not respond in time", ErrorKind.Timeout),
        ("gave up waiting", ErrorKind.Timeout),
        ("lost the connection to ", ErrorKind.Closed),
        ("status 403: Endpoint is blocked", ErrorKind.BlockedRequest),
        ("status 403: Access is restricted", ErrorKind.BlockedRequest),
        ("status 404: what the request names", ErrorKind.UnknownObject),
        ("status 413: ", ErrorKind.TooLarge),
    ];

    private static readonly (string Text, TokenFault Fault)[] _tokenMarks =
    [
        ("anonymous token lacks", TokenFault.Missing),
        ("lacks permission", TokenFault.TooNarrow),
        ("ACL not found", TokenFault.Unknown),
        ("token does not exist", TokenFault.Unknown),
        ("token has no rules", TokenFault.TooNarrow),
        ("their token may read no", TokenFault.TooNarrow),
    ];

    public static TokenFault TokenFaultOf(string error) =>
        Array.Find(_tokenMarks, mark => error.Contains(mark.Text, StringComparison.Ordinal)).Fault;

    public static bool IsOfDnsToken(string error) =>
        error.StartsWith("the dns token ", StringComparison.Ordinal) || error.StartsWith("DNS queries ", StringComparison.Ordinal);

    /// <summary>Whether a token that fails in one role is the agent token too.</summary>
    public static bool SharesAgentToken(string error) => error.Contains("is also the agent token", StringComparison.Ordinal);

    /// <param name="error">Of the last attempt to join. The errors of lookups come before those of peers, and may have any text.</param>
    /// <remarks>The peer may be any program that speaks memberlist, whose protocol has error texts but no codes.</remarks>
    public static ErrorKind OfJoin(string error)
    {
        if (error.StartsWith("No servers to join", StringComparison.Ordinal))
        {
            return ErrorKind.NoJoinAddress;
        }

        if (error.Split("Failed to join ", 2) is not [_, var ofPeers])
        {
            return error.Length == 0 ? ErrorKind.NeverJoined : ErrorKind.JoinFailed;
        }

        if (Of(ofPeers) is (ErrorKind.WrongDatacenter or ErrorKind.NodeIdTaken) and var refusal)
        {
            return refusal;
        }

        return ofPeers.Contains("crypt", StringComparison.Ordinal) ? ErrorKind.WrongGossipKey : ErrorKind.JoinFailed;
    }

    /// <returns>The service that a proxy has not found or may not see, or null if the error says something else.</returns>
    public static string? MissingServiceOf(string error)
    {
        ErrorKind kind = Of(error);
        if (kind is not (ErrorKind.NoSuchService or ErrorKind.HiddenService))
        {
            return null;
        }

        return Array.Find(error.Split("; failover to "), target => Of(target) == kind)?.Split([':', ' '], 2)[0];
    }

    /// <summary>Whether the peer's machine responds, but its process does not. A missing route says nothing about the process.</summary>
    public static bool ShowsStop(string error) =>
        Of(error) == ErrorKind.Closed || error.Contains("connection refused", StringComparison.Ordinal);

    public static ErrorKind Of(string error) =>
        Array.Find(_marks, mark => error.Contains(mark.Text, StringComparison.OrdinalIgnoreCase)).Kind;
}
