# The chart installs the operator and, if the values configure one, a ConsulCluster: see docs/reference/chart.md. The sections global, server, client,
# ui, dns, syncCatalog, connectInject and those of gateways have the names of HashiCorp's chart.
# A "template" is YAML, or a string of YAML in Helm's template language.
# A switch that is null is off, unless its comment says otherwise. Once it is on, an upgrade that leaves it out is refused: set it to false.

cluster:
  # Whether the release has a ConsulCluster. null: if values configure one, if global.image is set, or if it had one so far.
  create: null
  # Merged last into its spec, for fields that have no value here: {servers: {storage: {retention: Delete}}}.
  spec: {}
  # Instead: a ConsulCluster that you apply yourself, for ui, syncCatalog, networkPolicy and monitoring.podMonitor. Set global.tls,
  # global.acls.manageSystemACLs and global.domain to match it.
  existing:
    name: null
    # null: the release's.
    namespace: null

crds:
  # ConsulCluster and the other kinds of the group k8sconsul.io. They outlive the release, and all clusters with them.
  install: true
  # ServiceIntentions and the other kinds of consul-k8s. null: as "install", if Helm can see that nobody else has installed them.
  # "helm template" and Argo CD cannot see that, and need true.
  mesh: null

rbac:
  # Adds the namespaced kinds to Kubernetes's roles: "view" reads them, and "edit" and "admin" write all but ConsulCluster.
  aggregateClusterRoles: false

operator:
  # Its image, such as registry.example.org/k8s-consul:2.5.0, which clusters have as well that name none. null: global.image, or else the
  # annotation k8sconsul.io/image of Chart.yaml: a released chart's own image, and in a checkout k8s-consul, as the README builds it.
  image: null
  # One works, and the others are ready to go on.
  replicas: 2
  resources:
    requests: {memory: 64Mi, cpu: 50m}
    limits: {memory: 256Mi}
  nodeSelector: {}
  tolerations: []
  # No pod of the mesh starts without the operator, so give it a priority in production, such as 1000000. The chart then creates a PriorityClass.
  priority: null
  # Instead: a PriorityClass of yours.
  priorityClassName: ""
  # Whether a drain of nodes evicts only one of several replicas at a time.
  disruptionBudget: true
  # Limits the operator and the registrators to these namespaces, with Roles instead of a ClusterRole. They must exist. null or []: all.
  watchNamespaces: null
  # With watchNamespaces: adds the Role in kube-system that "dns.forwarding: manage" needs.
  manageClusterDns: false

global:
  # Whether parts whose own "enabled" is "-" are there.
  enabled: true

  # The cluster's name, with which the names of its objects begin. null: the release's name followed by "-consul".
  name: null

  # The image of the release's cluster. null, or an image of HashiCorp's: the operator's.
  image: null
  imagePullPolicy: IfNotPresent
  # Such as [{name: my-registry}]. Every pod with the operator's image gets these names, so create the Secrets in its namespace too.
  imagePullSecrets: []

  # Neither can change later. null: dc1, and consul.
  datacenter: null
  domain: null
  # trace, debug, info, warn or error.
  logLevel: info
  logJSON: false

  # Who is asked for names outside of the domain, such as ["10.96.0.10"]. Without one such names are refused.
  recursors: []

  # On every object and pod except the CRDs. They have no labels, so "kubectl apply --prune -l" neither creates nor deletes them.
  extraLabels: {}

  openshift:
    # Leaves out the fixed UID and GID of all pods, so that OpenShift assigns them.
    enabled: false

  compat:
    # Gives servers and agents the labels app, release and component of HashiCorp's chart.
    legacyLabels: false

  secretsBackend:
    vault:
      # Keeps the mesh's CA in Vault. All other secrets still come from Kubernetes.
      enabled: null
      # The role of Vault's Kubernetes auth method for the servers' service account.
      consulServerRole: ""
      # For Vault Enterprise.
      vaultNamespace: ""
      # A Secret with the CA of Vault's certificate. The key defaults to tls.crt.
      ca: {secretName: "", secretKey: ""}
      connectCA:
        address: ""
        authMethodPath: kubernetes
        rootPKIPath: ""
        intermediatePKIPath: ""
        # Must stay empty. Change other settings with "consul connect ca set-config".
        additionalConfig: "{}"

  gossipEncryption:
    # Whether the operator makes the key which all agents of the datacenter encrypt gossip with.
    autoGenerate: null
    # Or a Secret that holds it: kubectl create secret generic consul-gossip --from-literal=key="$(consul keygen)"
    secretName: null
    secretKey: ""

  acls:
    # Whether requests need tokens. The operator makes those of the cluster itself, and one that may do everything: kubectl get secret NAME-acl.
    manageSystemACLs: null
    bootstrapToken:
      # Or a Secret of yours with that one, a UUID.
      secretName: null
      secretKey: null

  tls:
    # Whether servers and agents use TLS, with certificates that the operator makes and renews: kubectl get secret NAME-ca-cert. A running cluster can change.
    enabled: null
    # Whether programs can reach the API by HTTPS at port 8501 alone, and no longer by HTTP at port 8500.
    httpsOnly: true
    # Whether servers refuse connections of agents and servers without a certificate. false: only HTTPS uses the certificates.
    verify: true
    # More names for the certificate of the servers.
    serverAdditionalDNSSANs: []
    serverAdditionalIPSANs: []
    # Your own CA. The keys default to tls.crt and tls.key. Without caKey, set server.serverCert and client.clientCert.
    caCert: {secretName: null, secretKey: null}
    caKey: {secretName: null, secretKey: null}

  peering:
    # Whether PeeringAcceptor and PeeringDialer resources in the release's namespace take effect.
    enabled: null
    # How peers reach the servers' HTTP API: PodIP, NodePort or LoadBalancer. The last two expose all of it, so use ACLs and TLS.
    expose: PodIP
    # What peers are told to dial, such as ["consul.example.org:8501"]. Empty: the addresses that "expose" results in.
    addresses: []
    # Of the Service. A template.
    annotations: null

  metrics:
    # Both: /v1/agent/metrics?format=prometheus, and annotations that have Prometheus read it.
    enabled: false
    enableAgentMetrics: false
    # How long a metric that no longer changes is told.
    agentMetricsRetentionTime: 1m

  tracing:
    # Where all programs, the operator too, send traces by OTLP (gRPC), such as http://collector.monitoring:4317. null: there are none.
    endpoint: null

server:
  enabled: "-"
  # 3 tolerate the loss of one server, 5 of two. null: bootstrapExpect, or 1.
  replicas: null
  # If set, it must equal replicas.
  bootstrapExpect: null
  # The size of each server's volume, which outlives the release. null: 10Gi.
  storage: null
  # null: the cluster's default.
  storageClass: null

  resources:
    requests: {memory: 200Mi, cpu: 100m}
    limits: {memory: 512Mi}

  # Servers with a number below this keep their present version and configuration: a canary of the others.
  updatePartition: 0

  disruptionBudget:
    enabled: true
    # How many servers a drain of nodes may take away at once. null: 1 of three and more, and no limit for fewer.
    maxUnavailable: null

  # JSON, merged last into the agent's configuration: '{"performance": {"raft_multiplier": 1}}'. A template.
  extraConfig: "{}"
  extraEnvironmentVars: {}

  # null: preferably on different nodes, and zones. Templates.
  affinity: null
  topologySpreadConstraints: ""
  tolerations: ""
  nodeSelector: null
  annotations: null
  extraLabels: {}
  priorityClassName: ""

  # Secrets and ConfigMaps to mount at /consul/userconfig/NAME: [{type: secret, name: NAME, load: true}]. "load" makes it a config-dir.
  extraVolumes: []
  extraContainers: []
  # Merged over the operator's, which meet the restricted Pod Security standard.
  securityContext: null
  containerSecurityContext:
    server: null
  serverCert:
    # With global.tls: a Secret with tls.crt, tls.key and ca.crt, such as cert-manager writes. null: the operator issues the certificate.
    secretName: null
  # If set, it must equal global.image.
  image: null

# An agent on every node: it runs the health checks of what is there, and answers at its node's address.
client:
  enabled: null

  # Servers outside of this release, as retry_join takes them. null: this release's.
  join: null

  # Whether port 8500 of each node leads to its agent. Namespaces with the baseline or restricted Pod Security forbid that.
  hostPort: true

  # A folder of the node for the agent's data. null: it is gone with the pod.
  dataDirectoryHostPath: null

  resources:
    requests: {memory: 64Mi, cpu: 50m}
    limits: {memory: 256Mi}
  extraConfig: "{}"
  extraEnvironmentVars: {}
  # How many agents are replaced at once: {rollingUpdate: {maxUnavailable: 10%}}, or a number. null: one.
  updateStrategy: null
  # "": agents tolerate all taints. []: none.
  tolerations: ""
  affinity: null
  dnsPolicy: null
  nodeSelector: null
  annotations: null
  extraLabels: {}
  priorityClassName: ""

  # Secrets and ConfigMaps to mount at /consul/userconfig/NAME: [{type: secret, name: NAME, load: true}]. "load" makes it a config-dir.
  extraVolumes: []
  extraContainers: []
  # Merged over the operator's, which meet the restricted Pod Security standard.
  securityContext: null
  containerSecurityContext:
    client: null
  clientCert:
    # With global.tls: a Secret with tls.crt, tls.key and ca.crt, such as cert-manager writes. null: the operator issues the certificate.
    secretName: null
  # If set, it must equal global.image.
  image: null

# Puts annotated pods into the catalog, beside the agent of each node: it needs client.enabled.
registrator:
  enabled: true
  # Pods with the annotation k8sconsul.io/readiness-gate stay unready until the catalog has them. Registrators may then write pod status.
  readinessGate: false

# The web UI. Its Service and Ingress also expose the HTTP API.
ui:
  enabled: "-"
  # NAME-ui, in front of the servers.
  service:
    enabled: true
    # null: ClusterIP.
    type: null
    port: {http: 80, https: 443}
    nodePort: {http: null, https: null}
    # Templates.
    annotations: null
    additionalSpec: null
  ingress:
    enabled: false
    ingressClassName: ""
    pathType: Prefix
    # Such as [{host: consul.example.org, paths: [/]}].
    hosts: []
    # As in an Ingress.
    tls: []
    annotations: null

# Syncs Kubernetes Services and Consul's services in both directions: see docs/guides/service-sync.md.
syncCatalog:
  enabled: null
  # One holds the Lease, and the others stand by.
  replicas: 1
  # Changes are written at once. This is the time between full comparisons.
  consulWriteInterval: 30s
  # Part of the mark on everything that is synced. null: the UID of the namespace kube-system.
  clusterId: null
  # Whether "helm uninstall" removes everything that was synced.
  cleanupNodeOnRemoval: false
  # Your own ACL token. Without one the operator creates it.
  aclSyncToken: {secretName: null, secretKey: null}

  toConsul: true
  # Whether Services without the annotation consul.hashicorp.com/service-sync are synced.
  default: true
  k8sAllowNamespaces: ["*"]
  k8sDenyNamespaces: [kube-system, kube-public]
  # Narrows the allowed namespaces to this one.
  k8sSourceNamespace: null
  consulPrefix: null
  addK8SNamespaceSuffix: true
  k8sTag: k8s
  consulNodeName: k8s-sync
  syncClusterIPServices: true
  syncLoadBalancerEndpoints: false
  # ExternalFirst, ExternalOnly or InternalOnly.
  nodePortSyncType: ExternalFirst
  ingress: {enabled: false, loadBalancerIPs: false}

  toK8S: true
  k8sPrefix: null
  # null: the cluster's namespace.
  k8sWriteNamespace: null
  # ExternalName, or Headless for Services with EndpointSlices, which need no DNS forwarding.
  k8sServiceType: ExternalName

  resources:
    requests: {memory: 64Mi, cpu: 50m}
    limits: {memory: 256Mi}
  # Templates.
  nodeSelector: null
  affinity: null
  tolerations: null
  annotations: null
  extraLabels: {}
  priorityClassName: ""

# The service mesh: see docs/guides/mesh-kubernetes.md. A ConsulCluster that you apply yourself needs only spec.mesh.enabled.
connectInject:
  # Whether annotated pods get a sidecar from the release's cluster. It turns on client.enabled.
  enabled: null
  # Whether pods get a sidecar without the annotation. Consul's own pods and those of kube-system never do.
  default: null
  # Limits "default" to the namespaces with these labels: a label selector, as a map or as a string of YAML.
  namespaceSelector: null
  # The namespaces that can join the mesh. null: all, as with ["*"].
  k8sAllowNamespaces: null
  # Removed from a list of allowed namespaces. kube-system and kube-public are never in the mesh.
  k8sDenyNamespaces: null
  # Here a service is named after its service account. Elsewhere it is ACCOUNT--NAMESPACE. null: "default".
  defaultNamespace: null
  # Plain names for other namespaces: [{namespace: shop, services: [web, api]}].
  identities: null
  transparentProxy:
    # Redirects all TCP traffic of a pod through its proxy, which needs NET_ADMIN or cni.enabled.
    # null: off, with a warning, since HashiCorp's default is true.
    defaultEnabled: null
  sidecarProxy:
    # Empty: the operator's defaults.
    resources: {}

# Transparent proxy for pods without privileges: see docs/guides/cni.md.
cni:
  # Whether a privileged DaemonSet installs the CNI plugin on every Linux node but virtual ones. New transparent pods of all meshes then rely on it.
  enabled: null
  # Of the DaemonSet. It must allow privileged pods, and on GKE their priority class, as kube-system does. null: the release's.
  namespace: null
  # The runtime's folders on the nodes: its plugins, its network configuration, and the network namespaces of pods.
  # null: /opt/cni/bin, /etc/cni/net.d and /var/run/netns.
  binDir: null
  confDir: null
  netnsDir: null
  # Transparent pods do not start on other nodes.
  nodeSelector: {}
  priorityClassName: system-node-critical
  resources:
    requests: {memory: 32Mi, cpu: 10m}
    limits: {memory: 256Mi}

# Kubernetes's Gateway API: see docs/guides/api-gateway.md. The chart does not install its CRDs.
gatewayApi:
  # Whether the operator runs Gateways. It then gets the permissions for that, and watches all pods, Services and EndpointSlices.
  enabled: null
  # The GatewayClass that the operator creates as soon as that kind exists. null: k8sconsul. Empty: none.
  className: null
  # The operator runs the Gateways of every class with this controller. A second installation needs other names here and above.
  # null: k8sconsul.io/gateway-controller.
  controllerName: null
  # The other values apply to each Gateway, unless its GatewayParameters replace them. The type is LoadBalancer, NodePort or ClusterIP.
  # null: LoadBalancer.
  serviceType: null
  # Local keeps the addresses of clients. null: Cluster.
  externalTrafficPolicy: null
  # The addresses and CIDR ranges of the load balancers whose forwarding headers a gateway believes.
  trustedProxies: null
  # Whether those load balancers speak the PROXY protocol.
  proxyProtocol: null
  # Whether each request gets an X-Request-Id.
  generateRequestID: false
  # null: 2.
  replicas: null
  # Whether a gateway logs each request, as a line of JSON.
  accessLogs: false
  # A gateway closes connections to stay within its memory limit, and 1Gi holds several thousand.
  resources:
    requests: {memory: 64Mi, cpu: 50m}
    limits: {memory: 1Gi}
  nodeSelector: {}
  tolerations: []

# The three gateways need connectInject.enabled: see docs/guides/kubernetes-gateways.md. A value that is not listed here is refused.
# This one carries calls between datacenters and to peers.
meshGateway:
  enabled: null
  consulServiceName: mesh-gateway
  replicas: 1
  # "": global.logLevel.
  logLevel: ""
  containerPort: 8443
  # What other datacenters and peers dial.
  wanAddress:
    # Service: its load balancer, node port or cluster IP. NodeIP, NodeName: each pod's node. Static: the value "static".
    source: Service
    # For every source except Service.
    port: 443
    static: ""
  service:
    type: LoadBalancer
    port: 443
    # null: Kubernetes chooses one.
    nodePort: null
    annotations: null
  resources:
    requests: {memory: 100Mi, cpu: 100m}
    limits: {memory: 100Mi, cpu: 100m}
  # Templates.
  affinity: null
  tolerations: null
  topologySpreadConstraints: ""
  nodeSelector: null
  annotations: null
  priorityClassName: ""

# Through these, the mesh calls services without a sidecar. A TerminatingGateway resource of the same name links them.
terminatingGateways:
  enabled: null
  logLevel: ""
  defaults:
    replicas: 1
    # Secrets and ConfigMaps with TLS files, mounted at /consul/userconfig/NAME: [{type: secret, name: NAME}].
    extraVolumes: []
    resources:
      requests: {memory: 100Mi, cpu: 100m}
      limits: {memory: 100Mi, cpu: 100m}
    # Templates.
    affinity: null
    tolerations: null
    topologySpreadConstraints: ""
    nodeSelector: null
    annotations: null
    priorityClassName: ""
  # Each can override the defaults. null: [{name: terminating-gateway}].
  gateways: null

# Through these, others call the mesh. An IngressGateway resource of the same name defines the listeners.
ingressGateways:
  enabled: null
  logLevel: ""
  defaults:
    replicas: 1
    service:
      type: ClusterIP
      # Local keeps the addresses of clients. null: Cluster.
      externalTrafficPolicy: null
      # The ports of the listeners.
      ports:
        - {port: 8080, nodePort: null}
        - {port: 8443, nodePort: null}
      annotations: null
    resources:
      requests: {memory: 100Mi, cpu: 100m}
      limits: {memory: 100Mi, cpu: 100m}
    # Templates.
    affinity: null
    tolerations: null
    topologySpreadConstraints: ""
    nodeSelector: null
    annotations: null
    priorityClassName: ""
  # Each can override the defaults. null: [{name: ingress-gateway}].
  gateways: null

# Limits who can connect to servers and agents. Each list holds peers, as in the "from" of a NetworkPolicy.
networkPolicy:
  enabled: null
  # The HTTP API and the web UI. The default is all pods of the cluster's namespace.
  apiFrom: [{podSelector: {}}]
  # RPC and gossip, for other datacenters and for agents outside of Kubernetes.
  membersFrom: []
  # Prometheus.
  metricsFrom: []
  # The servers of peered clusters, which then reach only the port of peering.dedicatedPort.
  peersFrom: []

# A Service at port 53, for names below the domain.
dns:
  enabled: "-"
  type: ClusterIP
  # A fixed one survives a new installation, and with it the cluster's DNS configuration.
  clusterIP: null
  annotations: null
  # How the cluster's own DNS learns of the domain. manage: the operator adds a block to CoreDNS's Corefile, and removes it with the cluster.
  # instructions: the status of the ConsulCluster says what to add. off: nothing. null: instructions.
  forwarding: null

# Joins the datacenter with others: spec.federation of the ConsulCluster, such as {expose: NodePort, join: ["192.0.2.10:30802"]}.
federation: {}

# Lets machines outside of Kubernetes join: spec.machines of the ConsulCluster, such as {enabled: true, expose: LoadBalancer}.
# It needs global.tls.enabled, global.acls.manageSystemACLs and gossip encryption.
machines: {}

# Makes a new cluster part of a datacenter of HashiCorp's Consul: spec.migration, such as {source: ["https://192.0.2.10:8501"]}.
migration: {}

# Lets the servers run the health checks of external services: spec.externalChecks of the ConsulCluster,
# such as {enabled: true, allowedTargets: [10.20.0.0/16]}.
externalChecks: {}

# Writes an audit log to the standard output of servers and agents: spec.audit of the ConsulCluster, such as {enabled: true}.
# It needs global.acls.manageSystemACLs.
audit: {}

# For Prometheus and Grafana. Servers and agents have metrics with global.metrics.
monitoring:
  # For the Prometheus operator. It turns on the metrics of the release's cluster.
  podMonitor:
    enabled: false
    labels: {}
    interval: 30s
    # With ACLs: a Secret in the cluster's namespace, with a token that has agent:read. null: the entry metrics of the Secret NAME-acl.
    token: {secretName: null, secretKey: token}
  dashboard:
    # A ConfigMap with a dashboard, which the sidecar of Grafana's chart finds by its label.
    enabled: false
    labels: {grafana_dashboard: "1"}
  alerts:
    # PrometheusRule, for the Prometheus operator; ConfigMap, with a file for rule_files; none.
    kind: none
    # Such as {release: prometheus}, by which a Prometheus chooses its rules.
    labels: {}

# helm test: is there an operator, and where the release has a cluster, a leader, and can a key be written and read?
tests:
  enabled: true
