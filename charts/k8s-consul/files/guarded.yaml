# Values whose absence would take something from a running release: see templates/_guard.tpl.
#
#   default  what null means. values.yaml has null, because a template cannot tell an explicit value from an equal default
#   field    what the value sets in the cluster's spec
#   loss     which change of the field needs the value: "any", "fewer", or "names" for one in a list. Otherwise, turning it off does
#   only     the one former content of the field that matters
#   isFixed  the CRD refuses a change, so there is none to confirm
#   also     another value that decides the field, if it is on
#   unless   a field whose own row applies instead, if the former spec has it
#   under    an earlier value that turns this one off too
- {value: global.datacenter, default: dc1, field: datacenter, loss: any, isFixed: true}
- {value: global.domain, default: consul, field: domain, loss: any, isFixed: true}
- {value: server.replicas, field: servers.replicas, loss: fewer, also: server.bootstrapExpect}
- {value: server.storage, field: servers.storage.size, loss: any}
- {value: client.enabled, default: false, field: agents.enabled}
- {value: dns.forwarding, default: instructions, field: dns.forwarding, loss: any, only: manage}
- {value: global.gossipEncryption.autoGenerate, default: false, field: gossip.encryption, unless: gossip.secretName}
- {value: global.gossipEncryption.secretName, default: "", field: gossip.secretName, loss: any, also: global.gossipEncryption.autoGenerate}
- {value: global.acls.manageSystemACLs, default: false, field: acl.enabled}
- {value: global.acls.bootstrapToken.secretName, field: acl.secretName, loss: any, under: global.acls.manageSystemACLs}
- {value: global.tls.enabled, default: false, field: tls.mode}
- {value: global.tls.caCert.secretName, field: tls.caCert.secretName, loss: any, under: global.tls.enabled}
- {value: global.tls.caKey.secretName, field: tls.caKey.secretName, loss: any, under: global.tls.enabled}
- {value: server.serverCert.secretName, field: tls.serverSecretName, loss: any, under: global.tls.enabled}
- {value: client.clientCert.secretName, field: tls.agentSecretName, loss: any, under: global.tls.enabled}
- {value: global.peering.enabled, default: false, field: peering.enabled}
- {value: global.secretsBackend.vault.enabled, default: false, field: mesh.ca.vault}
- {value: connectInject.enabled, default: false, field: mesh.enabled}
- {value: connectInject.default, default: false, field: mesh.injectByDefault, under: connectInject.enabled}
- {value: connectInject.namespaceSelector, field: mesh.namespaceSelector, loss: any, under: connectInject.default}
- {value: connectInject.k8sAllowNamespaces, default: ["*"], field: mesh.namespaces, loss: any, under: connectInject.enabled}
- {value: connectInject.defaultNamespace, default: default, field: mesh.defaultNamespace, loss: any, under: connectInject.enabled}
- {value: connectInject.identities, default: [], field: mesh.identities, loss: any, under: connectInject.enabled}
- {value: connectInject.transparentProxy.defaultEnabled, default: false, field: mesh.transparentProxy, under: connectInject.enabled}
- {value: meshGateway.enabled, default: false, field: gateways.mesh, under: connectInject.enabled}
- {value: terminatingGateways.enabled, default: false, field: gateways.terminating, under: connectInject.enabled}
- value: terminatingGateways.gateways
  default: [{name: terminating-gateway}]
  field: gateways.terminating
  loss: names
  under: terminatingGateways.enabled
- {value: ingressGateways.enabled, default: false, field: gateways.ingress, under: connectInject.enabled}
- {value: ingressGateways.gateways, default: [{name: ingress-gateway}], field: gateways.ingress, loss: names, under: ingressGateways.enabled}

# These are not in the spec, so the operator's Deployment lists those that differ from their default. "effect" is that of returning to it.
- {value: networkPolicy.enabled, default: false, effect: delete the NetworkPolicy}
- {value: syncCatalog.enabled, default: false, effect: stop service sync}
- {value: gatewayApi.enabled, default: false, effect: leave all Gateways without updates}
- {value: gatewayApi.className, default: k8sconsul, effect: create another GatewayClass, under: gatewayApi.enabled}
- value: gatewayApi.controllerName
  default: k8sconsul.io/gateway-controller
  effect: leave all Gateways without updates
  under: gatewayApi.enabled
- {value: gatewayApi.serviceType, default: LoadBalancer, effect: publish the Gateways through load balancers, under: gatewayApi.enabled}
- {value: gatewayApi.replicas, default: 2, effect: scale the Gateways to 2 pods, under: gatewayApi.enabled}
- {value: gatewayApi.trustedProxies, default: [], effect: hide the addresses of clients from the Gateways, under: gatewayApi.enabled}
- {value: gatewayApi.proxyProtocol, default: false, effect: turn off the PROXY protocol at the Gateways, under: gatewayApi.enabled}
- {value: connectInject.k8sDenyNamespaces, default: [], effect: add the denied namespaces to the mesh, under: connectInject.enabled}
- {value: cni.enabled, default: false, effect: take the CNI plugin from running pods}
- {value: cni.namespace, default: "", effect: move the CNI plugin's pods, under: cni.enabled}
- {value: cni.binDir, default: /opt/cni/bin, effect: move the CNI plugin to another folder, under: cni.enabled}
- {value: cni.confDir, default: /etc/cni/net.d, effect: take the CNI plugin out of the nodes' configuration, under: cni.enabled}
- {value: cni.netnsDir, default: /var/run/netns, effect: hide waiting pods from the CNI plugin, under: cni.enabled}
- {value: operator.watchNamespaces, default: [], effect: give the operator rights in all namespaces}
