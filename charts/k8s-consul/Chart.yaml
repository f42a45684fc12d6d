apiVersion: v2
name: k8s-consul
description: An operator that makes Consul clusters of ConsulCluster objects, and one such object if wanted
type: application
version: 2.5.0
appVersion: "2.5.0"
kubeVersion: ">=1.20.0-0"
keywords: [consul, service discovery, key-value store, dns]
annotations:
  k8sconsul.io/image: k8s-consul
