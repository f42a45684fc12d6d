apiVersion: k8sconsul.io/v1alpha1
kind: ConsulCluster
metadata:
  name: "consul"
  namespace: "shop"
  annotations:
    k8sconsul.io/operator: "shop"
    k8sconsul.io/values: "5e3a4a282aaac72eb5285a23910a8f1bdabee5319eef405fb4d3293e19793440"
spec:
  acl:
    enabled: true
    serviceSync:
      nodeName: k8s-sync
  agents:
    config:
      log_level: DEBUG
    enabled: true
    hostPort: true
    podTemplate:
      spec:
        affinity:
          nodeAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms:
              - matchExpressions:
                - key: a
                  operator: Exists
        containers:
        - name: consul
          securityContext:
            runAsUser: 1234
          volumeMounts:
          - mountPath: /consul/userconfig/scripts
            name: userconfig-scripts
            readOnly: true
        dnsPolicy: Default
        volumes:
        - configMap:
            name: scripts
          name: userconfig-scripts
    resources:
      limits:
        memory: 256Mi
      requests:
        cpu: 50m
        memory: 64Mi
    tolerations: []
  datacenter: dc1
  dns:
    enabled: true
    forwarding: "off"
    type: ClusterIP
  domain: consul
  gossip:
    encryption: true
  imagePullPolicy: IfNotPresent
  labels:
    team: platform
  logJson: false
  logLevel: info
  metrics:
    enabled: true
    retentionTime: 1m
  openShift: true
  registrator:
    enabled: true
  servers:
    affinity:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchLabels:
              app: consul
              component: server
              release: consul
          topologyKey: kubernetes.io/hostname
    annotations:
      build: "20161216"
      scrape: "true"
    config:
      node_meta:
        servers: "3"
      raft_snapshot_threshold: 20161216
    env:
      CONSUL_DISABLE_PERM_MGMT: "true"
      DATE: "20161216"
      DEBUG: "false"
      RATIO: "0.5"
    extraArgs:
    - -config-dir=/consul/userconfig/extra.conf
    labels:
      app: consul
      component: server
      release: consul
    podTemplate:
      spec:
        containers:
        - name: consul
          volumeMounts:
          - mountPath: /consul/userconfig/extra.conf
            name: userconfig-extra-conf
            readOnly: true
        - image: example.org/sidecar
          name: sidecar
        securityContext:
          runAsNonRoot: false
          runAsUser: 0
        volumes:
        - name: userconfig-extra-conf
          secret:
            secretName: extra.conf
    replicas: 3
    resources:
      requests:
        memory: 1Gi
    storage:
      retention: Delete
      size: 10Gi
    updatePartition: 0
  tls:
    agentSecretName: agents
    caCert:
      secretKey: tls.crt
      secretName: ca
    caKey:
      secretKey: key.pem
      secretName: ca
    extraDnsNames:
    - consul.example.org
    extraIpAddresses:
    - 2001:db8::1
    httpsOnly: true
    mode: secret
    verify: true
  ui:
    enabled: true
