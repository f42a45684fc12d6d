global:
  acls: {manageSystemACLs: true}
connectInject:
  enabled: true
  replicas: 2
  failurePolicy: Fail
  k8sAllowNamespaces: [default, shop, legacy]
  k8sDenyNamespaces: [legacy]
  defaultNamespace: ""
  identities: [{namespace: shop, services: [cart]}]
  transparentProxy: {defaultEnabled: true}
  sidecarProxy:
    resources:
      requests: {memory: 32Mi, cpu: null}
      limits: {memory: null, cpu: 0.5}
networkPolicy: {enabled: true}
