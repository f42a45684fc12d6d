# The node of the only server rebooted while TLS was turned off, and the old pod read the new ConfigMap.
wanted: {replicas: 1}
observed:
  isBootstrapped: true
  replicas: 1
  leaderlessFor: "00:01:00"
  pods:
    - {number: 0, name: consul-server-0, uid: uid-0, isReady: true, isOutdated: true, outlivesTls: true}
