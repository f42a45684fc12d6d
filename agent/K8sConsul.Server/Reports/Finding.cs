using System.Text.Json.Serialization;

namespace K8sConsul.Server.Reports;

/// <summary>Something that is wrong with a peering, a gateway or a replica. <c>consul status</c> explains each kind.</summary>
/// <param name="Kind">One of the constants.</param>
/// <param name="Subject">The name of a peer, unless the kind says otherwise.</param>
public sealed record Finding(string Kind, string Subject, string Detail = "")
{
    /// <summary>This leader has not queried the peer yet.</summary>
    public const string PeerUnchecked = "peer-unchecked";

    /// <summary>The peer cannot be queried. The detail is the error.</summary>
    public const string PeerFailing = "peer-failing";

    /// <summary>The peer queries this cluster, but has never responded to this leader. The detail is the error.</summary>
    public const string PeerOneWay = "peer-one-way";

    /// <summary>The other cluster has deleted the peering.</summary>
    public const string PeerTerminated = "peer-terminated";

    /// <summary>The release of the peer has no mesh traffic between peers.</summary>
    public const string PeerOutdated = "peer-outdated";

    /// <summary>The roots cannot be exchanged. The detail is the error.</summary>
    public const string PeerUntrusted = "peer-untrusted";

    /// <summary>The peer states the trust domain of another peering. The detail is the name of that one.</summary>
    public const string TrustDomainTaken = "trust-domain-taken";

    /// <summary>Services are exported to a name that no peering has.</summary>
    public const string UnknownConsumer = "unknown-consumer";

    /// <summary>No mesh gateway is healthy, and the subject, a config entry or a proxy, sets the mode <c>local</c>.</summary>
    public const string LocalModeWithoutGateway = "local-mode-without-gateway";

    /// <summary>No mesh gateway is healthy, and the subject, a config entry, sets the mode <c>remote</c>.</summary>
    public const string RemoteModeWithoutGateway = "remote-mode-without-gateway";

    /// <summary>No mesh gateway is healthy, and the peer may call services of the mesh.</summary>
    public const string ExportWithoutGateway = "export-without-gateway";

    /// <summary>The subject, the config entry of a terminating or API gateway, has no healthy instance.</summary>
    public const string EntryWithoutGateway = "entry-without-gateway";

    /// <summary>The state of the subject, a server, differs from that of most servers. The detail names the tables.</summary>
    public const string ReplicaDiffers = "replica-differs";

    /// <summary>The state of the subject, a server, differs from another, and no majority agrees. The detail names the tables.</summary>
    public const string ReplicasDisagree = "replicas-disagree";

    /// <summary>The subject is a live server of another cluster in this datacenter. The detail is its cluster ID, or empty.</summary>
    public const string ServerOfAnotherCluster = "server-of-another-cluster";

    /// <summary>The subject is another datacenter with servers of two clusters. The detail says which get the requests.</summary>
    public const string DatacenterOfTwoClusters = "datacenter-of-two-clusters";

    /// <summary>The service that a token must be able to read to see the subject; empty if there is none.</summary>
    [JsonIgnore]
    public string Service { get; init => field = value ?? string.Empty; } = string.Empty;
}
