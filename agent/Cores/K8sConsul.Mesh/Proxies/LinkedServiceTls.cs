namespace K8sConsul.Mesh;

/// <summary>The rules for the TLS fields of a link that a write accepts, as in Consul, but that a terminating gateway enforces.</summary>
public static class LinkedServiceTls
{
    /// <summary>Where systems keep their public roots. A gateway reads a <c>CAFile</c> there, but no other file.</summary>
    public static IReadOnlyList<string> SystemRootFolders { get; } = ["/etc/ssl/certs", "/etc/pki/tls/certs"];

    /// <returns>Why no gateway serves the link; null if its fields fit together.</returns>
    public static string? FindProblem(LinkedService service) => service switch
    {
        { CaFile: "" } and not { Sni: "", CertFile: "", KeyFile: "" } => "it would be called in plain text, because it has no CAFile",
        _ when service.CertFile.Length > 0 != service.KeyFile.Length > 0 => "CertFile and KeyFile must be set together",
        { Sni.Length: > 0 } when Uri.CheckHostName(service.Sni) is UriHostNameType.Unknown or UriHostNameType.Basic =>
            "its SNI is not a host name",
        _ => null,
    };
}
