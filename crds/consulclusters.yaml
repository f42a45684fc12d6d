# Made from operator/K8sConsul.Controllers/Entities: dotnet run --project operator/K8sConsul.Crds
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
          description: Ready servers and desired servers
        - name: Leader
          type: string
          jsonPath: .status.leader
          description: The name of the leader
        - name: Version
          type: string
          jsonPath: .status.version
          description: The version that the leader runs
        - name: Phase
          type: string
          jsonPath: .status.phase
          description: A summary of the state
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
          description: 'A Consul datacenter: servers that store the data, an agent on every node, and DNS for its services.'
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
                  description: "The image of the servers, agents and registrators. Default: the operator's own image, so that upgrading the operator upgrades the cluster."
                  type: string
                  minLength: 0
                  maxLength: 500
                imagePullPolicy:
                  description: The pull policy of the image.
                  type: string
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                  default: IfNotPresent
                imagePullSecrets:
                  description: "Secrets for pulling the image, such as [{name: my-registry}]. Pods with the operator's image also get the names of its Secrets."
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
                  description: The DNS domain of Consul, as in web.service.consul. It cannot change later.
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
                  description: The log level of servers and agents.
                  type: string
                  enum:
                    - trace
                    - debug
                    - info
                    - warn
                    - error
                  default: info
                logJson:
                  description: Whether servers and agents write their logs as JSON.
                  type: boolean
                  default: false
                recursors:
                  description: "DNS servers for names outside of Consul's domain, such as [\"10.96.0.10\"]. Default: such queries are refused."
                  type: array
                  items:
                    type: string
                paused:
                  description: Pauses the operator for this cluster. While this is true, it changes nothing but the status.
                  type: boolean
                  default: false
                hibernated:
                  description: Stops the servers, agents and gateways of this cluster, and keeps its data. Clear it to start them again.
                  type: boolean
                rollout:
                  description: How a change of the pods is proven before it reaches all of them.
                  type: object
                  properties:
                    canarySeconds:
                      description: How long the first server, and the first agent, must be ready with a change before the second gets it. Each rolling restart takes this much longer. A crash with the change stops the rollout at any time. With 0, agents have no canary.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 86400
                      default: 60
                    trial:
                      description: Whether a Job checks the image and the configuration of a change, and a dry run the admission of its pods, before any server or agent stops for it.
                      type: boolean
                      default: true
                labels:
                  description: Labels for all objects and pods of the cluster.
                  type: object
                  additionalProperties:
                    type: string
                servers:
                  description: The servers, which store the data and elect a leader.
                  type: object
                  properties:
                    replicas:
                      description: The number of servers. 3 tolerate the loss of one, and 5 the loss of two. An even number tolerates no more than the odd number below it.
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
                          description: The size of each volume. It can grow if the StorageClass allows that, and cannot shrink.
                          anyOf:
                            - type: integer
                            - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                          default: 10Gi
                        storageClassName:
                          description: 'The StorageClass of the volumes. Default: the default class of the Kubernetes cluster.'
                          type: string
                        retention:
                          description: Whether a server's volume is kept or deleted when you scale down or delete the cluster.
                          type: string
                          enum:
                            - Retain
                            - Delete
                          default: Retain
                      default: {}
                    resources:
                      description: CPU and memory of each server.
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
                      description: 'The affinity of the server pods. Default: they prefer different nodes and zones.'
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
                      description: 'How many servers can be evicted at once, as when nodes are drained. Default: 1 for three or more servers, and no limit for fewer.'
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 9
                    updatePartition:
                      description: Servers whose ordinal is below this number keep their version and configuration, so that you can try an update on the others first.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 9
                      default: 0
                    config:
                      description: "Additional agent configuration, with the keys of Consul's configuration files, such as {performance: {raft_multiplier: 1}}. It takes precedence over the operator's."
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    env:
                      description: Environment variables of the agent, by name.
                      type: object
                      additionalProperties:
                        type: string
                    nodeSelector:
                      description: Labels that a node must have to run the pods.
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
                  description: The client agents, one on every node. Each runs the health checks of its node's pods and serves the API and DNS.
                  type: object
                  properties:
                    enabled:
                      description: Whether to run an agent on every node. Without agents, pods are not registered, and the servers serve DNS.
                      type: boolean
                      default: true
                    hostPort:
                      description: Whether each agent is exposed at port 8500 of its node. The baseline and restricted Pod Security standards forbid that.
                      type: boolean
                      default: false
                    dataDirectoryHostPath:
                      description: "A directory on the node for the agent's data. Default: the data is deleted with the pod."
                      type: string
                    join:
                      description: 'Addresses of external servers to join, in the format of retry_join. Default: the servers of this cluster.'
                      type: array
                      items:
                        type: string
                    maxUnavailable:
                      description: 'How many agents are replaced at once, as a number or as a percentage of the nodes, such as 10%. Agents on unavailable nodes do not stop a rollout. Default: 1.'
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                      minimum: 1
                      maximum: 100000
                      pattern: ^([1-9][0-9]?|100)%$
                    resources:
                      description: CPU and memory of each agent.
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
                      description: "Additional agent configuration, with the keys of Consul's configuration files, such as {performance: {raft_multiplier: 1}}. It takes precedence over the operator's."
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    env:
                      description: Environment variables of the agent, by name.
                      type: object
                      additionalProperties:
                        type: string
                    nodeSelector:
                      description: Labels that a node must have to run the pods.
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
                  description: The registrator, which runs beside each client agent and registers annotated pods in the catalog.
                  type: object
                  properties:
                    enabled:
                      description: Whether annotated pods are registered. This needs agents.enabled.
                      type: boolean
                      default: true
                    args:
                      description: Additional arguments of consul-registrator.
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
                    readinessGate:
                      description: Whether pods can ask to stay unready until the catalog has them. This lets registrators write the status of pods.
                      type: boolean
                    resources:
                      description: CPU and memory of each registrator.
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
                  description: Encryption of the gossip protocol between servers and agents.
                  type: object
                  properties:
                    encryption:
                      description: Whether gossip is encrypted. The operator generates the key unless secretName is set.
                      type: boolean
                      default: true
                    secretName:
                      description: The name of an existing Secret that holds the gossip key.
                      type: string
                    secretKey:
                      description: The entry of that Secret that holds the key.
                      type: string
                      default: key
                  default: {}
                acl:
                  description: Access control with ACL tokens. The operator creates the tokens that the cluster needs, and a management token for you.
                  type: object
                  properties:
                    enabled:
                      description: Whether ACLs are enforced. You can turn this on in a running cluster, but not off again.
                      type: boolean
                      default: false
                    defaultPolicy:
                      description: Whether a request is allowed or denied if no rule applies to it.
                      type: string
                      enum:
                        - allow
                        - deny
                      default: deny
                    secretName:
                      description: 'The name of an existing Secret that holds the management token, a UUID. Default: the operator generates one, as the entry bootstrap of the Secret NAME-acl.'
                      type: string
                    secretKey:
                      description: The entry of that Secret that holds the token.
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
                access:
                  description: "What other namespaces can ask for with ConsulPolicy, ConsulRole, ConsulToken, ConsulBinding, ConsulKeys and ConsulQuery resources. A namespace gets the sum of the entries that list it. The cluster's own namespace can ask for everything. Default: no access."
                  type: array
                  items:
                    type: object
                    properties:
                      namespaces:
                        description: The namespaces that get this access. A name can contain one *, which matches any text.
                        type: array
                        items:
                          type: string
                          pattern: ^([^*]+|[^*]*[*][^*]*)$
                      read:
                        description: What they can read. In these names, $NAMESPACE stands for the namespace, and one * matches any text.
                        type: object
                        properties:
                          nodes:
                            description: Names of nodes in the catalog. To discover a service, a token must be able to read the nodes of its instances.
                            type: array
                            items:
                              type: string
                              pattern: ^([^*]+|[^*]*[*][^*]*)$
                          agents:
                            description: Names of agents, for their metrics, configuration and logs.
                            type: array
                            items:
                              type: string
                              pattern: ^([^*]+|[^*]*[*][^*]*)$
                          keyPrefixes:
                            description: Key prefixes, such as $NAMESPACE/. Each ends with a slash and has no *. The empty prefix covers all keys.
                            type: array
                            items:
                              type: string
                              pattern: ^([^*]*/)?$
                          services:
                            description: Names of services, with their sidecar proxies and intentions. Write access includes a service's mesh certificate.
                            type: array
                            items:
                              type: string
                              pattern: ^([^*]+|[^*]*[*][^*]*)$
                          queries:
                            description: Names of prepared queries.
                            type: array
                            items:
                              type: string
                              pattern: ^([^*]+|[^*]*[*][^*]*)$
                          sessions:
                            description: Names of nodes, for their sessions. Locks need write access, which also allows ending the sessions of others.
                            type: array
                            items:
                              type: string
                              pattern: ^([^*]+|[^*]*[*][^*]*)$
                      write:
                        description: What they can read and write. In these names, $NAMESPACE stands for the namespace, and one * matches any text.
                        type: object
                        properties:
                          keyPrefixes:
                            description: Key prefixes, such as $NAMESPACE/. Each ends with a slash and has no *. The empty prefix covers all keys.
                            type: array
                            items:
                              type: string
                              pattern: ^([^*]*/)?$
                          services:
                            description: Names of services, with their sidecar proxies and intentions. Write access includes a service's mesh certificate.
                            type: array
                            items:
                              type: string
                              pattern: ^([^*]+|[^*]*[*][^*]*)$
                          queries:
                            description: Names of prepared queries.
                            type: array
                            items:
                              type: string
                              pattern: ^([^*]+|[^*]*[*][^*]*)$
                          sessions:
                            description: Names of nodes, for their sessions. Locks need write access, which also allows ending the sessions of others.
                            type: array
                            items:
                              type: string
                              pattern: ^([^*]+|[^*]*[*][^*]*)$
                      history:
                        description: 'Lets their ConsulKeys resources keep the history of keys that they can write. After its first use, the cluster may be unable to return to older releases. A smaller grant drops the oldest versions, and removing it purges all. Default: no history.'
                        type: object
                        properties:
                          maxBytes:
                            description: The limit for the sum of history.maxBytes in each namespace, such as 16Mi. History takes memory on every server.
                            anyOf:
                              - type: integer
                              - type: string
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                        required:
                          - maxBytes
                    required:
                      - namespaces
                tls:
                  description: TLS for the API, and for the connections between servers and agents.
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
                      description: Whether servers require a certificate from agents and other servers. If false, those connections can be unencrypted, and only the HTTPS port uses the certificates.
                      type: boolean
                      default: true
                    httpsOnly:
                      description: Whether other pods must use HTTPS for the API. HTTP at port 8500 then works only inside the pods of servers and agents.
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
                  description: How pods resolve names in Consul's domain.
                  type: object
                  properties:
                    enabled:
                      description: Whether to create a Service that serves Consul's domain at port 53.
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
                      description: The cluster IP of that Service. With a fixed one, DNS servers that forward to it keep working when the cluster is recreated.
                      type: string
                    annotations:
                      description: Annotations of the Service.
                      type: object
                      additionalProperties:
                        type: string
                    forwarding:
                      description: "How the DNS of Kubernetes learns of Consul's domain. manage: the operator adds a block to the Corefile of CoreDNS, and removes it with the cluster. instructions: the status says what to add. \"off\": nothing is done."
                      type: string
                      enum:
                        - manage
                        - instructions
                        - "off"
                      default: instructions
                  default: {}
                federation:
                  description: 'Joins this datacenter with others. Default: no federation.'
                  type: object
                  properties:
                    expose:
                      description: 'How servers of other datacenters reach each server of this one. NodePort: at ports of its node. LoadBalancer: through a load balancer of its own. PodIP: at the address of its pod, which must be routable from there.'
                      type: string
                      enum:
                        - NodePort
                        - LoadBalancer
                        - PodIP
                      default: NodePort
                    join:
                      description: Addresses of servers in another datacenter, such as ["192.0.2.10:30802"], from its status.federation.addresses. Only one of the two datacenters needs this, and one address is enough.
                      type: array
                      items:
                        type: string
                    primaryDatacenter:
                      description: 'With ACLs: the datacenter from which this one replicates policies, roles and tokens. acl.secretName must then name a Secret with a management token of that datacenter. Default: this datacenter manages its own.'
                      type: string
                      minLength: 0
                      maxLength: 63
                      pattern: ^[a-z0-9_-]*$
                    annotations:
                      description: Annotations of the Services, for example to make a load balancer internal.
                      type: object
                      additionalProperties:
                        type: string
                machines:
                  description: 'Lets machines outside of Kubernetes join this datacenter as client agents. It needs TLS, ACLs that deny by default, gossip encryption, and an image of version 2.5 or later. Default: off.'
                  type: object
                  properties:
                    enabled:
                      description: Whether machines can join with a token from consul cluster token create.
                      type: boolean
                      default: false
                    expose:
                      description: The type of the Service at which machines first reach the servers. Use ClusterIP only if the machines have a route to the addresses of Services. With both types, machines and pods must also reach each other at their own addresses.
                      type: string
                      enum:
                        - ClusterIP
                        - LoadBalancer
                      default: ClusterIP
                    address:
                      description: "A DNS name or an IP address, without a port, that leads to that Service. Machines store it when they join, so it must not change. Default: the Service's own address."
                      type: string
                      minLength: 1
                      maxLength: 253
                    annotations:
                      description: Annotations of the Service, for example to make a load balancer internal.
                      type: object
                      additionalProperties:
                        type: string
                migration:
                  description: "Makes a new cluster part of an existing datacenter of HashiCorp's Consul, whose servers keep the data until you run consul migrate switch. It needs an image of version 2.4 or later. Default: the cluster is a datacenter of its own."
                  type: object
                  properties:
                    source:
                      description: The URLs of the HTTP API of HashiCorp's servers, such as ["https://10.0.0.1:8501"].
                      type: array
                      items:
                        type: string
                      maxItems: 16
                    join:
                      description: 'Members of their LAN gossip pool, in the format of retry_join, such as ["10.0.0.1:8301"]. Default: the hosts of source.'
                      type: array
                      items:
                        type: string
                      maxItems: 16
                    tlsServerName:
                      description: 'The name in the HTTPS certificates of their servers. Default: server.DATACENTER.DOMAIN.'
                      type: string
                      minLength: 1
                      maxLength: 253
                  required:
                    - source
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
                    injectByDefault:
                      description: 'Whether pods get a sidecar without the annotation. A pod or its namespace can opt out. Default: false.'
                      type: boolean
                    namespaceSelector:
                      description: Limits injectByDefault to the namespaces with these labels. Annotated pods are not affected.
                      type: object
                      properties:
                        matchLabels:
                          description: Labels that must have these values.
                          type: object
                          additionalProperties:
                            type: string
                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                          maxProperties: 100
                        matchExpressions:
                          description: Requirements that must all be met.
                          type: array
                          items:
                            type: object
                            properties:
                              key:
                                description: The name of the label.
                                type: string
                                minLength: 1
                                maxLength: 317
                              operator:
                                description: How the label is compared with the values.
                                type: string
                                enum:
                                  - In
                                  - NotIn
                                  - Exists
                                  - DoesNotExist
                              values:
                                description: The values for In and NotIn.
                                type: array
                                items:
                                  type: string
                                  pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                            required:
                              - key
                              - operator
                            x-kubernetes-validations:
                              - rule: self.key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !self.key.matches('^[^/]{254}')
                                message: a label key is an optional prefix such as example.com/, and at most 63 letters, digits, '-', '_' and '.', with a letter or digit at both ends
                              - rule: (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                                message: In and NotIn need values, and Exists and DoesNotExist take none
                          maxItems: 100
                      x-kubernetes-validations:
                        - rule: "!has(self.matchLabels) || self.matchLabels.all(key, key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.matches('^[^/]{254}'))"
                          message: a label key is an optional prefix such as example.com/, and at most 63 letters, digits, '-', '_' and '.', with a letter or digit at both ends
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
                    ca:
                      description: The provider of the mesh's CA. Without it, the operator leaves the CA as it is.
                      type: object
                      properties:
                        provider:
                          description: "Where the CA's keys are. A change rotates the root. Default: vault if that field is set, else consul."
                          type: string
                          enum:
                            - consul
                            - vault
                        vault:
                          description: How the servers use Vault. Keep it until a change to the provider consul is complete.
                          type: object
                          properties:
                            address:
                              description: The URL of Vault.
                              type: string
                              minLength: 1
                              maxLength: 2048
                              pattern: ^https?://[^@?#$ ]+$
                            role:
                              description: The role of Vault's Kubernetes auth method with which the servers' service account logs in.
                              type: string
                              minLength: 1
                              maxLength: 253
                            authMethodPath:
                              description: 'Where that auth method is mounted. Default: kubernetes.'
                              type: string
                              minLength: 1
                              maxLength: 253
                            rootPKIPath:
                              description: The PKI mount of the root, which only the primary datacenter needs. Another root starts a rotation.
                              type: string
                              minLength: 1
                              maxLength: 253
                            intermediatePKIPath:
                              description: The PKI mount of this datacenter's intermediate.
                              type: string
                              minLength: 1
                              maxLength: 253
                            namespace:
                              description: The namespace in Vault Enterprise.
                              type: string
                              minLength: 1
                              maxLength: 253
                            caCert:
                              description: 'The CA certificates that verify Vault. Default: those of the system.'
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
                          required:
                            - address
                            - role
                            - intermediatePKIPath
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
                gateways:
                  description: 'The mesh, terminating and ingress gateways that the operator runs. They need mesh.enabled. Default: none.'
                  type: object
                  properties:
                    mesh:
                      description: 'The mesh gateway, which carries calls between datacenters and to peers. Default: none.'
                      type: object
                      properties:
                        containerPort:
                          description: The port at which each pod listens.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 65535
                          default: 8443
                        service:
                          description: The Service in front of the pods.
                          type: object
                          properties:
                            type:
                              description: The type of the Service.
                              type: string
                              enum:
                                - ClusterIP
                                - NodePort
                                - LoadBalancer
                              default: LoadBalancer
                            port:
                              description: The port of the Service.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 65535
                              default: 443
                            nodePort:
                              description: 'The port on the nodes. Default: Kubernetes chooses one.'
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 65535
                            annotations:
                              description: Annotations of the Service, for example to make a load balancer internal.
                              type: object
                              additionalProperties:
                                type: string
                          default: {}
                        wanAddress:
                          description: The address that other datacenters and peers dial.
                          type: object
                          properties:
                            source:
                              description: "Service: the address of the load balancer, the node port or the cluster IP, depending on the Service's type. NodeIP and NodeName: that of each pod's node. Static: the field static."
                              type: string
                              enum:
                                - Service
                                - NodeIP
                                - NodeName
                                - Static
                              default: Service
                            port:
                              description: The port for every source except Service.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 65535
                              default: 443
                            static:
                              description: 'With the source Static: an IP address or a host name, without a port.'
                              type: string
                              minLength: 0
                              maxLength: 253
                          default: {}
                        name:
                          description: The gateway's service name in Consul. Its Kubernetes objects are named CLUSTER-NAME.
                          type: string
                          minLength: 1
                          maxLength: 61
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          default: mesh-gateway
                        replicas:
                          description: The number of pods.
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 1000
                          default: 1
                        resources:
                          description: 'CPU and memory of each pod. Default: those of a sidecar.'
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
                        logLevel:
                          description: "The log level. Default: the cluster's."
                          type: string
                          enum:
                            - trace
                            - debug
                            - info
                            - warn
                            - error
                        annotations:
                          description: Annotations of the pods.
                          type: object
                          additionalProperties:
                            type: string
                        nodeSelector:
                          description: Labels that a node must have to run the pods.
                          type: object
                          additionalProperties:
                            type: string
                        tolerations:
                          description: Taints that the pods tolerate.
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
                        affinity:
                          description: The affinity of the pods.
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
                          description: How the pods are spread over zones and nodes.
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
                        priorityClassName:
                          description: The PriorityClass of the pods.
                          type: string
                    terminating:
                      description: Gateways from the mesh to services without a sidecar. A TerminatingGateway of the same name links those.
                      type: array
                      items:
                        type: object
                        properties:
                          volumes:
                            description: Secrets and ConfigMaps with the TLS files of linked services. Each is mounted at /consul/userconfig/NAME.
                            type: array
                            items:
                              type: object
                              properties:
                                type:
                                  description: The kind of the object.
                                  type: string
                                  enum:
                                    - secret
                                    - configMap
                                  default: secret
                                name:
                                  description: The name of the object, in the cluster's namespace.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                                items:
                                  description: 'The entries to mount, each with its key and path. Default: all, each under its key.'
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      key:
                                        type: string
                                      mode:
                                        type: integer
                                        format: int32
                                      path:
                                        type: string
                                      user:
                                        type: integer
                                        format: int64
                              required:
                                - name
                          name:
                            description: The gateway's service name in Consul. Its Kubernetes objects are named CLUSTER-NAME.
                            type: string
                            minLength: 1
                            maxLength: 61
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            default: terminating-gateway
                          replicas:
                            description: The number of pods.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 1000
                            default: 1
                          resources:
                            description: 'CPU and memory of each pod. Default: those of a sidecar.'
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
                          logLevel:
                            description: "The log level. Default: the cluster's."
                            type: string
                            enum:
                              - trace
                              - debug
                              - info
                              - warn
                              - error
                          annotations:
                            description: Annotations of the pods.
                            type: object
                            additionalProperties:
                              type: string
                          nodeSelector:
                            description: Labels that a node must have to run the pods.
                            type: object
                            additionalProperties:
                              type: string
                          tolerations:
                            description: Taints that the pods tolerate.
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
                          affinity:
                            description: The affinity of the pods.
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
                            description: How the pods are spread over zones and nodes.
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
                          priorityClassName:
                            description: The PriorityClass of the pods.
                            type: string
                    ingress:
                      description: Gateways through which others call the mesh. An IngressGateway of the same name defines the listeners.
                      type: array
                      items:
                        type: object
                        properties:
                          service:
                            description: The Service in front of the pods.
                            type: object
                            properties:
                              type:
                                description: The type of the Service.
                                type: string
                                enum:
                                  - ClusterIP
                                  - NodePort
                                  - LoadBalancer
                                default: ClusterIP
                              externalTrafficPolicy:
                                description: Local keeps the addresses of clients, because a node then passes connections only to its own pods.
                                type: string
                                enum:
                                  - Cluster
                                  - Local
                              ports:
                                description: The ports of the gateway's listeners, which the Service has too.
                                type: array
                                items:
                                  type: object
                                  properties:
                                    port:
                                      description: The port of a listener and of the Service.
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 65535
                                    nodePort:
                                      description: 'The port on the nodes. Default: Kubernetes chooses one.'
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 65535
                                  required:
                                    - port
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - port
                                default:
                                  - port: 8080
                                  - port: 8443
                              annotations:
                                description: Annotations of the Service.
                                type: object
                                additionalProperties:
                                  type: string
                            default: {}
                          name:
                            description: The gateway's service name in Consul. Its Kubernetes objects are named CLUSTER-NAME.
                            type: string
                            minLength: 1
                            maxLength: 61
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            default: ingress-gateway
                          replicas:
                            description: The number of pods.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 1000
                            default: 1
                          resources:
                            description: 'CPU and memory of each pod. Default: those of a sidecar.'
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
                          logLevel:
                            description: "The log level. Default: the cluster's."
                            type: string
                            enum:
                              - trace
                              - debug
                              - info
                              - warn
                              - error
                          annotations:
                            description: Annotations of the pods.
                            type: object
                            additionalProperties:
                              type: string
                          nodeSelector:
                            description: Labels that a node must have to run the pods.
                            type: object
                            additionalProperties:
                              type: string
                          tolerations:
                            description: Taints that the pods tolerate.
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
                          affinity:
                            description: The affinity of the pods.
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
                            description: How the pods are spread over zones and nodes.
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
                          priorityClassName:
                            description: The PriorityClass of the pods.
                            type: string
                peering:
                  description: 'Peering with other clusters through PeeringAcceptor and PeeringDialer resources. Default: off.'
                  type: object
                  properties:
                    enabled:
                      description: Whether PeeringAcceptor and PeeringDialer resources in the cluster's namespace take effect.
                      type: boolean
                      default: false
                    expose:
                      description: 'How peers reach the HTTP API of the servers. NodePort: at a port of their nodes. LoadBalancer: through one load balancer. Both expose the whole API without dedicatedPort. PodIP: at the addresses of their pods, which must be routable from there.'
                      type: string
                      enum:
                        - NodePort
                        - LoadBalancer
                        - PodIP
                      default: PodIP
                    dedicatedPort:
                      description: Whether peers use port 8505, which serves nothing else. It needs an image of version 2.4 or later.
                      type: boolean
                    addresses:
                      description: 'The addresses that peers are given, such as ["consul.example.org:8501"]. Default: those that expose results in.'
                      type: array
                      items:
                        type: string
                    annotations:
                      description: Annotations of the Service, for example to make a load balancer internal.
                      type: object
                      additionalProperties:
                        type: string
                externalChecks:
                  description: 'Lets the servers run the health checks of external services, such as those of Registration resources. It has no effect with an image before version 2.1. Default: off.'
                  type: object
                  properties:
                    enabled:
                      description: Whether the leader runs these checks. Anyone who can register a node can then make it send requests.
                      type: boolean
                      default: false
                    allowedTargets:
                      description: 'The CIDR blocks, IP addresses and host names that checks can connect to, such as ["10.20.0.0/16", "*.db.example.com"]. Default: all but loopback, link-local and cloud metadata addresses.'
                      type: array
                      items:
                        type: string
                    maxChecks:
                      description: The most checks that run. The oldest ones have priority.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 16384
                      default: 1024
                audit:
                  description: 'The audit log of servers and agents. It needs acl.enabled, and an image of version 2.3 or later. Default: off.'
                  type: object
                  properties:
                    enabled:
                      description: Whether servers and agents write the audit log to their standard output.
                      type: boolean
                      default: false
                    exclude:
                      description: The requests that are left out, each as an optional method and the beginning of a path, such as ["GET /v1/health/"]. Probes, metrics and the reports of proxies and controllers are always left out.
                      type: array
                      items:
                        type: string
                      maxItems: 100
                ui:
                  description: The web UI.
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
                      description: Whether servers and agents serve Prometheus metrics. Their pods get the annotations for scraping. With ACLs, the operator creates a token for Prometheus, as the entry metrics of the Secret NAME-acl.
                      type: boolean
                      default: false
                    retentionTime:
                      description: How long a metric is still reported after its last update.
                      type: string
                      pattern: ^([0-9]+(ms|s|m|h))+$
                      default: 1m
                  default: {}
                tracing:
                  description: 'Exports traces to an OpenTelemetry collector. Default: no tracing.'
                  type: object
                  properties:
                    endpoint:
                      description: Where servers, agents and registrators send their traces by OTLP (gRPC), such as http://collector.monitoring:4317.
                      type: string
                      pattern: ^https?://.+$
              x-kubernetes-validations:
                - rule: '!has(self.migration) || !self.gossip.encryption || has(self.gossip.secretName)'
                  message: migration needs the datacenter's gossip key in gossip.secretName, or gossip.encryption false
                - rule: '!has(self.migration) || !self.acl.enabled || has(self.acl.secretName)'
                  message: migration with ACLs needs a management token of the datacenter in acl.secretName
                - rule: "!has(self.migration) || self.tls.mode != 'auto'"
                  message: "migration needs the datacenter's CA: set tls.mode to secret, or to off if it has no TLS"
                - rule: '!has(self.migration) || !(has(self.federation) || (has(self.mesh) && (self.mesh.enabled || has(self.mesh.ca))))'
                  message: migration cannot be combined with federation, mesh.enabled or mesh.ca
                - rule: "!has(self.machines) || !self.machines.enabled || (self.tls.mode != 'off' && self.tls.verify)"
                  message: 'machines needs TLS: set tls.mode to auto or secret, and keep tls.verify true'
                - rule: "!has(self.machines) || !self.machines.enabled || (self.acl.enabled && self.acl.defaultPolicy == 'deny')"
                  message: machines needs acl.enabled, with defaultPolicy deny
                - rule: '!has(self.machines) || !self.machines.enabled || self.gossip.encryption'
                  message: machines needs gossip.encryption
              description: The desired state of the cluster. Every field has a default, so an empty spec gives a cluster of three servers.
              default: {}
            status:
              type: object
              properties:
                observedGeneration:
                  description: The generation of the spec that this status describes.
                  type: integer
                  format: int64
                phase:
                  description: A summary of the state in one word. Scripts should read the conditions instead.
                  type: string
                message:
                  description: What the operator waits for, or why it stopped.
                  type: string
                ready:
                  description: The number of ready servers and of desired servers, such as 2/3.
                  type: string
                replicas:
                  description: The number of servers that exist.
                  type: integer
                  format: int32
                readyReplicas:
                  description: The number of servers that are ready.
                  type: integer
                  format: int32
                selector:
                  description: The servers' pods as a label selector, for the scale sub-resource.
                  type: string
                leader:
                  description: The name of the leader. It is absent while there is none.
                  type: string
                version:
                  description: The version that the leader runs.
                  type: string
                bootstrapped:
                  description: Whether the cluster has ever elected a leader. From then on, a server with an empty volume joins the others and never bootstraps a new datacenter.
                  type: boolean
                accessControl:
                  description: Whether the servers have ACLs. This is true from the first stage of turning them on.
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
                  description: The state of TLS. It is absent if TLS has never been on.
                  type: object
                  properties:
                    stage:
                      description: 'The stage of TLS: Off, Certificates (the pods have them), VerifyOutgoing (they connect with TLS) or VerifyIncoming (servers refuse other connections).'
                      type: string
                    certificatesExpire:
                      description: When the certificates of servers and agents expire. They are renewed after two thirds of their lifetime.
                      type: string
                      format: date-time
                    authorityExpires:
                      description: When the certificate authority expires. It is replaced after two thirds of its lifetime.
                      type: string
                      format: date-time
                federation:
                  description: The other datacenters, and the addresses at which they reach this one. It is absent without federation.
                  type: object
                  properties:
                    addresses:
                      description: The addresses of this datacenter's servers, for spec.federation.join of another datacenter.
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
                            description: The name of the datacenter.
                            type: string
                          servers:
                            description: The number of its servers that are alive.
                            type: integer
                            format: int32
                machines:
                  description: How machines outside of Kubernetes join. It is absent without machines.enabled.
                  type: object
                  properties:
                    address:
                      description: The address that servers put into join tokens. It is absent until the Service has one and the cluster is secured.
                      type: string
                members:
                  description: The servers in the Raft configuration.
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: The server's name, which is its pod's.
                        type: string
                      id:
                        description: The server's node ID, which stays the same when its pod is replaced.
                        type: string
                      role:
                        description: leader, voter or non-voter.
                        type: string
                      healthy:
                        description: Whether autopilot considers the server healthy.
                        type: boolean
                operation:
                  description: The operation on the servers that is in progress. Only one runs at a time.
                  type: object
                  properties:
                    name:
                      description: Such as ScaleUp, ScaleDown, Restart, ExpandVolumes, RotateGossipKey, RecoverQuorum, ChangeTls.
                      type: string
                    step:
                      description: The present step of the operation.
                      type: string
                    startedAt:
                      description: When the operation started.
                      type: string
                      format: date-time
                unavailableNodes:
                  description: The nodes whose agent is not ready for another reason than a rollout. At most 200 are listed.
                  type: array
                  items:
                    type: string
                outdatedSidecars:
                  description: The number of pods whose sidecar has another image than the cluster. It is absent without a mesh.
                  type: integer
                  format: int32
                dnsInstructions:
                  description: 'With dns.forwarding: instructions, what to add to the DNS of Kubernetes.'
                  type: string
                conditions:
                  description: Ready, QuorumHealthy, AgentsReady, SpecApplied, Progressing, Degraded, ReconcilePaused, DnsForwarding, Federated, MeshReady, MeshOverlap, GatewaysReady.
                  type: array
                  items:
                    type: object
                    required:
                      - type
                      - status
                    properties:
                      type:
                        description: The name of the condition.
                        type: string
                      status:
                        description: True, False or Unknown.
                        type: string
                      reason:
                        description: The cause in one word, for scripts.
                        type: string
                      message:
                        description: The cause in a sentence.
                        type: string
                      lastTransitionTime:
                        description: When the status changed.
                        type: string
                        format: date-time
                      observedGeneration:
                        description: The generation of the spec that the condition describes.
                        type: integer
                        format: int64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: The state of the cluster, as the operator last observed it.
              default:
                observedGeneration: -1
          x-kubernetes-validations:
            - rule: self.spec.datacenter == oldSelf.spec.datacenter
              message: "the datacenter's name cannot change: it is in all data and in every name"
            - rule: self.spec.domain == oldSelf.spec.domain || (oldSelf.spec.tls.mode == 'off' && oldSelf.spec.domain.matches('[.][.]|(^|[.])cluster[.]local[.]?$'))
              message: the domain cannot change while the cluster runs
