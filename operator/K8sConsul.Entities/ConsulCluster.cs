using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Entities;

/// <summary>A Consul datacenter: servers that keep the data, an agent on every node, and names that DNS answers.</summary>
[CustomResource("consulclusters", "consulcluster", ShortNames = ["ccl", "consul"], HasScale = true)]
[PrinterColumn("Ready", "string", ".status.ready", "Servers that are ready, of those that are wanted")]
[PrinterColumn("Leader", "string", ".status.leader", "The server that leads")]
[PrinterColumn("Version", "string", ".status.version", "The version that the leader runs")]
[PrinterColumn("Phase", "string", ".status.phase", "What is going on")]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp", "")]
[PrinterColumn("Message", "string", ".status.message", "What the operator waits for, or why it stopped", Priority = 1)]
[Rule("self.spec.datacenter == oldSelf.spec.datacenter", "the datacenter's name cannot change: it is in all data and in every name")]
[Rule(
    "self.spec.domain == oldSelf.spec.domain || (oldSelf.spec.tls.mode == 'off' && oldSelf.spec.domain.matches('" + UnusableDomain + "'))",
    "the domain cannot change while the cluster runs")]
public sealed class ConsulCluster : IKubernetesObject<V1ObjectMeta>
{
    /// <summary>Matches domains that cluster DNS can never forward. Such a mistake may be corrected.</summary>
    public const string UnusableDomain = "[.][.]|(^|[.])cluster[.]local[.]?$";

    public static KubeResource<ConsulCluster> Resource { get; } = new("k8sconsul.io", "v1alpha1", "consulclusters", "ConsulCluster");

    [JsonPropertyName("apiVersion")]
    public string ApiVersion { get; set; } = Resource.ApiVersion;

    [JsonPropertyName("kind")]
    public string Kind { get; set; } = Resource.Kind;

    [JsonPropertyName("metadata")]
    public V1ObjectMeta Metadata { get; set; } = new();

    [JsonPropertyName("spec")]
    public ConsulClusterSpec Spec { get; set; } = new();

    [JsonPropertyName("status")]
    public ConsulClusterStatus? Status { get; set; }
}

/// <summary>What you want. Everything has a default: an empty spec is a cluster of three servers.</summary>
public sealed class ConsulClusterSpec
{
    /// <summary>The image of servers, agents and registrator. Left out: the operator's own image, so that an upgrade of the operator upgrades the cluster.</summary>
    [JsonPropertyName("image")]
    [Length(0, 500)]
    public string? Image { get; set; }

    /// <summary>When nodes pull the image.</summary>
    [JsonPropertyName("imagePullPolicy")]
    [OneOf("Always", "IfNotPresent", "Never")]
    public string ImagePullPolicy { get; set; } = "IfNotPresent";

    /// <summary>Secrets with which nodes pull the image, such as [{name: my-registry}].</summary>
    [JsonPropertyName("imagePullSecrets")]
    public IList<V1LocalObjectReference>? ImagePullSecrets { get; set; }

    /// <summary>The datacenter's name. It cannot change later.</summary>
    [JsonPropertyName("datacenter")]
    [Pattern("^[a-z0-9_-]+$")]
    [Length(1, 63)]
    public string Datacenter { get; set; } = "dc1";

    /// <summary>The domain of all names, so that the service web is web.service.consul. It cannot change later.</summary>
    [JsonPropertyName("domain")]
    [Pattern("^[A-Za-z0-9_.-]+$")]
    [Length(1, 253)]
    public string Domain { get; set; } = "consul";

    /// <summary>The DNS domain of Kubernetes, such as cluster.local. Default: that of the operator's pod.</summary>
    [JsonPropertyName("clusterDomain")]
    [Pattern("^[a-z0-9-]+([.][a-z0-9-]+)*$")]
    [Length(1, 253)]
    public string? ClusterDomain { get; set; }

    /// <summary>Sets no user and group IDs in pods, so that OpenShift can assign them.</summary>
    [JsonPropertyName("openShift")]
    public bool? OpenShift { get; set; }

    /// <summary>How much servers and agents log.</summary>
    [JsonPropertyName("logLevel")]
    [OneOf("trace", "debug", "info", "warn", "error")]
    public string LogLevel { get; set; } = "info";

    /// <summary>Log lines as JSON.</summary>
    [JsonPropertyName("logJson")]
    public bool LogJson { get; set; }

    /// <summary>DNS servers that are asked for names outside of the domain, such as ["10.96.0.10"]. None: such names are refused.</summary>
    [JsonPropertyName("recursors")]
    public IList<string>? Recursors { get; set; }

    /// <summary>Leave the cluster alone: the operator writes nothing but the status until this is false again.</summary>
    [JsonPropertyName("paused")]
    public bool Paused { get; set; }

    /// <summary>Labels for all objects and pods of the cluster.</summary>
    [JsonPropertyName("labels")]
    public IDictionary<string, string>? Labels { get; set; }

    /// <summary>The servers: they keep the data and elect a leader among them.</summary>
    [JsonPropertyName("servers")]
    public ServersSpec Servers { get; set; } = new();

    /// <summary>An agent on every node: it runs the health checks of the node's pods and answers their questions.</summary>
    [JsonPropertyName("agents")]
    public AgentsSpec Agents { get; set; } = new();

    /// <summary>Puts annotated pods into the catalog. It runs beside each node's agent.</summary>
    [JsonPropertyName("registrator")]
    public RegistratorSpec Registrator { get; set; } = new();

    /// <summary>How agents protect what they tell each other.</summary>
    [JsonPropertyName("gossip")]
    public GossipSpec Gossip { get; set; } = new();

    /// <summary>Who may do what. The operator makes the tokens that the cluster itself needs, and one for you that may do everything.</summary>
    [JsonPropertyName("acl")]
    public AclSpec Acl { get; set; } = new();

    /// <summary>Certificates for servers and agents, with which they prove to each other who they are.</summary>
    [JsonPropertyName("tls")]
    public TlsSpec Tls { get; set; } = new();

    /// <summary>How pods resolve names below the domain.</summary>
    [JsonPropertyName("dns")]
    public DnsSpec Dns { get; set; } = new();

    /// <summary>Joins this datacenter with others. Left out: it is on its own.</summary>
    [JsonPropertyName("federation")]
    public FederationSpec? Federation { get; set; }

    /// <summary>The service mesh: sidecar proxies with mutual TLS and intentions. Default: off.</summary>
    [JsonPropertyName("mesh")]
    public MeshSpec? Mesh { get; set; }

    /// <summary>The web page about the cluster.</summary>
    [JsonPropertyName("ui")]
    public UiSpec Ui { get; set; } = new();

    /// <summary>Metrics for Prometheus.</summary>
    [JsonPropertyName("metrics")]
    public MetricsSpec Metrics { get; set; } = new();

    /// <summary>Traces of calls, for a collector of OpenTelemetry. Left out: there are none.</summary>
    [JsonPropertyName("tracing")]
    public TracingSpec? Tracing { get; set; }
}

/// <summary>What servers and agents have in common: how their pods are made.</summary>
public abstract class PodsSpec
{
    /// <summary>Agent configuration that is merged last, with the keys of Consul's configuration files: {performance: {raft_multiplier: 1}}.</summary>
    [JsonPropertyName("config")]
    public System.Text.Json.Nodes.JsonObject? Config { get; set; }

    /// <summary>Environment variables of the agent, by name.</summary>
    [JsonPropertyName("env")]
    public IDictionary<string, string>? Env { get; set; }

    /// <summary>On which nodes the pods may run: labels that a node must have.</summary>
    [JsonPropertyName("nodeSelector")]
    public IDictionary<string, string>? NodeSelector { get; set; }

    /// <summary>Taints that the pods tolerate. Default: none for servers, all for agents.</summary>
    [JsonPropertyName("tolerations")]
    public IList<V1Toleration>? Tolerations { get; set; }

    /// <summary>The PriorityClass of the pods.</summary>
    [JsonPropertyName("priorityClassName")]
    public string? PriorityClassName { get; set; }

    /// <summary>Additional arguments of consul agent.</summary>
    [JsonPropertyName("extraArgs")]
    public IList<string>? ExtraArgs { get; set; }

    /// <summary>
    /// A partial pod template (metadata and spec) that is merged into the generated one. Containers, volumes, ports and environment
    /// variables are matched by name, and mounts by path. The containers are named consul and registrator.
    /// </summary>
    [JsonPropertyName("podTemplate")]
    public System.Text.Json.Nodes.JsonObject? PodTemplate { get; set; }

    /// <summary>Annotations of the pods.</summary>
    [JsonPropertyName("annotations")]
    public IDictionary<string, string>? Annotations { get; set; }

    /// <summary>Labels of the pods.</summary>
    [JsonPropertyName("labels")]
    public IDictionary<string, string>? Labels { get; set; }
}

public sealed class ServersSpec : PodsSpec
{
    /// <summary>How many servers: 3 go on without one of them, 5 without two. An even number tolerates no more than the odd one below it.</summary>
    [JsonPropertyName("replicas")]
    [Between(1, 9)]
    public int Replicas { get; set; } = 3;

    /// <summary>The volume of each server.</summary>
    [JsonPropertyName("storage")]
    public StorageSpec Storage { get; set; } = new();

    /// <summary>Processor time and memory of a server.</summary>
    [JsonPropertyName("resources")]
    public V1ResourceRequirements Resources { get; set; } = new()
    {
        Requests = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["cpu"] = new("100m"), ["memory"] = new("200Mi") },
        Limits = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["memory"] = new("512Mi") },
    };

    /// <summary>Where the servers run. Left out: on different nodes and zones where there are such.</summary>
    [JsonPropertyName("affinity")]
    public V1Affinity? Affinity { get; set; }

    /// <summary>How the servers are spread over zones and nodes.</summary>
    [JsonPropertyName("topologySpreadConstraints")]
    public IList<V1TopologySpreadConstraint>? TopologySpreadConstraints { get; set; }

    /// <summary>How many servers a drain of nodes may take away at once. Left out: 1 of three and more, and no limit for fewer.</summary>
    [JsonPropertyName("maxUnavailable")]
    [Between(0, 9)]
    public int? MaxUnavailable { get; set; }

    /// <summary>Servers with a number below this keep their present version and configuration: a canary of the others.</summary>
    [JsonPropertyName("updatePartition")]
    [Between(0, 9)]
    public int UpdatePartition { get; set; }
}

public sealed class StorageSpec
{
    /// <summary>The size of each volume. It can grow, where the storage class allows that, and not shrink.</summary>
    [JsonPropertyName("size")]
    public ResourceQuantity Size { get; set; } = new("10Gi");

    /// <summary>The StorageClass. Left out: the cluster's default.</summary>
    [JsonPropertyName("storageClassName")]
    public string? StorageClassName { get; set; }

    /// <summary>What happens to the volumes of servers that are no longer wanted, and of a deleted cluster.</summary>
    [JsonPropertyName("retention")]
    [OneOf("Retain", "Delete")]
    public string Retention { get; set; } = "Retain";
}

public sealed class AgentsSpec : PodsSpec
{
    /// <summary>Whether nodes have agents. Without them pods are not registered, and the servers answer DNS.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; } = true;

    /// <summary>Whether port 8500 of each node leads to its agent. The baseline and restricted Pod Security standards forbid that.</summary>
    [JsonPropertyName("hostPort")]
    public bool HostPort { get; set; }

    /// <summary>A folder of the node for the agent's data. Left out: it is gone with the pod.</summary>
    [JsonPropertyName("dataDirectoryHostPath")]
    public string? DataDirectoryHostPath { get; set; }

    /// <summary>Servers elsewhere, as retry_join takes them. Left out: the servers of this cluster.</summary>
    [JsonPropertyName("join")]
    public IList<string>? Join { get; set; }

    /// <summary>Processor time and memory of an agent.</summary>
    [JsonPropertyName("resources")]
    public V1ResourceRequirements Resources { get; set; } = new()
    {
        Requests = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["cpu"] = new("50m"), ["memory"] = new("64Mi") },
        Limits = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["memory"] = new("256Mi") },
    };
}

public sealed class RegistratorSpec
{
    /// <summary>Whether annotated pods are registered. It needs the agents.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; } = true;

    /// <summary>Further arguments of consul-registrator.</summary>
    [JsonPropertyName("args")]
    public IList<string>? Args { get; set; }

    /// <summary>Which namespaces may register which services. Default: no restriction.</summary>
    [JsonPropertyName("rules")]
    public IList<RegistrationRuleSpec>? Rules { get; set; }

    /// <summary>Processor time and memory of a registrator.</summary>
    [JsonPropertyName("resources")]
    public V1ResourceRequirements Resources { get; set; } = new()
    {
        Requests = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["cpu"] = new("20m"), ["memory"] = new("64Mi") },
        Limits = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["memory"] = new("128Mi") },
    };
}

public sealed class GossipSpec
{
    /// <summary>Whether gossip is encrypted. The operator makes the key, unless secretName names one.</summary>
    [JsonPropertyName("encryption")]
    public bool Encryption { get; set; } = true;

    /// <summary>A Secret of yours with the key that all agents of the datacenter have.</summary>
    [JsonPropertyName("secretName")]
    public string? SecretName { get; set; }

    /// <summary>Which entry of that Secret is the key.</summary>
    [JsonPropertyName("secretKey")]
    public string SecretKey { get; set; } = "key";
}

public sealed class AclSpec
{
    /// <summary>Whether requests need a token that grants what they ask for. A running cluster can turn it on, and not off again.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; }

    /// <summary>What happens to requests that no policy is about.</summary>
    [JsonPropertyName("defaultPolicy")]
    [OneOf("allow", "deny")]
    public string DefaultPolicy { get; set; } = "deny";

    /// <summary>A Secret of yours with the token that may do everything, a UUID. Left out: the operator makes one, as the entry bootstrap of the Secret that is called as the cluster with -acl behind it.</summary>
    [JsonPropertyName("secretName")]
    public string? SecretName { get; set; }

    /// <summary>Which entry of that Secret is the token.</summary>
    [JsonPropertyName("secretKey")]
    public string SecretKey { get; set; } = "token";

    /// <summary>If present, the operator creates a token for service sync, as the entry sync of its ACL Secret.</summary>
    [JsonPropertyName("serviceSync")]
    public ServiceSyncSpec? ServiceSync { get; set; }
}

public sealed class TlsSpec
{
    /// <summary>
    /// auto: the operator creates a CA, and issues and renews the certificates. secret: the certificates or the CA come from your Secrets.
    /// Both serve HTTPS at port 8501. "off", in quotes: connections are not encrypted. A running cluster can change its mode.
    /// </summary>
    [JsonPropertyName("mode")]
    [OneOf("auto", "secret", "off")]
    public string Mode { get; set; } = "off";

    /// <summary>Whether servers refuse connections of agents and servers without a certificate. false: such connections may be plain, and only the port for HTTPS uses the certificates.</summary>
    [JsonPropertyName("verify")]
    public bool Verify { get; set; } = true;

    /// <summary>Whether HTTPS is the only way to the API: HTTP at port 8500 then answers within the pods of servers and agents alone.</summary>
    [JsonPropertyName("httpsOnly")]
    public bool HttpsOnly { get; set; }

    /// <summary>Additional DNS names in the certificates that the operator issues.</summary>
    [JsonPropertyName("extraDnsNames")]
    public IList<string>? ExtraDnsNames { get; set; }

    /// <summary>Additional IP addresses in the certificates that the operator issues.</summary>
    [JsonPropertyName("extraIpAddresses")]
    public IList<string>? ExtraIpAddresses { get; set; }

    /// <summary>With mode secret: a Secret with tls.crt and tls.key, valid for server.DATACENTER.DOMAIN.</summary>
    [JsonPropertyName("serverSecretName")]
    public string? ServerSecretName { get; set; }

    /// <summary>With mode secret: a Secret with tls.crt and tls.key, valid for client.DATACENTER.DOMAIN.</summary>
    [JsonPropertyName("agentSecretName")]
    public string? AgentSecretName { get; set; }

    /// <summary>With mode secret: the CA certificates to trust. Default: ca.crt of the servers' Secret.</summary>
    [JsonPropertyName("caCert")]
    public SecretEntrySpec? CaCert { get; set; }

    /// <summary>With mode secret: the private key of the CA. The operator then issues each certificate that has no Secret.</summary>
    [JsonPropertyName("caKey")]
    public SecretEntrySpec? CaKey { get; set; }
}

public sealed class DnsSpec
{
    /// <summary>Whether there is a Service at port 53 that answers names below the domain.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; } = true;

    /// <summary>The type of that Service.</summary>
    [JsonPropertyName("type")]
    [OneOf("ClusterIP", "NodePort", "LoadBalancer")]
    public string Type { get; set; } = "ClusterIP";

    /// <summary>Its address. A fixed one survives a new cluster, and with it whatever forwards to it.</summary>
    [JsonPropertyName("clusterIP")]
    public string? ClusterIP { get; set; }

    /// <summary>Annotations of the Service.</summary>
    [JsonPropertyName("annotations")]
    public IDictionary<string, string>? Annotations { get; set; }

    /// <summary>How the cluster's own DNS learns of the domain. manage: the operator adds a block to CoreDNS's Corefile, and removes it with the cluster. instructions: the status says what to add. off: nothing.</summary>
    [JsonPropertyName("forwarding")]
    [OneOf("manage", "instructions", "off")]
    public string Forwarding { get; set; } = "instructions";
}

public sealed class FederationSpec
{
    /// <summary>How servers of other datacenters reach each server of this one. NodePort: at ports of its node. LoadBalancer: at a load balancer of its own. PodIP: at the address of its pod, where the network allows that, as within one Kubernetes.</summary>
    [JsonPropertyName("expose")]
    [OneOf("NodePort", "LoadBalancer", "PodIP")]
    public string Expose { get; set; } = "NodePort";

    /// <summary>Addresses of servers of another datacenter, such as ["192.0.2.10:30802"]; its status.federation.addresses has them. One of the two datacenters needs this, and one address is enough.</summary>
    [JsonPropertyName("join")]
    public IList<string>? Join { get; set; }

    /// <summary>The datacenter that manages policies, roles and tokens for all, where acl.enabled is true; the others copy them. In those acl.secretName names a Secret with the token of that datacenter that may do everything. Left out: this datacenter manages its own.</summary>
    [JsonPropertyName("primaryDatacenter")]
    [Pattern("^[a-z0-9_-]*$")]
    [Length(0, 63)]
    public string? PrimaryDatacenter { get; set; }

    /// <summary>Annotations of the Services, such as those that keep a load balancer inside of your network.</summary>
    [JsonPropertyName("annotations")]
    public IDictionary<string, string>? Annotations { get; set; }
}

public sealed class UiSpec
{
    /// <summary>Whether servers and agents serve the web UI, at /ui/ of their HTTP or HTTPS port.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; }
}

public sealed class TracingSpec
{
    /// <summary>Where servers, agents and registrators send their traces by OTLP (gRPC), such as http://collector.monitoring:4317.</summary>
    [JsonPropertyName("endpoint")]
    [Pattern("^https?://.+$")]
    public string Endpoint { get; set; } = string.Empty;
}

public sealed class MetricsSpec
{
    /// <summary>Whether servers and agents keep metrics, with annotations that have Prometheus read them.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; }

    /// <summary>How long a metric that no longer changes is told.</summary>
    [JsonPropertyName("retentionTime")]
    [Pattern("^([0-9]+(ms|s|m|h))+$")]
    public string RetentionTime { get; set; } = "1m";
}

public sealed class SecretEntrySpec
{
    /// <summary>A Secret in the cluster's namespace.</summary>
    [JsonPropertyName("secretName")]
    [Required]
    [Length(1, 253)]
    public string SecretName { get; set; } = "";

    /// <summary>Its entry. Default: tls.crt for a certificate, tls.key for a key.</summary>
    [JsonPropertyName("secretKey")]
    public string? SecretKey { get; set; }
}

public sealed class ServiceSyncSpec
{
    /// <summary>The catalog node that holds the synced services. Without it the token can only read.</summary>
    [JsonPropertyName("nodeName")]
    [Pattern("^[A-Za-z0-9][A-Za-z0-9.-]*$")]
    [Length(1, 253)]
    public string? NodeName { get; set; }
}

public sealed class RegistrationRuleSpec
{
    /// <summary>The namespaces that the rule applies to. * matches any text.</summary>
    [JsonPropertyName("namespaces")]
    [Required]
    public IList<string> Namespaces { get; set; } = [];

    /// <summary>Allowed service names. $NAMESPACE is the pod's namespace. Default: any name.</summary>
    [JsonPropertyName("services")]
    public IList<string>? Services { get; set; }

    /// <summary>Allowed service addresses besides the pod's own: CIDR ranges or host patterns.</summary>
    [JsonPropertyName("addresses")]
    public IList<string>? Addresses { get; set; }

    /// <summary>Allowed health check targets besides the pod itself: CIDR ranges or host patterns.</summary>
    [JsonPropertyName("checkTargets")]
    public IList<string>? CheckTargets { get; set; }
}
