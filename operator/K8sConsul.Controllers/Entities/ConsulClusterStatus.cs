using System.Text.Json.Serialization;
using k8s.Models;

namespace K8sConsul.Entities;

/// <summary>The state of the cluster, as the operator last observed it.</summary>
public sealed class ConsulClusterStatus
{
    /// <summary>The generation of the spec that this status describes.</summary>
    [JsonPropertyName("observedGeneration")]
    public long? ObservedGeneration { get; set; }

    /// <summary>A summary of the state in one word. Scripts should read the conditions instead.</summary>
    [JsonPropertyName("phase")]
    public string Phase { get; set; } = "";

    /// <summary>What the operator waits for, or why it stopped.</summary>
    [JsonPropertyName("message")]
    public string? Message { get; set; }

    /// <summary>The number of ready servers and of desired servers, such as 2/3.</summary>
    [JsonPropertyName("ready")]
    public string Ready { get; set; } = "";

    /// <summary>The number of servers that exist.</summary>
    [JsonPropertyName("replicas")]
    public int Replicas { get; set; }

    /// <summary>The number of servers that are ready.</summary>
    [JsonPropertyName("readyReplicas")]
    public int ReadyReplicas { get; set; }

    /// <summary>The servers' pods as a label selector, for the scale sub-resource.</summary>
    [JsonPropertyName("selector")]
    public string Selector { get; set; } = "";

    /// <summary>The name of the leader. It is absent while there is none.</summary>
    [JsonPropertyName("leader")]
    public string? Leader { get; set; }

    /// <summary>The version that the leader runs.</summary>
    [JsonPropertyName("version")]
    public string? Version { get; set; }

    /// <summary>
    /// Whether the cluster has ever elected a leader. From then on, a server with an empty volume joins the others and never bootstraps a
    /// new datacenter.
    /// </summary>
    [JsonPropertyName("bootstrapped")]
    public bool Bootstrapped { get; set; }

    /// <summary>Whether the servers have ACLs. This is true from the first stage of turning them on.</summary>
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

    /// <summary>The state of TLS. It is absent if TLS has never been on.</summary>
    [JsonPropertyName("tls")]
    public TlsStatus? Tls { get; set; }

    /// <summary>The other datacenters, and the addresses at which they reach this one. It is absent without federation.</summary>
    [JsonPropertyName("federation")]
    public FederationStatus? Federation { get; set; }

    /// <summary>How machines outside of Kubernetes join. It is absent without machines.enabled.</summary>
    [JsonPropertyName("machines")]
    public MachinesStatus? Machines { get; set; }

    /// <summary>The servers in the Raft configuration.</summary>
    [JsonPropertyName("members")]
    public IList<MemberStatus>? Members { get; set; }

    /// <summary>The operation on the servers that is in progress. Only one runs at a time.</summary>
    [JsonPropertyName("operation")]
    public OperationStatus? Operation { get; set; }

    /// <summary>The nodes whose agent is not ready for another reason than a rollout. At most 200 are listed.</summary>
    [JsonPropertyName("unavailableNodes")]
    public IList<string>? UnavailableNodes { get; set; }

    /// <summary>The number of pods whose sidecar has another image than the cluster. It is absent without a mesh.</summary>
    [JsonPropertyName("outdatedSidecars")]
    public int? OutdatedSidecars { get; set; }

    /// <summary>With dns.forwarding: instructions, what to add to the DNS of Kubernetes.</summary>
    [JsonPropertyName("dnsInstructions")]
    public string? DnsInstructions { get; set; }

    /// <summary>
    /// Ready, QuorumHealthy, AgentsReady, SpecApplied, Progressing, Degraded, ReconcilePaused, DnsForwarding, Federated, MeshReady,
    /// MeshOverlap, GatewaysReady.
    /// </summary>
    [JsonPropertyName("conditions")]
    [MapKey("type")]
    public IList<V1Condition>? Conditions { get; set; }
}

public sealed class MemberStatus
{
    /// <summary>The server's name, which is its pod's.</summary>
    [JsonPropertyName("name")]
    public string Name { get; set; } = "";

    /// <summary>The server's node ID, which stays the same when its pod is replaced.</summary>
    [JsonPropertyName("id")]
    public string Id { get; set; } = "";

    /// <summary>leader, voter or non-voter.</summary>
    [JsonPropertyName("role")]
    public string Role { get; set; } = "";

    /// <summary>Whether autopilot considers the server healthy.</summary>
    [JsonPropertyName("healthy")]
    public bool Healthy { get; set; }
}

public sealed class TlsStatus
{
    /// <summary>
    /// The stage of TLS: Off, Certificates (the pods have them), VerifyOutgoing (they connect with TLS) or VerifyIncoming (servers refuse
    /// other connections).
    /// </summary>
    [JsonPropertyName("stage")]
    public string Stage { get; set; } = "";

    /// <summary>When the certificates of servers and agents expire. They are renewed after two thirds of their lifetime.</summary>
    [JsonPropertyName("certificatesExpire")]
    public DateTime? CertificatesExpire { get; set; }

    /// <summary>When the certificate authority expires. It is replaced after two thirds of its lifetime.</summary>
    [JsonPropertyName("authorityExpires")]
    public DateTime? AuthorityExpires { get; set; }
}

public sealed class FederationStatus
{
    /// <summary>The addresses of this datacenter's servers, for spec.federation.join of another datacenter.</summary>
    [JsonPropertyName("addresses")]
    public IList<string>? Addresses { get; set; }

    /// <summary>The other datacenters.</summary>
    [JsonPropertyName("datacenters")]
    public IList<DatacenterStatus>? Datacenters { get; set; }
}

public sealed class MachinesStatus
{
    /// <summary>The address that servers put into join tokens. It is absent until the Service has one and the cluster is secured.</summary>
    [JsonPropertyName("address")]
    public string? Address { get; set; }
}

public sealed class DatacenterStatus
{
    /// <summary>The name of the datacenter.</summary>
    [JsonPropertyName("name")]
    public string Name { get; set; } = "";

    /// <summary>The number of its servers that are alive.</summary>
    [JsonPropertyName("servers")]
    public int Servers { get; set; }
}

public sealed class OperationStatus
{
    /// <summary>Such as ScaleUp, ScaleDown, Restart, ExpandVolumes, RotateGossipKey, RecoverQuorum, ChangeTls.</summary>
    [JsonPropertyName("name")]
    public string Name { get; set; } = "";

    /// <summary>The present step of the operation.</summary>
    [JsonPropertyName("step")]
    public string Step { get; set; } = "";

    /// <summary>When the operation started.</summary>
    [JsonPropertyName("startedAt")]
    public DateTime? StartedAt { get; set; }
}
