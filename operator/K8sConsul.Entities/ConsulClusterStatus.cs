using System.Text.Json.Serialization;
using k8s.Models;

namespace K8sConsul.Entities;

/// <summary>How the cluster is.</summary>
public sealed class ConsulClusterStatus
{
    /// <summary>The generation of the spec that this status tells about.</summary>
    [JsonPropertyName("observedGeneration")]
    public long? ObservedGeneration { get; set; }

    /// <summary>One word for people. Programs read the conditions.</summary>
    [JsonPropertyName("phase")]
    public string Phase { get; set; } = "";

    /// <summary>What the operator waits for, or why it stopped.</summary>
    [JsonPropertyName("message")]
    public string? Message { get; set; }

    /// <summary>Ready servers of wanted servers, such as 2/3.</summary>
    [JsonPropertyName("ready")]
    public string Ready { get; set; } = "";

    /// <summary>Servers that exist.</summary>
    [JsonPropertyName("replicas")]
    public int Replicas { get; set; }

    /// <summary>Servers that are ready.</summary>
    [JsonPropertyName("readyReplicas")]
    public int ReadyReplicas { get; set; }

    /// <summary>The servers' pods as a label selector, for the scale sub-resource.</summary>
    [JsonPropertyName("selector")]
    public string Selector { get; set; } = "";

    /// <summary>The server that leads. Left out: there is none.</summary>
    [JsonPropertyName("leader")]
    public string? Leader { get; set; }

    /// <summary>The version that the leader runs.</summary>
    [JsonPropertyName("version")]
    public string? Version { get; set; }

    /// <summary>Whether a first leader was ever elected. From then on a server with an empty disk joins, and never begins a datacenter of its own.</summary>
    [JsonPropertyName("bootstrapped")]
    public bool Bootstrapped { get; set; }

    /// <summary>Whether the servers have access control. That is so from the first step of turning it on.</summary>
    [JsonPropertyName("accessControl")]
    public bool? AccessControl { get; set; }

    /// <summary>The stage of ACLs: Off, Servers, Agents or On.</summary>
    [JsonPropertyName("aclStage")]
    public string? AclStage { get; set; }

    /// <summary>The stage of gossip encryption: Off, Accept, Send or On.</summary>
    [JsonPropertyName("gossipStage")]
    public string? GossipStage { get; set; }

    /// <summary>A fingerprint of the gossip key that all members use.</summary>
    [JsonPropertyName("gossipKeyId")]
    public string? GossipKeyId { get; set; }

    /// <summary>The datacenter that the cluster was bootstrapped with.</summary>
    [JsonPropertyName("datacenter")]
    public string? Datacenter { get; set; }

    /// <summary>The domain that the cluster was bootstrapped with.</summary>
    [JsonPropertyName("domain")]
    public string? Domain { get; set; }

    /// <summary>How far TLS is turned on. Left out: it is off, and was never on.</summary>
    [JsonPropertyName("tls")]
    public TlsStatus? Tls { get; set; }

    /// <summary>Other datacenters, and how they reach this one. Left out: this one is on its own.</summary>
    [JsonPropertyName("federation")]
    public FederationStatus? Federation { get; set; }

    /// <summary>Who takes part in the consensus.</summary>
    [JsonPropertyName("members")]
    public IList<MemberStatus>? Members { get; set; }

    /// <summary>The change of the servers that is under way. There is never more than one.</summary>
    [JsonPropertyName("operation")]
    public OperationStatus? Operation { get; set; }

    /// <summary>How the cluster's DNS is told of the domain, where that is left to you.</summary>
    [JsonPropertyName("dnsInstructions")]
    public string? DnsInstructions { get; set; }

    /// <summary>Ready, QuorumHealthy, AgentsReady, SpecApplied, Progressing, Degraded, ReconcilePaused, DnsForwarding, Federated, MeshReady.</summary>
    [JsonPropertyName("conditions")]
    [MapKey("type")]
    public IList<V1Condition>? Conditions { get; set; }
}

public sealed class MemberStatus
{
    /// <summary>The server's name, which is its pod's.</summary>
    [JsonPropertyName("name")]
    public string Name { get; set; } = "";

    /// <summary>Its ID, which stays when it moves.</summary>
    [JsonPropertyName("id")]
    public string Id { get; set; } = "";

    /// <summary>leader, voter or non-voter.</summary>
    [JsonPropertyName("role")]
    public string Role { get; set; } = "";

    /// <summary>Whether autopilot calls it healthy.</summary>
    [JsonPropertyName("healthy")]
    public bool Healthy { get; set; }
}

public sealed class TlsStatus
{
    /// <summary>What pods are told: Off, Certificates (they have them), VerifyOutgoing (they connect with TLS), VerifyIncoming (servers refuse other connections).</summary>
    [JsonPropertyName("stage")]
    public string Stage { get; set; } = "";

    /// <summary>When the certificates of servers and agents end. They are renewed when two thirds of their time are over.</summary>
    [JsonPropertyName("certificatesExpire")]
    public DateTime? CertificatesExpire { get; set; }

    /// <summary>When the certificate authority ends. It is replaced when two thirds of its time are over.</summary>
    [JsonPropertyName("authorityExpires")]
    public DateTime? AuthorityExpires { get; set; }
}

public sealed class FederationStatus
{
    /// <summary>Where the servers of this datacenter can be joined: for spec.federation.join of another one.</summary>
    [JsonPropertyName("addresses")]
    public IList<string>? Addresses { get; set; }

    /// <summary>The other datacenters.</summary>
    [JsonPropertyName("datacenters")]
    public IList<DatacenterStatus>? Datacenters { get; set; }
}

public sealed class DatacenterStatus
{
    /// <summary>Its name.</summary>
    [JsonPropertyName("name")]
    public string Name { get; set; } = "";

    /// <summary>Its servers that are alive.</summary>
    [JsonPropertyName("servers")]
    public int Servers { get; set; }
}

public sealed class OperationStatus
{
    /// <summary>Such as ScaleUp, ScaleDown, Restart, ExpandVolumes, RotateGossipKey, RecoverQuorum, ChangeTls.</summary>
    [JsonPropertyName("name")]
    public string Name { get; set; } = "";

    /// <summary>What is done now.</summary>
    [JsonPropertyName("step")]
    public string Step { get; set; } = "";

    /// <summary>Since when.</summary>
    [JsonPropertyName("startedAt")]
    public DateTime? StartedAt { get; set; }
}
