# The third server has just stopped, which autopilot has not noticed. The fourth was removed on a lost node.
wanted: {replicas: 3}
observed:
  isBootstrapped: true
  replicas: 3
  pods:
    - {number: 0, name: consul-server-0, uid: uid-0, isReady: true, isOutdated: true}
    - {number: 1, name: consul-server-1, uid: uid-1, isReady: true, isOutdated: true}
    - {number: 3, name: consul-server-3, uid: uid-3, isDeleting: true, isLost: true}
  consensus:
    failureTolerance: 1
    minQuorum: 3
    peers:
      - {id: id-0, name: consul-server-0, isVoter: true, isHealthy: true, isLeader: true, stableFor: "00:01:00"}
      - {id: id-1, name: consul-server-1, isVoter: true, isHealthy: true, isLeader: false, stableFor: "00:01:00"}
      - {id: id-2, name: consul-server-2, isVoter: true, isHealthy: true, isLeader: false, stableFor: "00:01:00"}
