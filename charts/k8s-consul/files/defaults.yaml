# values.yaml without its comments; a test keeps them equal.
# Templates cannot read that file, and need it to find unknown and changed values.
cluster:
  create: null
  spec: {}
  existing:
    name: null
    namespace: null
crds:
  install: true
  mesh: null
rbac:
  aggregateClusterRoles: false
operator:
  image: null
  replicas: 2
  resources:
    requests: {memory: 64Mi, cpu: 50m}
    limits: {memory: 256Mi}
  nodeSelector: {}
  tolerations: []
  priority: null
  priorityClassName: ""
  disruptionBudget: true
  watchNamespaces: null
  manageClusterDns: false
global:
  enabled: true
  name: null
  image: null
  imagePullPolicy: IfNotPresent
  imagePullSecrets: []
  datacenter: null
  domain: null
  logLevel: info
  logJSON: false
  recursors: []
  extraLabels: {}
  openshift:
    enabled: false
  compat:
    legacyLabels: false
  secretsBackend:
    vault:
      enabled: null
      consulServerRole: ""
      vaultNamespace: ""
      ca: {secretName: "", secretKey: ""}
      connectCA:
        address: ""
        authMethodPath: kubernetes
        rootPKIPath: ""
        intermediatePKIPath: ""
        additionalConfig: "{}"
  gossipEncryption:
    autoGenerate: null
    secretName: null
    secretKey: ""
  acls:
    manageSystemACLs: null
    bootstrapToken:
      secretName: null
      secretKey: null
  tls:
    enabled: null
    httpsOnly: true
    verify: true
    serverAdditionalDNSSANs: []
    serverAdditionalIPSANs: []
    caCert: {secretName: null, secretKey: null}
    caKey: {secretName: null, secretKey: null}
  peering:
    enabled: null
    expose: PodIP
    addresses: []
    annotations: null
  metrics:
    enabled: false
    enableAgentMetrics: false
    agentMetricsRetentionTime: 1m
  tracing:
    endpoint: null
server:
  enabled: "-"
  replicas: null
  bootstrapExpect: null
  storage: null
  storageClass: null
  resources:
    requests: {memory: 200Mi, cpu: 100m}
    limits: {memory: 512Mi}
  updatePartition: 0
  disruptionBudget:
    enabled: true
    maxUnavailable: null
  extraConfig: "{}"
  extraEnvironmentVars: {}
  affinity: null
  topologySpreadConstraints: ""
  tolerations: ""
  nodeSelector: null
  annotations: null
  extraLabels: {}
  priorityClassName: ""
  extraVolumes: []
  extraContainers: []
  securityContext: null
  containerSecurityContext:
    server: null
  serverCert:
    secretName: null
  image: null
client:
  enabled: null
  join: null
  hostPort: true
  dataDirectoryHostPath: null
  resources:
    requests: {memory: 64Mi, cpu: 50m}
    limits: {memory: 256Mi}
  extraConfig: "{}"
  extraEnvironmentVars: {}
  updateStrategy: null
  tolerations: ""
  affinity: null
  dnsPolicy: null
  nodeSelector: null
  annotations: null
  extraLabels: {}
  priorityClassName: ""
  extraVolumes: []
  extraContainers: []
  securityContext: null
  containerSecurityContext:
    client: null
  clientCert:
    secretName: null
  image: null
registrator:
  enabled: true
  readinessGate: false
ui:
  enabled: "-"
  service:
    enabled: true
    type: null
    port: {http: 80, https: 443}
    nodePort: {http: null, https: null}
    annotations: null
    additionalSpec: null
  ingress:
    enabled: false
    ingressClassName: ""
    pathType: Prefix
    hosts: []
    tls: []
    annotations: null
syncCatalog:
  enabled: null
  replicas: 1
  consulWriteInterval: 30s
  clusterId: null
  cleanupNodeOnRemoval: false
  aclSyncToken: {secretName: null, secretKey: null}
  toConsul: true
  default: true
  k8sAllowNamespaces: ["*"]
  k8sDenyNamespaces: [kube-system, kube-public]
  k8sSourceNamespace: null
  consulPrefix: null
  addK8SNamespaceSuffix: true
  k8sTag: k8s
  consulNodeName: k8s-sync
  syncClusterIPServices: true
  syncLoadBalancerEndpoints: false
  nodePortSyncType: ExternalFirst
  ingress: {enabled: false, loadBalancerIPs: false}
  toK8S: true
  k8sPrefix: null
  k8sWriteNamespace: null
  k8sServiceType: ExternalName
  resources:
    requests: {memory: 64Mi, cpu: 50m}
    limits: {memory: 256Mi}
  nodeSelector: null
  affinity: null
  tolerations: null
  annotations: null
  extraLabels: {}
  priorityClassName: ""
connectInject:
  enabled: null
  default: null
  namespaceSelector: null
  k8sAllowNamespaces: null
  k8sDenyNamespaces: null
  defaultNamespace: null
  identities: null
  transparentProxy:
    defaultEnabled: null
  sidecarProxy:
    resources: {}
cni:
  enabled: null
  namespace: null
  binDir: null
  confDir: null
  netnsDir: null
  nodeSelector: {}
  priorityClassName: system-node-critical
  resources:
    requests: {memory: 32Mi, cpu: 10m}
    limits: {memory: 256Mi}
gatewayApi:
  enabled: null
  className: null
  controllerName: null
  serviceType: null
  externalTrafficPolicy: null
  trustedProxies: null
  proxyProtocol: null
  generateRequestID: false
  replicas: null
  accessLogs: false
  resources:
    requests: {memory: 64Mi, cpu: 50m}
    limits: {memory: 1Gi}
  nodeSelector: {}
  tolerations: []
meshGateway:
  enabled: null
  consulServiceName: mesh-gateway
  replicas: 1
  logLevel: ""
  containerPort: 8443
  wanAddress:
    source: Service
    port: 443
    static: ""
  service:
    type: LoadBalancer
    port: 443
    nodePort: null
    annotations: null
  resources:
    requests: {memory: 100Mi, cpu: 100m}
    limits: {memory: 100Mi, cpu: 100m}
  affinity: null
  tolerations: null
  topologySpreadConstraints: ""
  nodeSelector: null
  annotations: null
  priorityClassName: ""
terminatingGateways:
  enabled: null
  logLevel: ""
  defaults:
    replicas: 1
    extraVolumes: []
    resources:
      requests: {memory: 100Mi, cpu: 100m}
      limits: {memory: 100Mi, cpu: 100m}
    affinity: null
    tolerations: null
    topologySpreadConstraints: ""
    nodeSelector: null
    annotations: null
    priorityClassName: ""
  gateways: null
ingressGateways:
  enabled: null
  logLevel: ""
  defaults:
    replicas: 1
    service:
      type: ClusterIP
      externalTrafficPolicy: null
      ports:
        - {port: 8080, nodePort: null}
        - {port: 8443, nodePort: null}
      annotations: null
    resources:
      requests: {memory: 100Mi, cpu: 100m}
      limits: {memory: 100Mi, cpu: 100m}
    affinity: null
    tolerations: null
    topologySpreadConstraints: ""
    nodeSelector: null
    annotations: null
    priorityClassName: ""
  gateways: null
networkPolicy:
  enabled: null
  apiFrom: [{podSelector: {}}]
  membersFrom: []
  metricsFrom: []
  peersFrom: []
dns:
  enabled: "-"
  type: ClusterIP
  clusterIP: null
  annotations: null
  forwarding: null
federation: {}
machines: {}
migration: {}
externalChecks: {}
audit: {}
monitoring:
  podMonitor:
    enabled: false
    labels: {}
    interval: 30s
    token: {secretName: null, secretKey: token}
  dashboard:
    enabled: false
    labels: {grafana_dashboard: "1"}
  alerts:
    kind: none
    labels: {}
tests:
  enabled: true
