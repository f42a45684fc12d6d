# Every kind of config entry, each before those that it depends on.
apiVersion: consul.hashicorp.com/v1alpha1
kind: ServiceRouter
metadata: {name: shop}
spec:
  routes:
    - match:
        http:
          pathPrefix: /v2
          caseInsensitive: true
          header: [{name: x-debug, exact: "1"}]
          queryParam: [{name: beta, present: true}]
      destination: {serviceSubset: v2, namespace: default, requestTimeout: 1m30s, idleTimeout: 0s, retryOnStatusCodes: [503]}
---
apiVersion: consul.hashicorp.com/v1alpha1
kind: ServiceSplitter
metadata: {name: shop}
spec:
  splits: [{weight: 66.67, serviceSubset: v1}, {weight: 33.33, serviceSubset: v2, requestHeaders: {set: {x-canary: "1"}}}]
---
apiVersion: consul.hashicorp.com/v1alpha1
kind: ServiceResolver
metadata: {name: shop}
spec:
  defaultSubset: v1
  subsets: {v1: {filter: Service.Meta.version == 1, onlyPassing: true}, v2: {filter: Service.Meta.version == 2}}
  failover: {"*": {targets: [{datacenter: dc2}]}}
  connectTimeout: 15s
  loadBalancer: {policy: ring_hash, hashPolicies: [{field: cookie, fieldValue: id, cookieConfig: {ttl: 1h}}, {sourceIP: true}]}
---
apiVersion: consul.hashicorp.com/v1alpha1
kind: IngressGateway
metadata: {name: edge}
spec:
  tls: {enabled: true, tlsMinVersion: TLSv1_2}
  listeners: [{port: 8080, protocol: http, services: [{name: shop, hosts: [shop.example.org]}]}]
---
apiVersion: consul.hashicorp.com/v1alpha1
kind: ServiceIntentions
metadata: {name: all}
spec:
  destination: {name: "*"}
  sources: [{name: "*", action: deny}, {name: edge, namespace: default, action: allow}]
---
apiVersion: consul.hashicorp.com/v1alpha1
kind: ServiceDefaults
metadata: {name: shop}
spec:
  protocol: http
  mutualTLSMode: strict
  meshGateway: {}
  expose: {paths: [{path: /metrics, localPathPort: 9102, listenerPort: 21500}]}
  upstreamConfig:
    defaults: {limits: {maxConnections: 10}, passiveHealthCheck: {interval: 10s, enforcingConsecutive5xx: 50, baseEjectionTime: 20s}}
---
apiVersion: consul.hashicorp.com/v1alpha1
kind: ProxyDefaults
metadata: {name: global}
spec:
  config: {local_connect_timeout_ms: 1000, handshake_timeout_ms: 5000}
  accessLogs: {enabled: true}
---
apiVersion: consul.hashicorp.com/v1alpha1
kind: Mesh
metadata: {name: mesh}
spec:
  transparentProxy: {meshDestinationsOnly: true}
  tls: {incoming: {tlsMinVersion: TLSv1_3}}
  http: {sanitizeXForwardedClientCert: true}
---
apiVersion: consul.hashicorp.com/v1alpha1
kind: TerminatingGateway
metadata: {name: egress}
spec:
  services: [{name: bank, caFile: /etc/ssl/cert.pem, sni: bank.example.org}]
---
apiVersion: consul.hashicorp.com/v1alpha1
kind: ExportedServices
metadata: {name: default}
spec:
  services: [{name: shop, namespace: default, consumers: [{peer: east}]}]
