# The third server outlived its removal and became a voter again, before its kubelet stopped it.
wanted: {replicas: 1}
observed:
  isBootstrapped: true
  replicas: 2
  pods:
    - {number: 0, name: consul-server-0, uid: uid-0, isReady: true}
    - {number: 1, name: consul-server-1, uid: uid-1, isReady: true}
  consensus:
    failureTolerance: 0
    minQuorum: 3
    peers:
      - {id: id-0, name: consul-server-0, isVoter: true, isHealthy: true, isLeader: true, stableFor: "00:01:00"}
      - {id: id-1, name: consul-server-1, isVoter: true, isHealthy: true, isLeader: false, stableFor: "00:01:00"}
      - {id: id-2, name: consul-server-2, isVoter: true, isHealthy: false, isLeader: false, stableFor: "00:01:00"}
