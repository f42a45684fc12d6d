using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Entities;

/// <summary>A Consul datacenter: servers that store the data, an agent on every node, and DNS for its services.</summary>
[CustomResource("consulclusters", "consulcluster", ShortNames = ["ccl", "consul"], HasScale = true)]
[PrinterColumn("Ready", "string", ".status.ready", "Ready servers and desired servers")]
[PrinterColumn("Leader", "string", ".status.leader", "The name of the leader")]
[PrinterColumn("Version", "string", ".status.version", "The version that the leader runs")]
[PrinterColumn("Phase", "string", ".status.phase", "A summary of the state")]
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

/// <summary>The desired state of the cluster. Every field has a default, so an empty spec gives a cluster of three servers.</summary>
[Rule("!has(self.migration) || !self.gossip.encryption || has(self.gossip.secretName)", MigrationSpec.NeedsGossipKey)]
[Rule("!has(self.migration) || !self.acl.enabled || has(self.acl.secretName)", MigrationSpec.NeedsToken)]
[Rule("!has(self.migration) || self.tls.mode != 'auto'", MigrationSpec.NeedsCa)]
[Rule(
    "!has(self.migration) || !(has(self.federation) || (has(self.mesh) && (self.mesh.enabled || has(self.mesh.ca))))",
    MigrationSpec.ExcludesFeatures)]
[Rule(WithoutMachines + " || (self.tls.mode != 'off' && self.tls.verify)", MachinesSpec.NeedsTls)]
[Rule(WithoutMachines + " || (self.acl.enabled && self.acl.defaultPolicy == 'deny')", MachinesSpec.NeedsAcls)]
[Rule(WithoutMachines + " || self.gossip.encryption", MachinesSpec.NeedsGossipKey)]
public sealed class ConsulClusterSpec
{
    private const string WithoutMachines = "!has(self.machines) || !self.machines.enabled";

    /// <summary>
    /// The image of the servers, agents and registrators. Default: the operator's own image, so that upgrading the operator upgrades the
    /// cluster.
    /// </summary>
    [JsonPropertyName("image")]
    [Length(0, 500)]
    public string? Image { get; set; }

    /// <summary>The pull policy of the image.</summary>
    [JsonPropertyName("imagePullPolicy")]
    [OneOf("Always", "IfNotPresent", "Never")]
    public string ImagePullPolicy { get; set; } = "IfNotPresent";

    /// <summary>
    /// Secrets for pulling the image, such as [{name: my-registry}]. Pods with the operator's image also get the names of its Secrets.
    /// </summary>
    [JsonPropertyName("imagePullSecrets")]
    public IList<V1LocalObjectReference>? ImagePullSecrets { get; set; }

    /// <summary>The datacenter's name. It cannot change later.</summary>
    [JsonPropertyName("datacenter")]
    [Pattern("^[a-z0-9_-]+$")]
    [Length(1, 63)]
    public string Datacenter { get; set; } = "dc1";

    /// <summary>The DNS domain of Consul, as in web.service.consul. It cannot change later.</summary>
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

    /// <summary>The log level of servers and agents.</summary>
    [JsonPropertyName("logLevel")]
    [OneOf("trace", "debug", "info", "warn", "error")]
    public string LogLevel { get; set; } = "info";

    /// <summary>Whether servers and agents write their logs as JSON.</summary>
    [JsonPropertyName("logJson")]
    public bool LogJson { get; set; }

    /// <summary>DNS servers for names outside of Consul's domain, such as ["10.96.0.10"]. Default: such queries are refused.</summary>
    [JsonPropertyName("recursors")]
    public IList<string>? Recursors { get; set; }

    /// <summary>Pauses the operator for this cluster. While this is true, it changes nothing but the status.</summary>
    [JsonPropertyName("paused")]
    public bool Paused { get; set; }

    /// <summary>Stops the servers, agents and gateways of this cluster, and keeps its data. Clear it to start them again.</summary>
    [JsonPropertyName("hibernated")]
    public bool? Hibernated { get; set; }

    /// <summary>How a change of the pods is proven before it reaches all of them.</summary>
    [JsonPropertyName("rollout")]
    public RolloutSpec? Rollout { get; set; }

    /// <summary>Labels for all objects and pods of the cluster.</summary>
    [JsonPropertyName("labels")]
    public IDictionary<string, string>? Labels { get; set; }

    /// <summary>The servers, which store the data and elect a leader.</summary>
    [JsonPropertyName("servers")]
    public ServersSpec Servers { get; set; } = new();

    /// <summary>The client agents, one on every node. Each runs the health checks of its node's pods and serves the API and DNS.</summary>
    [JsonPropertyName("agents")]
    public AgentsSpec Agents { get; set; } = new();

    /// <summary>The registrator, which runs beside each client agent and registers annotated pods in the catalog.</summary>
    [JsonPropertyName("registrator")]
    public RegistratorSpec Registrator { get; set; } = new();

    /// <summary>Encryption of the gossip protocol between servers and agents.</summary>
    [JsonPropertyName("gossip")]
    public GossipSpec Gossip { get; set; } = new();

    /// <summary>
    /// Access control with ACL tokens. The operator creates the tokens that the cluster needs, and a management token for you.
    /// </summary>
    [JsonPropertyName("acl")]
    public AclSpec Acl { get; set; } = new();

    /// <summary>
    /// What other namespaces can ask for with ConsulPolicy, ConsulRole, ConsulToken, ConsulBinding, ConsulKeys and ConsulQuery resources.
    /// A namespace gets the sum of the entries that list it. The cluster's own namespace can ask for everything. Default: no access.
    /// </summary>
    [JsonPropertyName("access")]
    public IList<AccessSpec>? Access { get; set; }

    /// <summary>TLS for the API, and for the connections between servers and agents.</summary>
    [JsonPropertyName("tls")]
    public TlsSpec Tls { get; set; } = new();

    /// <summary>How pods resolve names in Consul's domain.</summary>
    [JsonPropertyName("dns")]
    public DnsSpec Dns { get; set; } = new();

    /// <summary>Joins this datacenter with others. Default: no federation.</summary>
    [JsonPropertyName("federation")]
    public FederationSpec? Federation { get; set; }

    /// <summary>
    /// Lets machines outside of Kubernetes join this datacenter as client agents. It needs TLS, ACLs that deny by default, gossip
    /// encryption, and an image of version 2.5 or later. Default: off.
    /// </summary>
    [JsonPropertyName("machines")]
    public MachinesSpec? Machines { get; set; }

    /// <summary>
    /// Makes a new cluster part of an existing datacenter of HashiCorp's Consul, whose servers keep the data until you run consul migrate
    /// switch. It needs an image of version 2.4 or later. Default: the cluster is a datacenter of its own.
    /// </summary>
    [JsonPropertyName("migration")]
    public MigrationSpec? Migration { get; set; }

    /// <summary>The service mesh: sidecar proxies with mutual TLS and intentions. Default: off.</summary>
    [JsonPropertyName("mesh")]
    public MeshSpec? Mesh { get; set; }

    /// <summary>The mesh, terminating and ingress gateways that the operator runs. They need mesh.enabled. Default: none.</summary>
    [JsonPropertyName("gateways")]
    public GatewaysSpec? Gateways { get; set; }

    /// <summary>Peering with other clusters through PeeringAcceptor and PeeringDialer resources. Default: off.</summary>
    [JsonPropertyName("peering")]
    public PeeringSpec? Peering { get; set; }

    /// <summary>
    /// Lets the servers run the health checks of external services, such as those of Registration resources. It has no effect with an image
    /// before version 2.1. Default: off.
    /// </summary>
    [JsonPropertyName("externalChecks")]
    public ExternalChecksSpec? ExternalChecks { get; set; }

    /// <summary>The audit log of servers and agents. It needs acl.enabled, and an image of version 2.3 or later. Default: off.</summary>
    [JsonPropertyName("audit")]
    public AuditSpec? Audit { get; set; }

    /// <summary>The web UI.</summary>
    [JsonPropertyName("ui")]
    public UiSpec Ui { get; set; } = new();

    /// <summary>Metrics for Prometheus.</summary>
    [JsonPropertyName("metrics")]
    public MetricsSpec Metrics { get; set; } = new();

    /// <summary>Exports traces to an OpenTelemetry collector. Default: no tracing.</summary>
    [JsonPropertyName("tracing")]
    public TracingSpec? Tracing { get; set; }
}

/// <summary>What servers and agents have in common: how their pods are made.</summary>
public abstract class PodsSpec
{
    /// <summary>
    /// Additional agent configuration, with the keys of Consul's configuration files, such as {performance: {raft_multiplier: 1}}. It
    /// takes precedence over the operator's.
    /// </summary>
    [JsonPropertyName("config")]
    public System.Text.Json.Nodes.JsonObject? Config { get; set; }

    /// <summary>Environment variables of the agent, by name.</summary>
    [JsonPropertyName("env")]
    public IDictionary<string, string>? Env { get; set; }

    /// <summary>Labels that a node must have to run the pods.</summary>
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
    /// <summary>
    /// The number of servers. 3 tolerate the loss of one, and 5 the loss of two. An even number tolerates no more than the odd number
    /// below it.
    /// </summary>
    [JsonPropertyName("replicas")]
    [Between(1, 9)]
    public int Replicas { get; set; } = 3;

    /// <summary>The volume of each server.</summary>
    [JsonPropertyName("storage")]
    public StorageSpec Storage { get; set; } = new();

    /// <summary>CPU and memory of each server.</summary>
    [JsonPropertyName("resources")]
    public V1ResourceRequirements Resources { get; set; } = new()
    {
        Requests = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["cpu"] = new("100m"), ["memory"] = new("200Mi") },
        Limits = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["memory"] = new("512Mi") },
    };

    /// <summary>The affinity of the server pods. Default: they prefer different nodes and zones.</summary>
    [JsonPropertyName("affinity")]
    public V1Affinity? Affinity { get; set; }

    /// <summary>How the servers are spread over zones and nodes.</summary>
    [JsonPropertyName("topologySpreadConstraints")]
    public IList<V1TopologySpreadConstraint>? TopologySpreadConstraints { get; set; }

    /// <summary>
    /// How many servers can be evicted at once, as when nodes are drained. Default: 1 for three or more servers, and no limit for fewer.
    /// </summary>
    [JsonPropertyName("maxUnavailable")]
    [Between(0, 9)]
    public int? MaxUnavailable { get; set; }

    /// <summary>
    /// Servers whose ordinal is below this number keep their version and configuration, so that you can try an update on the others
    /// first.
    /// </summary>
    [JsonPropertyName("updatePartition")]
    [Between(0, 9)]
    public int UpdatePartition { get; set; }
}

public sealed class StorageSpec
{
    /// <summary>The size of each volume. It can grow if the StorageClass allows that, and cannot shrink.</summary>
    [JsonPropertyName("size")]
    public ResourceQuantity Size { get; set; } = new("10Gi");

    /// <summary>The StorageClass of the volumes. Default: the default class of the Kubernetes cluster.</summary>
    [JsonPropertyName("storageClassName")]
    public string? StorageClassName { get; set; }

    /// <summary>Whether a server's volume is kept or deleted when you scale down or delete the cluster.</summary>
    [JsonPropertyName("retention")]
    [OneOf("Retain", "Delete")]
    public string Retention { get; set; } = "Retain";
}

public sealed class AgentsSpec : PodsSpec
{
    /// <summary>Whether to run an agent on every node. Without agents, pods are not registered, and the servers serve DNS.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; } = true;

    /// <summary>
    /// Whether each agent is exposed at port 8500 of its node. The baseline and restricted Pod Security standards forbid that.
    /// </summary>
    [JsonPropertyName("hostPort")]
    public bool HostPort { get; set; }

    /// <summary>A directory on the node for the agent's data. Default: the data is deleted with the pod.</summary>
    [JsonPropertyName("dataDirectoryHostPath")]
    public string? DataDirectoryHostPath { get; set; }

    /// <summary>Addresses of external servers to join, in the format of retry_join. Default: the servers of this cluster.</summary>
    [JsonPropertyName("join")]
    public IList<string>? Join { get; set; }

    /// <summary>
    /// How many agents are replaced at once, as a number or as a percentage of the nodes, such as 10%. Agents on unavailable nodes do not
    /// stop a rollout. Default: 1.
    /// </summary>
    [JsonPropertyName("maxUnavailable")]
    [Between(1, 100_000)]
    [Pattern("^([1-9][0-9]?|100)%$")]
    public IntOrString? MaxUnavailable { get; set; }

    /// <summary>CPU and memory of each agent.</summary>
    [JsonPropertyName("resources")]
    public V1ResourceRequirements Resources { get; set; } = new()
    {
        Requests = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["cpu"] = new("50m"), ["memory"] = new("64Mi") },
        Limits = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["memory"] = new("256Mi") },
    };
}

public sealed class RegistratorSpec
{
    /// <summary>Whether annotated pods are registered. This needs agents.enabled.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; } = true;

    /// <summary>Additional arguments of consul-registrator.</summary>
    [JsonPropertyName("args")]
    public IList<string>? Args { get; set; }

    /// <summary>Which namespaces may register which services. Default: no restriction.</summary>
    [JsonPropertyName("rules")]
    public IList<RegistrationRuleSpec>? Rules { get; set; }

    /// <summary>Whether pods can ask to stay unready until the catalog has them. This lets registrators write the status of pods.</summary>
    [JsonPropertyName("readinessGate")]
    public bool? ReadinessGate { get; set; }

    /// <summary>CPU and memory of each registrator.</summary>
    [JsonPropertyName("resources")]
    public V1ResourceRequirements Resources { get; set; } = new()
    {
        Requests = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["cpu"] = new("20m"), ["memory"] = new("64Mi") },
        Limits = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["memory"] = new("128Mi") },
    };
}

public sealed class GossipSpec
{
    /// <summary>Whether gossip is encrypted. The operator generates the key unless secretName is set.</summary>
    [JsonPropertyName("encryption")]
    public bool Encryption { get; set; } = true;

    /// <summary>The name of an existing Secret that holds the gossip key.</summary>
    [JsonPropertyName("secretName")]
    public string? SecretName { get; set; }

    /// <summary>The entry of that Secret that holds the key.</summary>
    [JsonPropertyName("secretKey")]
    public string SecretKey { get; set; } = "key";
}

public sealed class AclSpec
{
    /// <summary>Whether ACLs are enforced. You can turn this on in a running cluster, but not off again.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; }

    /// <summary>Whether a request is allowed or denied if no rule applies to it.</summary>
    [JsonPropertyName("defaultPolicy")]
    [OneOf("allow", "deny")]
    public string DefaultPolicy { get; set; } = "deny";

    /// <summary>
    /// The name of an existing Secret that holds the management token, a UUID. Default: the operator generates one, as the entry
    /// bootstrap of the Secret NAME-acl.
    /// </summary>
    [JsonPropertyName("secretName")]
    public string? SecretName { get; set; }

    /// <summary>The entry of that Secret that holds the token.</summary>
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

    /// <summary>
    /// Whether servers require a certificate from agents and other servers. If false, those connections can be unencrypted, and only the
    /// HTTPS port uses the certificates.
    /// </summary>
    [JsonPropertyName("verify")]
    public bool Verify { get; set; } = true;

    /// <summary>
    /// Whether other pods must use HTTPS for the API. HTTP at port 8500 then works only inside the pods of servers and agents.
    /// </summary>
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
    /// <summary>Whether to create a Service that serves Consul's domain at port 53.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; } = true;

    /// <summary>The type of that Service.</summary>
    [JsonPropertyName("type")]
    [OneOf("ClusterIP", "NodePort", "LoadBalancer")]
    public string Type { get; set; } = "ClusterIP";

    /// <summary>
    /// The cluster IP of that Service. With a fixed one, DNS servers that forward to it keep working when the cluster is recreated.
    /// </summary>
    [JsonPropertyName("clusterIP")]
    public string? ClusterIP { get; set; }

    /// <summary>Annotations of the Service.</summary>
    [JsonPropertyName("annotations")]
    public IDictionary<string, string>? Annotations { get; set; }

    /// <summary>
    /// How the DNS of Kubernetes learns of Consul's domain. manage: the operator adds a block to the Corefile of CoreDNS, and removes it
    /// with the cluster. instructions: the status says what to add. "off": nothing is done.
    /// </summary>
    [JsonPropertyName("forwarding")]
    [OneOf("manage", "instructions", "off")]
    public string Forwarding { get; set; } = "instructions";
}

public sealed class FederationSpec
{
    /// <summary>
    /// How servers of other datacenters reach each server of this one. NodePort: at ports of its node. LoadBalancer: through a load
    /// balancer of its own. PodIP: at the address of its pod, which must be routable from there.
    /// </summary>
    [JsonPropertyName("expose")]
    [OneOf("NodePort", "LoadBalancer", "PodIP")]
    public string Expose { get; set; } = "NodePort";

    /// <summary>
    /// Addresses of servers in another datacenter, such as ["192.0.2.10:30802"], from its status.federation.addresses. Only one of the
    /// two datacenters needs this, and one address is enough.
    /// </summary>
    [JsonPropertyName("join")]
    public IList<string>? Join { get; set; }

    /// <summary>
    /// With ACLs: the datacenter from which this one replicates policies, roles and tokens. acl.secretName must then name a Secret with a
    /// management token of that datacenter. Default: this datacenter manages its own.
    /// </summary>
    [JsonPropertyName("primaryDatacenter")]
    [Pattern("^[a-z0-9_-]*$")]
    [Length(0, 63)]
    public string? PrimaryDatacenter { get; set; }

    /// <summary>Annotations of the Services, for example to make a load balancer internal.</summary>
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
    /// <summary>
    /// Whether servers and agents serve Prometheus metrics. Their pods get the annotations for scraping. With ACLs, the operator creates a
    /// token for Prometheus, as the entry metrics of the Secret NAME-acl.
    /// </summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; }

    /// <summary>How long a metric is still reported after its last update.</summary>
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
