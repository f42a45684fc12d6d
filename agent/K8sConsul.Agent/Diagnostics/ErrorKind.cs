namespace K8sConsul.Agent.Diagnostics;

/// <summary>What an error says about its cause. See <see cref="ErrorKinds"/>.</summary>
public enum ErrorKind
{
    /// <summary>Also the kind of an error that the token may not read.</summary>
    Other,

    NoLeader,

    /// <summary>Nothing listens at the address, no route leads to it, or a firewall rejects the connection.</summary>
    Refused,

    /// <summary>A connection or a call got no response.</summary>
    Timeout,

    /// <summary>A server has accepted the connection, and then closed it.</summary>
    Closed,

    /// <summary>An agent closes connections because of <c>http_max_conns_per_client</c>.</summary>
    ConnectionLimit,

    /// <summary>The catalog has no instance of a proxy's upstream.</summary>
    NoSuchService,

    /// <summary>The instances of a proxy's upstream have no sidecar.</summary>
    NoSidecar,

    /// <summary>A proxy's token may not read its upstream.</summary>
    HiddenService,

    /// <summary>The filter of a service-resolver's subset matches no instance.</summary>
    EmptySubset,

    /// <summary>No mesh gateway of a peer leads to its service.</summary>
    NoPeerGateway,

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

    /// <summary>The calls of an agent fail, and its own CA does not accept its certificate.</summary>
    OwnCertificate,

    /// <summary>The calls of an agent fail, and its own certificate or CA has expired, or is not valid yet.</summary>
    OwnExpiredCertificate,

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
    WrongGossipKey,

    /// <summary>A running member has the node ID of an agent that tries to join.</summary>
    NodeIdTaken,

    /// <summary>No entry of <c>retry_join</c> has given an address.</summary>
    NoJoinAddress,

    /// <summary>No member responds at the addresses that an agent tries to join.</summary>
    JoinFailed,

    /// <summary>An agent has met no server, although no attempt to join has failed.</summary>
    NeverJoined,

    /// <summary>Gossip reports all servers that an agent has met as failed or left.</summary>
    LostServers,

    /// <summary>Gossip reports the other client agents as failed too, so the agent itself is likely to be cut off.</summary>
    LostEverybody,

    /// <summary>An agent connects from another address than the one that it advertises.</summary>
    OtherAddress,

    /// <summary>A server is refused because it has the data of another cluster.</summary>
    OtherCluster,

    /// <summary>An application sends something other than HTTP to an upstream whose protocol is HTTP.</summary>
    OtherProtocol,

    /// <summary>DNS uses the anonymous token, which may not read what is asked for.</summary>
    NoDnsToken,

    Memory,

    /// <summary>A server has refused a write, because its own disk is full.</summary>
    ServerDiskFull,

    /// <summary>The system denies access to a file.</summary>
    FileDenied,

    DiskFull,
    ReadOnlyDisk,
    OpenFiles,

    /// <summary>An agent's <c>http_config</c> forbids the request.</summary>
    BlockedRequest,

    /// <summary>A write names a check or a session that does not exist.</summary>
    UnknownObject,

    /// <summary>The body of a request exceeds a limit.</summary>
    TooLarge,

    /// <summary>An intention, or the lack of one, denies all calls of a caller.</summary>
    IntentionDenies,

    /// <summary>Calls were denied that the intentions have allowed since.</summary>
    IntentionAllows,
}
