# Made from operator/K8sConsul.Entities: dotnet run --project operator/K8sConsul.Crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: consulclusters.k8sconsul.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: k8sconsul.io
  scope: Namespaced
  names:
    kind: ConsulCluster
    listKind: ConsulClusterList
    plural: consulclusters
    singular: consulcluster
    shortNames:
      - ccl
      - consul
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.servers.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.ready
          description: Servers that are ready, of those that are wanted
        - name: Leader
          type: string
          jsonPath: .status.leader
          description: The server that leads
        - name: Version
          type: string
          jsonPath: .status.version
          description: The version that the leader runs
        - name: Phase
          type: string
          jsonPath: .status.phase
          description: What is going on
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.message
          description: What the operator waits for, or why it stopped
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: 'A Consul datacenter: servers that keep the data, an agent on every node, and names that DNS answers.'
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              properties:
                image:
                  description: "The image of servers, agents and registrator. Left out: the operator's own image, so that an upgrade of the operator upgrades the cluster."
                  type: string
                  minLength: 0
                  maxLength: 500
                imagePullPolicy:
                  description: When nodes pull the image.
                  type: string
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                  default: IfNotPresent
                imagePullSecrets:
                  description: 'Secrets with which nodes pull the image, such as [{name: my-registry}].'
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                datacenter:
                  description: The datacenter's name. It cannot change later.
                  type: string
                  minLength: 1
                  maxLength: 63
                  pattern: ^[a-z0-9_-]+$
                  default: dc1
                domain:
                  description: The domain of all names, so that the service web is web.service.consul. It cannot change later.
                  type: string
                  minLength: 1
                  maxLength: 253
                  pattern: ^[A-Za-z0-9_.-]+$
                  default: consul
                clusterDomain:
                  description: "The DNS domain of Kubernetes, such as cluster.local. Default: that of the operator's pod."
                  type: string
                  minLength: 1
                  maxLength: 253
                  pattern: ^[a-z0-9-]+([.][a-z0-9-]+)*$
                openShift:
                  description: Sets no user and group IDs in pods, so that OpenShift can assign them.
                  type: boolean
                logLevel:
                  description: How much servers and agents log.
                  type: string
                  enum:
                    - trace
                    - debug
                    - info
                    - warn
                    - error
                  default: info
                logJson:
                  description: Log lines as JSON.
                  type: boolean
                  default: false
                recursors:
                  description: 'DNS servers that are asked for names outside of the domain, such as ["10.96.0.10"]. None: such names are refused.'
                  type: array
                  items:
                    type: string
                paused:
                  description: 'Leave the cluster alone: the operator writes nothing but the status until this is false again.'
                  type: boolean
                  default: false
                labels:
                  description: Labels for all objects and pods of the cluster.
                  type: object
                  additionalProperties:
                    type: string
                servers:
                  description: 'The servers: they keep the data and elect a leader among them.'
                  type: object
                  properties:
                    replicas:
                      description: 'How many servers: 3 go on without one of them, 5 without two. An even number tolerates no more than the odd one below it.'
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 9
                      default: 3
                    storage:
                      description: The volume of each server.
                      type: object
                      properties:
                        size:
                          description: The size of each volume. It can grow, where the storage class allows that, and not shrink.
                          anyOf:
                            - type: integer
                            - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                          default: 10Gi
                        storageClassName:
                          description: "The StorageClass. Left out: the cluster's default."
                          type: string
                        retention:
                          description: What happens to the volumes of servers that are no longer wanted, and of a deleted cluster.
                          type: string
                          enum:
                            - Retain
                            - Delete
                          default: Retain
                      default: {}
                    resources:
                      description: Processor time and memory of a server.
                      type: object
                      properties:
                        limits:
                          description: The most that the container may use.
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                        requests:
                          description: What is reserved for the container.
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                      default:
                        limits:
                          memory: 512Mi
                        requests:
                          cpu: 100m
                          memory: 200Mi
                    affinity:
                      description: 'Where the servers run. Left out: on different nodes and zones where there are such.'
                      type: object
                      properties:
                        nodeAffinity:
                          type: object
                          properties:
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  preference:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchFields:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                  weight:
                                    type: integer
                                    format: int32
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: object
                              properties:
                                nodeSelectorTerms:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchFields:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                        podAffinity:
                          type: object
                          properties:
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  podAffinityTerm:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                      matchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                      mismatchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                      namespaceSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                      namespaces:
                                        type: array
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                  weight:
                                    type: integer
                                    format: int32
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  labelSelector:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                  matchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                  namespaceSelector:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                  namespaces:
                                    type: array
                                    items:
                                      type: string
                                  topologyKey:
                                    type: string
                        podAntiAffinity:
                          type: object
                          properties:
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  podAffinityTerm:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                      matchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                      mismatchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                      namespaceSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                      namespaces:
                                        type: array
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                  weight:
                                    type: integer
                                    format: int32
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  labelSelector:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                  matchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                  namespaceSelector:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                  namespaces:
                                    type: array
                                    items:
                                      type: string
                                  topologyKey:
                                    type: string
                    topologySpreadConstraints:
                      description: How the servers are spread over zones and nodes.
                      type: array
                      items:
                        type: object
                        properties:
                          labelSelector:
                            type: object
                            properties:
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                    values:
                                      type: array
                                      items:
                                        type: string
                              matchLabels:
                                type: object
                                additionalProperties:
                                  type: string
                          matchLabelKeys:
                            type: array
                            items:
                              type: string
                          maxSkew:
                            type: integer
                            format: int32
                          minDomains:
                            type: integer
                            format: int32
                          nodeAffinityPolicy:
                            type: string
                          nodeTaintsPolicy:
                            type: string
                          topologyKey:
                            type: string
                          whenUnsatisfiable:
                            type: string
                    maxUnavailable:
                      description: 'How many servers a drain of nodes may take away at once. Left out: 1 of three and more, and no limit for fewer.'
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 9
                    updatePartition:
                      description: 'Servers with a number below this keep their present version and configuration: a canary of the others.'
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 9
                      default: 0
                    config:
                      description: "Agent configuration that is merged last, with the keys of Consul's configuration files: {performance: {raft_multiplier: 1}}."
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    env:
                      description: Environment variables of the agent, by name.
                      type: object
                      additionalProperties:
                        type: string
                    nodeSelector:
                      description: 'On which nodes the pods may run: labels that a node must have.'
                      type: object
                      additionalProperties:
                        type: string
                    tolerations:
                      description: 'Taints that the pods tolerate. Default: none for servers, all for agents.'
                      type: array
                      items:
                        type: object
                        properties:
                          effect:
                            type: string
                          key:
                            type: string
                          operator:
                            type: string
                          tolerationSeconds:
                            type: integer
                            format: int64
                          value:
                            type: string
                    priorityClassName:
                      description: The PriorityClass of the pods.
                      type: string
                    extraArgs:
                      description: Additional arguments of consul agent.
                      type: array
                      items:
                        type: string
                    podTemplate:
                      description: A partial pod template (metadata and spec) that is merged into the generated one. Containers, volumes, ports and environment variables are matched by name, and mounts by path. The containers are named consul and registrator.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    annotations:
                      description: Annotations of the pods.
                      type: object
                      additionalProperties:
                        type: string
                    labels:
                      description: Labels of the pods.
                      type: object
                      additionalProperties:
                        type: string
                  default: {}
                agents:
                  description: "An agent on every node: it runs the health checks of the node's pods and answers their questions."
                  type: object
                  properties:
                    enabled:
                      description: Whether nodes have agents. Without them pods are not registered, and the servers answer DNS.
                      type: boolean
                      default: true
                    hostPort:
                      description: Whether port 8500 of each node leads to its agent. The baseline and restricted Pod Security standards forbid that.
                      type: boolean
                      default: false
                    dataDirectoryHostPath:
                      description: "A folder of the node for the agent's data. Left out: it is gone with the pod."
                      type: string
                    join:
                      description: 'Servers elsewhere, as retry_join takes them. Left out: the servers of this cluster.'
                      type: array
                      items:
                        type: string
                    resources:
                      description: Processor time and memory of an agent.
                      type: object
                      properties:
                        limits:
                          description: The most that the container may use.
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                        requests:
                          description: What is reserved for the container.
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                      default:
                        limits:
                          memory: 256Mi
                        requests:
                          cpu: 50m
                          memory: 64Mi
                    config:
                      description: "Agent configuration that is merged last, with the keys of Consul's configuration files: {performance: {raft_multiplier: 1}}."
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    env:
                      description: Environment variables of the agent, by name.
                      type: object
                      additionalProperties:
                        type: string
                    nodeSelector:
                      description: 'On which nodes the pods may run: labels that a node must have.'
                      type: object
                      additionalProperties:
                        type: string
                    tolerations:
                      description: 'Taints that the pods tolerate. Default: none for servers, all for agents.'
                      type: array
                      items:
                        type: object
                        properties:
                          effect:
                            type: string
                          key:
                            type: string
                          operator:
                            type: string
                          tolerationSeconds:
                            type: integer
                            format: int64
                          value:
                            type: string
                    priorityClassName:
                      description: The PriorityClass of the pods.
                      type: string
                    extraArgs:
                      description: Additional arguments of consul agent.
                      type: array
                      items:
                        type: string
                    podTemplate:
                      description: A partial pod template (metadata and spec) that is merged into the generated one. Containers, volumes, ports and environment variables are matched by name, and mounts by path. The containers are named consul and registrator.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    annotations:
                      description: Annotations of the pods.
                      type: object
                      additionalProperties:
                        type: string
                    labels:
                      description: Labels of the pods.
                      type: object
                      additionalProperties:
                        type: string
                  default: {}
                registrator:
                  description: Puts annotated pods into the catalog. It runs beside each node's agent.
                  type: object
                  properties:
                    enabled:
                      description: Whether annotated pods are registered. It needs the agents.
                      type: boolean
                      default: true
                    args:
                      description: Further arguments of consul-registrator.
                      type: array
                      items:
                        type: string
                    rules:
                      description: 'Which namespaces may register which services. Default: no restriction.'
                      type: array
                      items:
                        type: object
                        properties:
                          namespaces:
                            description: The namespaces that the rule applies to. * matches any text.
                            type: array
                            items:
                              type: string
                          services:
                            description: "Allowed service names. $NAMESPACE is the pod's namespace. Default: any name."
                            type: array
                            items:
                              type: string
                          addresses:
                            description: "Allowed service addresses besides the pod's own: CIDR ranges or host patterns."
                            type: array
                            items:
                              type: string
                          checkTargets:
                            description: 'Allowed health check targets besides the pod itself: CIDR ranges or host patterns.'
                            type: array
                            items:
                              type: string
                        required:
                          - namespaces
                    resources:
                      description: Processor time and memory of a registrator.
                      type: object
                      properties:
                        limits:
                          description: The most that the container may use.
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                        requests:
                          description: What is reserved for the container.
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                      default:
                        limits:
                          memory: 128Mi
                        requests:
                          cpu: 20m
                          memory: 64Mi
                  default: {}
                gossip:
                  description: How agents protect what they tell each other.
                  type: object
                  properties:
                    encryption:
                      description: Whether gossip is encrypted. The operator makes the key, unless secretName names one.
                      type: boolean
                      default: true
                    secretName:
                      description: A Secret of yours with the key that all agents of the datacenter have.
                      type: string
                    secretKey:
                      description: Which entry of that Secret is the key.
                      type: string
                      default: key
                  default: {}
                acl:
                  description: Who may do what. The operator makes the tokens that the cluster itself needs, and one for you that may do everything.
                  type: object
                  properties:
                    enabled:
                      description: Whether requests need a token that grants what they ask for. A running cluster can turn it on, and not off again.
                      type: boolean
                      default: false
                    defaultPolicy:
                      description: What happens to requests that no policy is about.
                      type: string
                      enum:
                        - allow
                        - deny
                      default: deny
                    secretName:
                      description: 'A Secret of yours with the token that may do everything, a UUID. Left out: the operator makes one, as the entry bootstrap of the Secret that is called as the cluster with -acl behind it.'
                      type: string
                    secretKey:
                      description: Which entry of that Secret is the token.
                      type: string
                      default: token
                    serviceSync:
                      description: If present, the operator creates a token for service sync, as the entry sync of its ACL Secret.
                      type: object
                      properties:
                        nodeName:
                          description: The catalog node that holds the synced services. Without it the token can only read.
                          type: string
                          minLength: 1
                          maxLength: 253
                          pattern: ^[A-Za-z0-9][A-Za-z0-9.-]*$
                  default: {}
                tls:
                  description: Certificates for servers and agents, with which they prove to each other who they are.
                  type: object
                  properties:
                    mode:
                      description: 'auto: the operator creates a CA, and issues and renews the certificates. secret: the certificates or the CA come from your Secrets. Both serve HTTPS at port 8501. "off", in quotes: connections are not encrypted. A running cluster can change its mode.'
                      type: string
                      enum:
                        - auto
                        - secret
                        - "off"
                      default: "off"
                    verify:
                      description: 'Whether servers refuse connections of agents and servers without a certificate. false: such connections may be plain, and only the port for HTTPS uses the certificates.'
                      type: boolean
                      default: true
                    httpsOnly:
                      description: 'Whether HTTPS is the only way to the API: HTTP at port 8500 then answers within the pods of servers and agents alone.'
                      type: boolean
                      default: false
                    extraDnsNames:
                      description: Additional DNS names in the certificates that the operator issues.
                      type: array
                      items:
                        type: string
                    extraIpAddresses:
                      description: Additional IP addresses in the certificates that the operator issues.
                      type: array
                      items:
                        type: string
                    serverSecretName:
                      description: 'With mode secret: a Secret with tls.crt and tls.key, valid for server.DATACENTER.DOMAIN.'
                      type: string
                    agentSecretName:
                      description: 'With mode secret: a Secret with tls.crt and tls.key, valid for client.DATACENTER.DOMAIN.'
                      type: string
                    caCert:
                      description: "With mode secret: the CA certificates to trust. Default: ca.crt of the servers' Secret."
                      type: object
                      properties:
                        secretName:
                          description: A Secret in the cluster's namespace.
                          type: string
                          minLength: 1
                          maxLength: 253
                        secretKey:
                          description: 'Its entry. Default: tls.crt for a certificate, tls.key for a key.'
                          type: string
                      required:
                        - secretName
                    caKey:
                      description: 'With mode secret: the private key of the CA. The operator then issues each certificate that has no Secret.'
                      type: object
                      properties:
                        secretName:
                          description: A Secret in the cluster's namespace.
                          type: string
                          minLength: 1
                          maxLength: 253
                        secretKey:
                          description: 'Its entry. Default: tls.crt for a certificate, tls.key for a key.'
                          type: string
                      required:
                        - secretName
                  default: {}
                dns:
                  description: How pods resolve names below the domain.
                  type: object
                  properties:
                    enabled:
                      description: Whether there is a Service at port 53 that answers names below the domain.
                      type: boolean
                      default: true
                    type:
                      description: The type of that Service.
                      type: string
                      enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                      default: ClusterIP
                    clusterIP:
                      description: Its address. A fixed one survives a new cluster, and with it whatever forwards to it.
                      type: string
                    annotations:
                      description: Annotations of the Service.
                      type: object
                      additionalProperties:
                        type: string
                    forwarding:
                      description: "How the cluster's own DNS learns of the domain. manage: the operator adds a block to CoreDNS's Corefile, and removes it with the cluster. instructions: the status says what to add. off: nothing."
                      type: string
                      enum:
                        - manage
                        - instructions
                        - "off"
                      default: instructions
                  default: {}
                federation:
                  description: 'Joins this datacenter with others. Left out: it is on its own.'
                  type: object
                  properties:
                    expose:
                      description: 'How servers of other datacenters reach each server of this one. NodePort: at ports of its node. LoadBalancer: at a load balancer of its own. PodIP: at the address of its pod, where the network allows that, as within one Kubernetes.'
                      type: string
                      enum:
                        - NodePort
                        - LoadBalancer
                        - PodIP
                      default: NodePort
                    join:
                      description: Addresses of servers of another datacenter, such as ["192.0.2.10:30802"]; its status.federation.addresses has them. One of the two datacenters needs this, and one address is enough.
                      type: array
                      items:
                        type: string
                    primaryDatacenter:
                      description: 'The datacenter that manages policies, roles and tokens for all, where acl.enabled is true; the others copy them. In those acl.secretName names a Secret with the token of that datacenter that may do everything. Left out: this datacenter manages its own.'
                      type: string
                      minLength: 0
                      maxLength: 63
                      pattern: ^[a-z0-9_-]*$
                    annotations:
                      description: Annotations of the Services, such as those that keep a load balancer inside of your network.
                      type: object
                      additionalProperties:
                        type: string
                mesh:
                  description: 'The service mesh: sidecar proxies with mutual TLS and intentions. Default: off.'
                  type: object
                  properties:
                    enabled:
                      description: Whether pods with the annotation consul.hashicorp.com/connect-inject get a sidecar proxy.
                      type: boolean
                      default: false
                    namespaces:
                      description: 'The namespaces whose pods can join. Default: all except kube-system and kube-public.'
                      type: array
                      items:
                        type: string
                    defaultNamespace:
                      description: 'Here a service is named after its service account. In other namespaces it is ACCOUNT--NAMESPACE. Empty: none.'
                      type: string
                      minLength: 0
                      maxLength: 63
                      pattern: ^[a-z0-9-]*$
                      default: default
                    identities:
                      description: Reserves service names for service accounts of any namespace.
                      type: array
                      items:
                        type: object
                        properties:
                          namespace:
                            description: The namespace of the service accounts.
                            type: string
                            minLength: 1
                            maxLength: 63
                            pattern: ^[a-z0-9-]+$
                          serviceAccount:
                            description: 'The account that gets all of these services. Default: each goes to the account of its name.'
                            type: string
                            minLength: 1
                            maxLength: 253
                            pattern: ^[a-z0-9.-]+$
                          services:
                            description: The service names.
                            type: array
                            items:
                              type: string
                        required:
                          - namespace
                          - services
                    transparentProxy:
                      description: Redirects all TCP traffic of a pod through its proxy, unless the pod or its namespace opts out. Needs NET_ADMIN.
                      type: boolean
                      default: false
                    resources:
                      description: CPU and memory of a sidecar.
                      type: object
                      properties:
                        limits:
                          description: The most that the container may use.
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                        requests:
                          description: What is reserved for the container.
                          type: object
                          additionalProperties:
                            anyOf:
                              - type: integer
                              - type: string
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                      default:
                        requests:
                          cpu: 20m
                          memory: 48Mi
                ui:
                  description: The web page about the cluster.
                  type: object
                  properties:
                    enabled:
                      description: Whether servers and agents serve the web UI, at /ui/ of their HTTP or HTTPS port.
                      type: boolean
                      default: false
                  default: {}
                metrics:
                  description: Metrics for Prometheus.
                  type: object
                  properties:
                    enabled:
                      description: Whether servers and agents keep metrics, with annotations that have Prometheus read them.
                      type: boolean
                      default: false
                    retentionTime:
                      description: How long a metric that no longer changes is told.
                      type: string
                      pattern: ^([0-9]+(ms|s|m|h))+$
                      default: 1m
                  default: {}
                tracing:
                  description: 'Traces of calls, for a collector of OpenTelemetry. Left out: there are none.'
                  type: object
                  properties:
                    endpoint:
                      description: Where servers, agents and registrators send their traces by OTLP (gRPC), such as http://collector.monitoring:4317.
                      type: string
                      pattern: ^https?://.+$
              description: 'What you want. Everything has a default: an empty spec is a cluster of three servers.'
              default: {}
            status:
              type: object
              properties:
                observedGeneration:
                  description: The generation of the spec that this status tells about.
                  type: integer
                  format: int64
                phase:
                  description: One word for people. Programs read the conditions.
                  type: string
                message:
                  description: What the operator waits for, or why it stopped.
                  type: string
                ready:
                  description: Ready servers of wanted servers, such as 2/3.
                  type: string
                replicas:
                  description: Servers that exist.
                  type: integer
                  format: int32
                readyReplicas:
                  description: Servers that are ready.
                  type: integer
                  format: int32
                selector:
                  description: The servers' pods as a label selector, for the scale sub-resource.
                  type: string
                leader:
                  description: 'The server that leads. Left out: there is none.'
                  type: string
                version:
                  description: The version that the leader runs.
                  type: string
                bootstrapped:
                  description: Whether a first leader was ever elected. From then on a server with an empty disk joins, and never begins a datacenter of its own.
                  type: boolean
                accessControl:
                  description: Whether the servers have access control. That is so from the first step of turning it on.
                  type: boolean
                aclStage:
                  description: 'The stage of ACLs: Off, Servers, Agents or On.'
                  type: string
                gossipStage:
                  description: 'The stage of gossip encryption: Off, Accept, Send or On.'
                  type: string
                gossipKeyId:
                  description: A fingerprint of the gossip key that all members use.
                  type: string
                datacenter:
                  description: The datacenter that the cluster was bootstrapped with.
                  type: string
                domain:
                  description: The domain that the cluster was bootstrapped with.
                  type: string
                tls:
                  description: 'How far TLS is turned on. Left out: it is off, and was never on.'
                  type: object
                  properties:
                    stage:
                      description: 'What pods are told: Off, Certificates (they have them), VerifyOutgoing (they connect with TLS), VerifyIncoming (servers refuse other connections).'
                      type: string
                    certificatesExpire:
                      description: When the certificates of servers and agents end. They are renewed when two thirds of their time are over.
                      type: string
                      format: date-time
                    authorityExpires:
                      description: When the certificate authority ends. It is replaced when two thirds of its time are over.
                      type: string
                      format: date-time
                federation:
                  description: 'Other datacenters, and how they reach this one. Left out: this one is on its own.'
                  type: object
                  properties:
                    addresses:
                      description: 'Where the servers of this datacenter can be joined: for spec.federation.join of another one.'
                      type: array
                      items:
                        type: string
                    datacenters:
                      description: The other datacenters.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: Its name.
                            type: string
                          servers:
                            description: Its servers that are alive.
                            type: integer
                            format: int32
                members:
                  description: Who takes part in the consensus.
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: The server's name, which is its pod's.
                        type: string
                      id:
                        description: Its ID, which stays when it moves.
                        type: string
                      role:
                        description: leader, voter or non-voter.
                        type: string
                      healthy:
                        description: Whether autopilot calls it healthy.
                        type: boolean
                operation:
                  description: The change of the servers that is under way. There is never more than one.
                  type: object
                  properties:
                    name:
                      description: Such as ScaleUp, ScaleDown, Restart, ExpandVolumes, RotateGossipKey, RecoverQuorum, ChangeTls.
                      type: string
                    step:
                      description: What is done now.
                      type: string
                    startedAt:
                      description: Since when.
                      type: string
                      format: date-time
                dnsInstructions:
                  description: How the cluster's DNS is told of the domain, where that is left to you.
                  type: string
                conditions:
                  description: Ready, QuorumHealthy, AgentsReady, SpecApplied, Progressing, Degraded, ReconcilePaused, DnsForwarding, Federated, MeshReady.
                  type: array
                  items:
                    type: object
                    required:
                      - type
                      - status
                    properties:
                      type:
                        description: What is true or not.
                        type: string
                      status:
                        description: True, False or Unknown.
                        type: string
                      reason:
                        description: One word for programs.
                        type: string
                      message:
                        description: A sentence for people.
                        type: string
                      lastTransitionTime:
                        description: Since when it is so.
                        type: string
                        format: date-time
                      observedGeneration:
                        description: The generation of the spec that it tells about.
                        type: integer
                        format: int64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: How the cluster is.
          x-kubernetes-validations:
            - rule: self.spec.datacenter == oldSelf.spec.datacenter
              message: "the datacenter's name cannot change: it is in all data and in every name"
            - rule: self.spec.domain == oldSelf.spec.domain || (oldSelf.spec.tls.mode == 'off' && oldSelf.spec.domain.matches('[.][.]|(^|[.])cluster[.]local[.]?$'))
              message: the domain cannot change while the cluster runs
