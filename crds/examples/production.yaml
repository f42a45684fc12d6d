# A cluster for production: ACLs, TLS, the service mesh, one server for each node, metrics, and hourly backups outside of Kubernetes.
# It needs three nodes, a default StorageClass, your bucket below, and its credentials:
#   kubectl create secret generic s3 --from-literal=AWS_ACCESS_KEY_ID=... --from-literal=AWS_SECRET_ACCESS_KEY=...
# Install the chart with operator.priority: 1000000 in its values file, which gives the operator a PriorityClass too. It has a PodDisruptionBudget by default.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: consul-servers
value: 1000000
description: Consul's servers, on which service discovery depends.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: consul-agents
value: 1000001
description: Consul's agents, which cannot move to another node. No pod of the mesh starts on a node without one.
---
apiVersion: k8sconsul.io/v1alpha1
kind: ConsulCluster
metadata:
  name: consul
  annotations:
    argocd.argoproj.io/sync-options: Prune=false
spec:
  # Set image to upgrade Consul separately from the operator.
  datacenter: dc1
  logJson: true
  acl:
    enabled: true # The management token is the entry "bootstrap" of the Secret consul-acl.
  tls:
    mode: auto # Clients trust the Secret consul-ca-cert. For cert-manager, see docs/operate/kubernetes-tls.md.
    httpsOnly: true
  dns:
    forwarding: manage
  mesh:
    enabled: true # Pods join with the annotation consul.hashicorp.com/connect-inject.
  metrics:
    enabled: true # Prometheus's token is the entry "metrics" of the Secret consul-acl.
  ui:
    enabled: true
  servers:
    replicas: 3 # 5 servers tolerate a failure during a rolling update.
    storage:
      size: 20Gi
      retention: Retain
    priorityClassName: consul-servers
    # 1Gi holds 490 MiB of data, and restores a snapshot of up to 270 MiB in place: see docs/operate/sizing.md.
    # There is no CPU limit, because a throttled leader may lose its leadership during a garbage collection.
    resources:
      requests: {cpu: "1", memory: 1Gi}
      limits: {memory: 1Gi}
    config:
      performance: {raft_multiplier: 1}
    affinity:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {k8sconsul.io/cluster: consul, app.kubernetes.io/component: server}
    topologySpreadConstraints:
      - topologyKey: topology.kubernetes.io/zone
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {k8sconsul.io/cluster: consul, app.kubernetes.io/component: server}
  agents:
    priorityClassName: consul-agents
    resources:
      requests: {cpu: 100m, memory: 256Mi}
      limits: {memory: 256Mi}
  registrator:
    rules:
      - namespaces: ["*"] # Pods may register and check only their own addresses.
---
apiVersion: k8sconsul.io/v1alpha1
kind: ConsulBackup
metadata:
  name: hourly
spec:
  cluster: consul
  schedule: "0 * * * *"
  keep: 48
  # On EKS, serviceAccountName can replace secretName: see docs/operate/kubernetes-backups.md.
  s3: {bucket: consul-backups, prefix: production, region: eu-west-1, secretName: s3}
