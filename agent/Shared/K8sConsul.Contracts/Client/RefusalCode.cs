namespace K8sConsul.Contracts.Client;

/// <summary>Why a request was refused, for the reasons that callers treat differently from other errors.</summary>
/// <remarks>
/// The numbers travel over RPC, so they never change. A new code also needs its text in <see cref="RefusalTexts"/>.
/// </remarks>
public enum RefusalCode
{
    /// <summary>The request succeeded, or its error has no code.</summary>
    None = 0,

    /// <summary>The token exists, but lacks a permission.</summary>
    PermissionDenied = 1,

    /// <summary>The token does not exist, or has expired.</summary>
    TokenNotFound = 2,

    /// <summary>The servers have no leader.</summary>
    NoLeader = 3,

    /// <summary>The servers do not know the datacenter.</summary>
    UnknownDatacenter = 4,

    /// <summary>The servers have no peering of that name. Only releases before 2.0 refuse this; later ones return no services.</summary>
    UnknownPeer = 5,

    /// <summary>The request refers to a service that is not in the catalog.</summary>
    UnknownService = 6,

    /// <summary>The body has a field that the receiver does not know, perhaps because the receiver is of an older release.</summary>
    UnknownField = 7,

    /// <summary>The data cannot be stored until all servers are upgraded.</summary>
    UpgradeRequired = 8,

    /// <summary>The token has rules that the servers cannot parse, so they cannot say what it may do.</summary>
    UnreadableRules = 9,

    /// <summary>The leader's limit on the rate of writes is exceeded, so no other server can help.</summary>
    WriteRateLimit = 10,

    /// <summary>One server's limit on the rate of requests is exceeded.</summary>
    RequestRateLimit = 11,

    /// <summary>The CA's limit on signing requests is exceeded.</summary>
    SigningRateLimit = 12,
}
