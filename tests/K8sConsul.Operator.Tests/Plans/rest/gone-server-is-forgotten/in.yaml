# A removed server stays in the list of members until it is told to go.
wanted: {replicas: 3, volumeSize: 1073741824}
observed:
  isBootstrapped: true
  replicas: 3
  volumeTemplateSize: 1073741824
  pods:
    - {number: 0, name: consul-server-0, uid: uid-0, isReady: true, isOutdated: false, isDeleting: false}
    - {number: 1, name: consul-server-1, uid: uid-1, isReady: true, isOutdated: false, isDeleting: false}
    - {number: 2, name: consul-server-2, uid: uid-2, isReady: true, isOutdated: false, isDeleting: false}
  volumes:
    - {number: 0, claim: data-consul-server-0, size: 1073741824}
    - {number: 1, claim: data-consul-server-1, size: 1073741824}
    - {number: 2, claim: data-consul-server-2, size: 1073741824}
  consensus:
    failureTolerance: 1
    minQuorum: 3
    goneMembers: [machine, other-server-7, consul-server-3]
    peers:
      - {id: id-0, name: consul-server-0, isVoter: true, isHealthy: true, isLeader: false, stableFor: "00:01:00"}
      - {id: id-1, name: consul-server-1, isVoter: true, isHealthy: true, isLeader: true, stableFor: "00:01:00"}
      - {id: id-2, name: consul-server-2, isVoter: true, isHealthy: true, isLeader: false, stableFor: "00:01:00"}
