namespace K8sConsul.Operator.Planning;

/// <summary>How far servers and agents use TLS. Members of neighbouring stages can talk to each other, others cannot.</summary>
public enum TlsStage
{
    Off,

    /// <summary>All have certificates and take TLS and plain connections. They connect without TLS.</summary>
    Certificates,

    /// <summary>They connect with TLS, and only to servers of the cluster's authority.</summary>
    VerifyOutgoing,

    /// <summary>Servers refuse connections that have no certificate of the authority.</summary>
    VerifyIncoming,
}
