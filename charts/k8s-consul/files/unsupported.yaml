# Values of HashiCorp's chart whose feature is missing. They are refused, or only cause a warning if they are marked harmless.
# A value passes if it asks for nothing: null, false, "-", empty, or that chart's default, which is given as "unless".
- {value: global.bootstrapACLs, why: "set global.acls.manageSystemACLs instead"}
- {value: global.federation.enabled, why: "servers do not federate through mesh gateways; set federation.expose and federation.join instead"}
- {value: global.adminPartitions.enabled, why: there are no admin partitions}
- {value: externalServers.enabled, why: set client.join instead}
- {value: apiGateway.enabled, why: set gatewayApi.enabled instead}
- {value: server.snapshotAgent.enabled, why: create a ConsulBackup instead}
- {value: server.exposeGossipAndRPCPorts, why: "servers advertise their pod IPs; for other datacenters see federation.expose"}
- {value: server.exposeService.enabled, why: "ui.service exposes the HTTP API; for other datacenters see federation.expose"}
- {value: server.ports.serflan.port, why: gossip uses port 8301, unless: 8301}
- {value: server.limits.requestLimits.mode, why: the chart sets no request limits, unless: disabled}
- {value: client.hostNetwork, why: "agents use the pod network; client.hostPort opens the API port on the node"}
- {value: client.exposeGossipPorts, why: agents advertise their pod IPs}
- {value: dns.proxy.enabled, why: "every agent answers DNS: see dns.enabled"}
- {value: dns.additionalSpec, why: "see dns.type, dns.clusterIP and dns.annotations"}

- {harmless: true, value: fullnameOverride, why: set global.name instead}
- {harmless: true, value: global.imageK8S, why: "the operator and service sync use operator.image"}
- {harmless: true, value: global.tls.enableAutoEncrypt, why: the operator gives agents their certificates}
- {harmless: true, value: global.enableConsulNamespaces, why: there are no Consul namespaces}
- {harmless: true, value: server.connect, why: connectInject.enabled turns on the mesh}
- {harmless: true, value: server.persistentVolumeClaimRetentionPolicy, why: set cluster.spec.servers.storage.retention instead}
- {harmless: true, value: client.grpc, why: "proxies use the HTTP API, not xDS"}
- {harmless: true, value: client.nodeMeta, why: set node_meta in client.extraConfig instead}
- {harmless: true, value: client.snapshotAgent.enabled, why: create a ConsulBackup instead}
- {harmless: true, value: controller.enabled, why: the operator always reconciles the mesh resources}
- {harmless: true, value: global.imageConsulDataplane, why: sidecars use the cluster's image}
- {harmless: true, value: global.imageEnvoy, why: sidecars use the cluster's image}
- {harmless: true, value: connectInject.replicas, why: "the operator serves the webhook: see operator.replicas"}
- {harmless: true, value: connectInject.resources, why: "the operator serves the webhook: see operator.resources"}
- {harmless: true, value: connectInject.failurePolicy, why: a pod of the mesh never starts without its sidecar, unless: Fail}
- {harmless: true, value: connectInject.cni.enabled, why: "set cni.enabled instead, after reading docs/guides/cni.md"}
- {harmless: true, value: connectInject.metrics, why: "see monitoring.podMonitor, and the annotations of a pod"}
- {harmless: true, value: connectInject.envoyExtraArgs, why: the proxy is not Envoy}
- {harmless: true, value: connectInject.apiGateway, why: "set gatewayApi.enabled, and gatewayApi.className to consul: see docs/guides/consul-k8s.md"}
- {harmless: true, value: connectInject.consulNamespaces, why: there are no Consul namespaces}
- {harmless: true, value: connectInject.aclBindingRuleSelector, why: see connectInject.identities, unless: serviceaccount.name!=default}
- {harmless: true, value: webhookCertManager, why: the operator renews the webhook's certificate}
- {harmless: true, value: prometheus.enabled, why: "the chart installs no Prometheus: see monitoring.podMonitor"}
- {harmless: true, value: syncCatalog.image, why: service sync uses operator.image}
- {harmless: true, value: ui.metrics.enabled, why: the web UI shows no metrics}

# These count only for a gateway that is enabled. A row for "defaults" also applies to each entry of "gateways".
- {value: meshGateway.hostNetwork, why: "the whole node could use the gateway's identity; use a Service of the type NodePort"}
- {value: meshGateway.hostPort, why: use a Service of the type NodePort}
- {value: ingressGateways.defaults.consulNamespace, why: there are no Consul namespaces, unless: default}
- {value: ingressGateways.defaults.terminationGracePeriodSeconds, why: the operator sets what the drain needs, unless: 10}
- {value: terminatingGateways.defaults.consulNamespace, why: there are no Consul namespaces, unless: default}
- {harmless: true, value: meshGateway.initServiceInitContainer, why: the gateway has no init container}
