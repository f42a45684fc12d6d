# The second server runs on a lost node. The leader would add it again, and then need its vote.
wanted: {replicas: 1}
observed:
  isBootstrapped: true
  replicas: 2
  pods:
    - {number: 0, name: consul-server-0, uid: uid-0, isReady: true}
    - {number: 1, name: consul-server-1, uid: uid-1, isLost: true}
  consensus:
    failureTolerance: 0
    minQuorum: 2
    peers:
      - {id: id-0, name: consul-server-0, isVoter: true, isHealthy: true, isLeader: true, stableFor: "00:01:00"}
      - {id: id-1, name: consul-server-1, isVoter: true, isHealthy: true, isLeader: false, stableFor: "00:01:00"}
