namespace K8sConsul.Agent.Diagnostics;

/// <summary>What an error says about its cause. See <see cref="ErrorKinds"/>.</summary>
public enum ErrorKind
{
    /// <summary>Also the kind of an error that the token may not read.</summary>
    Other,

    NoLeader,

    /// <summary>Nothing listens at the address, or a firewall rejects the connection.</summary>
    Refused,

    /// <summary>A connection or a call got no response.</summary>
    Timeout,

    /// <summary>A server has accepted the connection, and then closed it.</summary>
    Closed,

    /// <summary>An agent closes connections because of <c>http_max_conns_per_client</c>.</summary>
    ConnectionLimit,

    /// <summary>The catalog has no instance of a proxy's upstream.</summary>
    NoSuchService,

    /// <summary>The filter of a service-resolver's subset matches no instance.</summary>
    EmptySubset,

    /// <summary>The proxy of another service responds at the address of an instance.</summary>
    OtherService,

    /// <summary>ACLs deny an agent's token, or do not know it.</summary>
    Denied,

    /// <summary>ACLs deny the token with which a service or a check was registered.</summary>
    RegistrationDenied,

    /// <summary>A certificate of a peer is not accepted.</summary>
    Certificate,

    /// <summary>A certificate of a peer has expired, or is not valid yet.</summary>
    ExpiredCertificate,

    /// <summary>A server accepts the caller's certificate, but not as that of a server.</summary>
    NoServerCertificate,

    /// <summary>An agent with <c>auto_encrypt</c> has not been given a certificate.</summary>
    NoCertificate,

    /// <summary>A server cannot pass a request on to HashiCorp's Consul.</summary>
    Relay,

    /// <summary>The servers lack <c>auto_encrypt.allow_tls</c>.</summary>
    NoSigning,

    /// <summary>No server of the datacenter that a request names is known.</summary>
    UnknownDatacenter,

    WrongDatacenter,
    Memory,

    /// <summary>A server has refused a write, because its own disk is full.</summary>
    ServerDiskFull,

    DiskFull,
    ReadOnlyDisk,
    OpenFiles,

    /// <summary>An agent's <c>http_config</c> forbids the request.</summary>
    BlockedRequest,

    /// <summary>A write names a check or a session that does not exist.</summary>
    UnknownObject,

    /// <summary>The body of a request exceeds a limit.</summary>
    TooLarge,
}
