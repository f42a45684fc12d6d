# Turns on every object of the chart, with values in the forms that HashiCorp's chart accepts. None causes a warning.
cluster:
  spec: {servers: {storage: {retention: Delete}}}
global:
  name: consul
  imagePullPolicy: ""
  extraLabels: {team: platform}
  gossipEncryption: {autoGenerate: true}
  acls: {manageSystemACLs: true}
  openshift: {enabled: true}
  tls:
    enabled: true
    caCert: {secretName: ca}
    caKey: {secretName: ca, secretKey: key.pem}
    serverAdditionalDNSSANs: [consul.example.org]
    serverAdditionalIPSANs: ["2001:db8::1"]
server:
  bootstrapExpect: 3
  affinity: |
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {app: {{ template "consul.name" . }}, release: "{{ .Release.Name }}", component: server}
  resources: |
    requests: {memory: 1Gi}
  annotations: {build: 20161216, scrape: true}
  extraEnvironmentVars: {DATE: 20161216, RATIO: 0.5, DEBUG: false}
  extraConfig: '{"raft_snapshot_threshold": 20161216, "node_meta": {"servers": "{{ .Values.server.replicas }}"}}'
  extraVolumes: [{type: secret, name: extra.conf, load: true}]
  extraContainers: [{name: sidecar, image: example.org/sidecar}]
  securityContext: {runAsUser: 0, runAsNonRoot: false}
client:
  enabled: true
  clientCert: {secretName: agents}
  extraConfig: '"{"log_level": "DEBUG"}"'
  extraVolumes: [{type: configMap, name: scripts}]
  affinity: |
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}
  dnsPolicy: Default
  tolerations: []
  containerSecurityContext: {client: {runAsUser: 1234}}
dns: {forwarding: off}
ui:
  service:
    type: NodePort
    nodePort: {https: 30443}
    additionalSpec: "externalTrafficPolicy: Local"
  ingress:
    enabled: true
    ingressClassName: nginx
    hosts: [{host: consul.example.org}]
    tls: [{hosts: [consul.example.org], secretName: ui}]
    annotations: "nginx.ingress.kubernetes.io/backend-protocol: HTTPS"
syncCatalog: {enabled: true, cleanupNodeOnRemoval: true}
networkPolicy:
  enabled: true
  metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
monitoring:
  podMonitor: {enabled: true, token: {secretName: prometheus}}
  dashboard: {enabled: true}
  alerts: {kind: ConfigMap}
