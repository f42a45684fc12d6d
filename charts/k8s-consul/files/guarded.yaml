# Values whose absence would shrink a running cluster, or turn its security off: see templates/_guard.tpl.
#
#   default  what null means. values.yaml has null, because a template cannot tell an explicit value from an equal default
#   field    what the value sets in the cluster's spec
#   loss     which change of the field needs the value: "fewer" or "any". Otherwise, turning it off does
#   isFixed  the CRD refuses a change, so there is none to confirm
#   also     another value that decides the field
#   under    an earlier value that turns this one off too
- {value: global.datacenter, default: dc1, field: datacenter, loss: any, isFixed: true}
- {value: global.domain, default: consul, field: domain, loss: any, isFixed: true}
- {value: server.replicas, field: servers.replicas, loss: fewer, also: server.bootstrapExpect}
- {value: server.storage, field: servers.storage.size, loss: any}
- {value: client.enabled, default: false, field: agents.enabled}
- {value: global.gossipEncryption.autoGenerate, default: false, field: gossip.encryption, also: global.gossipEncryption.secretName}
- {value: global.gossipEncryption.secretName, default: "", field: gossip.secretName, loss: any, also: global.gossipEncryption.autoGenerate}
- {value: global.acls.manageSystemACLs, default: false, field: acl.enabled}
- {value: global.tls.enabled, default: false, field: tls.mode}
- {value: global.peering.enabled, default: false, field: peering.enabled}
- {value: global.secretsBackend.vault.enabled, default: false, field: mesh.ca.vault}
- {value: connectInject.enabled, default: false, field: mesh.enabled}
- {value: connectInject.default, default: false, field: mesh.injectByDefault, under: connectInject.enabled}
- {value: connectInject.transparentProxy.defaultEnabled, default: false, field: mesh.transparentProxy, under: connectInject.enabled}
- {value: meshGateway.enabled, default: false, field: gateways.mesh, under: connectInject.enabled}
- {value: terminatingGateways.enabled, default: false, field: gateways.terminating, under: connectInject.enabled}
- {value: ingressGateways.enabled, default: false, field: gateways.ingress, under: connectInject.enabled}
- {value: networkPolicy.enabled, default: false}
- {value: gatewayApi.enabled, default: false}
- {value: cni.enabled, default: false}
