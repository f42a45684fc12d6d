namespace K8sConsul.Api;

/// <summary>
/// Which requests of a route are forwarded to the primary datacenter, which manages ACLs for all datacenters (<c>primary_datacenter</c>).
/// </summary>
public enum PrimaryForwarding
{
    /// <summary>None: each datacenter handles its own requests.</summary>
    None,

    /// <summary>Writes. Reads are local, because every datacenter has a replica.</summary>
    Writes,

    /// <summary>
    /// Reads, if this datacenter does not replicate tokens. Which datacenter handles a write depends on the token, so the handler decides
    /// that.
    /// </summary>
    TokenReads,
}
